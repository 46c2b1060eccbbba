"""The phases of each named objective. solver_placement/README.md defines them."""

import math
from collections.abc import Callable, Iterable, Iterator, Mapping
from types import MappingProxyType

from reference.cluster.harm import Harm
from solver_placement.classes.launches import size_resources
from solver_placement.classes.movers import HARM, NO_QUEUE
from solver_placement.classes.question import Question
from solver_placement.classes.sizes import LARGEST, MAX_UNITS, ProblemTooLarge
from solver_placement.comparison.scarce_resource import amount_of
from solver_placement.objectives.amount import AMOUNT
from solver_placement.objectives.fragmentation import Fragmentation
from solver_placement.objectives.goals import Goal, Moves, OverGangs, Price
from solver_placement.objectives.shares import fairness, guaranteed


def _priority(question: Question) -> Iterator[Goal]:
    problem = question.problem
    for level in sorted({app.priority for app in question.cluster.applications}, reverse=True):
        worth = [gang.weight if problem.application(g).priority == level else 0 for g, gang in enumerate(problem.gangs)]
        yield OverGangs(f"priority {level}", 1, question, worth)


def first_gangs(question: Question) -> Goal:
    """Return the phase that admits the gangs of ``Question.first``."""
    worth = [int(not gang.extra and gang.members[0] in question.first) for gang in question.problem.gangs]
    return OverGangs("first gangs", 1, question, worth)


def _members(question: Question) -> Iterator[Goal]:
    worth = [sum(k for _, k in gang.pods) if gang.queue != NO_QUEUE else 0 for gang in question.problem.gangs]
    yield OverGangs("members", 1, question, worth)


def _amount(question: Question) -> Iterator[Goal]:
    resource = question.resource
    assert resource
    of_pod = [amount_of(resource, group.pod_resource) for group in question.groups]
    amounts = [
        sum(of_pod[t] * k for t, k in gang.pods) if gang.queue != NO_QUEUE else 0 for gang in question.problem.gangs
    ]
    unit = math.gcd(*amounts) or 1
    goal = OverGangs(f"{AMOUNT} {resource}", 1, question, [amount // unit for amount in amounts])
    if goal.limit > LARGEST:
        raise ProblemTooLarge(f"the gangs ask for {goal.limit * unit} of {resource} in all, which is too much to count")
    goal.unit = unit
    yield goal


def _cost(question: Question) -> Iterator[Goal]:
    if sum(question.offered.prices.values()) > LARGEST:
        costliest = max(question.cluster.node_types, key=lambda kind: kind.price)
        raise ProblemTooLarge(f"node type {costliest.name!r}: price {costliest.price}; all prices may sum to {LARGEST}")
    yield Price("cost", question, question.prices)


def _size(question: Question) -> Iterator[Goal]:
    is_new = [node.name in question.offered.prices for node in question.places]
    for name in size_resources(question.cluster):
        amounts = [node.capacity.amount(name) * new for node, new in zip(question.places, is_new, strict=True)]
        if sum(amount * node.count for amount, node in zip(amounts, question.problem.nodes, strict=True)) > MAX_UNITS:
            raise ProblemTooLarge(f"the nodes that may be launched have more than {MAX_UNITS} of {name} in all")
        yield Price(f"launched {name}", question, amounts)
    yield Price("launched nodes", question, list(map(int, is_new)))


def _harms(question: Question) -> list[Goal]:
    present = {question.groups[group].role for group in question.moving}
    return [Moves(HARM, question, harm=harm) for harm in reversed(Harm) if harm and harm.name in present]


PHASES: Mapping[str, Callable[[Question], Iterable[Goal]]] = MappingProxyType(
    {
        "admission": lambda q: [OverGangs("admission", 1, q, [gang.weight for gang in q.problem.gangs])],
        AMOUNT: _amount,
        "priority": _priority,
        "guaranteed": guaranteed,
        "fairness": fairness,
        "topology": lambda q: [OverGangs("topology", -1, q, [gang.missed for gang in q.problem.gangs])],
        "members": _members,
        "cost": _cost,
        "moves": lambda q: [Moves("moves", q)],
        "fragmentation": lambda q: [Fragmentation(q)],
        "nodes": lambda q: [Price("nodes", q, [1] * len(q.places))],
        "size": _size,
        HARM: _harms,
    }
)


def goals_of(name: str, question: Question) -> list[Goal]:
    """Return the phases of an objective. The name of ``amount`` includes its resource."""
    return list(PHASES[name.partition(" ")[0]](question))


OBJECTIVES = tuple(name for name in PHASES if name != HARM)
"""Those that a user may name."""

DEFAULT = ("admission", "nodes")
"""The objectives if none is named: the most weight, and then the fewest nodes."""
