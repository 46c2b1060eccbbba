"""The meaning of the liveness properties: small, slow, obvious, like `model.semantics`, of which it is a part.

A run goes on forever: it takes steps, and it may stay in a state as long as it likes. For fairness only a step that
changes the state counts; such a step of an instance is what "enabled" and "taken" speak of. (Staying and a step that
changes nothing cannot be told apart.) A run is fair to a `Demand` if

- weak: its instances are taken infinitely often, or in infinitely many states none of them is enabled;
- strong: its instances are taken infinitely often, or only in finitely many states any of them is enabled.

`eventually` is violated by a fair run in which the claim never holds; `leads_to` by a fair run with a state in which
the trigger holds and from which on the claim never does; `finitely_often` by a fair run in which the event happens
infinitely often. From some point on a run stays among the states that it visits infinitely often, which can all reach
each other: so such runs are found among strongly connected sets of states.

An invalid step has no state after it, so no run takes it, although fairness may demand that. A run is therefore no
counterexample if it keeps visiting a state in which an action that the fairness names has an invalid step. If only
such runs violate a property, it is undecided.
"""

from __future__ import annotations

import itertools
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING

from model.language import Fairness, Machine, Property, PropertyKind
from model.results.trace import Trace

if TYPE_CHECKING:
    from model.semantics import Instance, Semantics, State


@dataclass(frozen=True, slots=True)
class Demand:
    """A fairness condition on a set of instances, with a ``label`` such as "weak fairness of finish(app1)"."""

    label: str
    strong: bool
    instances: frozenset[int]


def demands(machine: Machine, instances: Sequence[Instance], fairness: Sequence[Fairness]) -> tuple[Demand, ...]:
    """The conditions of ``fairness``, one for each combination of its separate arguments."""
    found: list[Demand] = []
    for each in fairness:
        groups: dict[tuple[int, ...], set[int]] = {}
        # By name, because a property that is carried into another machine has copies of the actions.
        apart = {one.action.name: one.parameters for one in each.members()}
        for number, instance in enumerate(instances):
            if instance.action.name in apart:
                env = instance.environment()
                groups.setdefault(tuple(env[p.uid] for p in apart[instance.action.name]), set()).add(number)
        for values, numbers in sorted(groups.items()):
            known = {
                p.uid: machine.show(p.domain, v) for own in apart.values() for p, v in zip(own, values, strict=True)
            }
            calls = (f"{a.name}({', '.join(known.get(p.uid, 'any') for p in a.parameters)})" for a in each.actions)
            what = " or ".join(calls)
            label = str(each) if each.progress else f"{'strong' if each.strong else 'weak'} fairness of {what}"
            found.append(Demand(label, each.strong, frozenset(numbers)))
    return tuple(found)


def counted_instances(instances: Sequence[Instance], claim: Property) -> frozenset[int]:
    """The instances that ``claim`` allows only finitely often."""
    return frozenset(number for number, instance in enumerate(instances) if instance.action.name in claim.counted)


def moves(s: Semantics, state: State) -> list[tuple[int, State]]:
    """The steps from ``state`` that change it."""
    result = []
    for number, instance in enumerate(s.instances):
        if s.is_enabled(instance, state):
            new = s.fire(instance, state)
            if isinstance(new, tuple) and new != state:
                result.append((number, new))
    return result


def invalid_steps(s: Semantics, state: State) -> set[int]:
    """The instances that are enabled in ``state``, but write a cell twice or leave a range."""
    enabled = ((number, instance) for number, instance in enumerate(s.instances) if s.is_enabled(instance, state))
    return {number for number, instance in enabled if not isinstance(s.fire(instance, state), tuple)}


def arguments(machine: Machine, p: Property) -> Iterator[dict[int, int]]:
    """Every combination of values of the property's parameters, by uid."""
    for values in itertools.product(*(machine.values(q.domain) for q in p.parameters)):
        yield {q.uid: v for q, v in zip(p.parameters, values, strict=True)}


def refutes(s: Semantics, p: Property, trace: Trace) -> str | None:
    """None if the lasso ``trace`` is a fair run that violates ``p``; otherwise the reason."""
    problem = s.replay(trace)
    if problem is not None:
        return problem
    if trace.loop_start is None:
        return "the trace has no loop"
    states, numbers = s.run_of(trace)
    start = trace.loop_start
    loop = states[start:]
    taken = {n for n, before, after in zip(numbers[start:], loop, loop[1:], strict=False) if before != after}
    enabled = [{number for number, _ in moves(s, state)} | invalid_steps(s, state) for state in loop]
    for d in demands(s.machine, s.instances, p.fairness):
        asked = any(d.instances & e for e in enabled) if d.strong else all(d.instances & e for e in enabled)
        if asked and not d.instances & taken:
            return f"the loop is not fair: {d.label}"
    for env in arguments(s.machine, p):
        lacks = [not s.evaluate(p.condition, state, env) for state in states]
        if p.kind is PropertyKind.FINITELY_OFTEN:
            if any(lacks[start:]) or taken & counted_instances(s.instances, p):
                return None
            continue
        # Every state of the loop is followed by the whole loop.
        if p.trigger is None:
            begins = [0]
        else:
            begins = [min(i, start) for i, state in enumerate(states) if s.evaluate(p.trigger, state, env)]
        if any(all(lacks[i:]) for i in begins):
            return None
    return "what is claimed happens on this run"
