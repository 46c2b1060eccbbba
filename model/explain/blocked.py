"""Says what blocks a call, and finds the calls that a stuck run, a loop or a timeout waits for.

    reclaim(job2) cannot happen, because:
      not enough: needed() = 4, which is more than total = 3    an *obstacle*: a fact that makes a guard false
        needed() = 4, from size[job1]
      before that test, the step would do this:                 if the guard follows a loop or ``then()``
        for job1: nothing changes
          because not may_take: used(leaf1) = 1, which is not more than deserved[leaf1] = 1

Of each action, only the call that comes closest to firing is told. That is one for an element that makes the run a
violation, since another may be allowed to wait. Among those it is one whose preconditions hold, so that only an amount
or a rank stops it. A *precondition* is a guard such as ``phase[a] == ACCEPTED``. A guard such as
``used() + size[a] <= quota`` is a *decision* instead, and so is a condition that a variation has added.
"""

import itertools
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import Final, NamedTuple

from model.explain.decisions import arguments_of, omissions_of
from model.explain.facts import Fact, Kind, closest, gap, leaves
from model.explain.notes import Notes, section
from model.explain.reasons import Reasoner
from model.explain.terms import terms_text
from model.language import Action, Guard
from model.language.terms.definitions import stage_of
from model.language.terms.enabling import EnabledToward
from model.language.terms.walking import operands, walk
from model.results.story import Reason, marked
from model.semantics import Instance, Semantics

type Elements = Collection[tuple[object, int]]
"""The sort and the raw value of each."""
_MAX_INSTANCES: Final = 200
"""Of each action, among which the closest is taken."""
_MAX_EXPLAINED: Final = 12
"""Of each action, the pairs of an instance and a state with the fewest false guards. Only these are looked into."""
_MAX_CALLS: Final = 3
_MAX_OBSTACLES: Final = 3
"""Of one call. A reader who has removed so many will run the check again."""


class Distance(NamedTuple):
    """How far a call is from firing. Less is closer."""

    is_about_others: bool
    lacks_precondition: bool
    is_inherited: bool
    """Whether no condition of a variation stops it."""
    obstacles: int
    minus_met: int
    """Minus the number of conditions that hold."""
    gap: float

    @property
    def kind(self) -> tuple[bool, bool]:
        """Calls of one kind are told together."""
        return self.is_about_others, self.lacks_precondition


@dataclass(frozen=True, slots=True, eq=False)
class Blocked:
    """What stops ``instance`` in the state of ``reasoner``. ``guard`` has the first of the ``obstacles``."""

    instance: Instance
    reasoner: Reasoner
    guard: Guard
    obstacles: list[Fact]
    distance: Distance


def blocked(instances: Iterable[Instance], states: Sequence[Reasoner], blamed: Elements) -> list[Blocked]:
    """Return the closest of the ``instances`` of each action, closest first.

    One that any of the ``states`` enables does not count. ``blamed`` are the elements that make the run a violation.
    """
    semantics, found = states[0].semantics, []
    for _, calls in itertools.groupby(instances, lambda instance: instance.action):
        tries = []
        for instance in sorted(calls, key=lambda call: is_about_others(call, blamed))[:_MAX_INSTANCES]:
            if not any(semantics.is_enabled(instance, state.state) for state in states):
                tries += [(instance, state) for state in states]
        tries.sort(key=lambda pair: (is_about_others(pair[0], blamed), len(false_guards(*pair))))
        explained = [
            stopped(call, state, is_about_others=is_about_others(call, blamed))
            for call, state in tries[:_MAX_EXPLAINED]
        ]
        if explained:
            found.append(min(explained, key=lambda call: call.distance))
    return sorted(found, key=lambda call: call.distance)


def demands_in(facts: Iterable[Fact]) -> list[Fact]:
    """Return each ``enabled`` or ``any_enabled`` that is false."""
    return [fact for fact in leaves(facts) if fact.kind is Kind.ENABLED and not fact.holds]


def demanded_calls(demands: Iterable[Fact], semantics: Semantics) -> list[Instance]:
    """Return the calls that the ``demands`` ask about. What blocks another call is no cause."""
    wanted: dict[str, set[tuple[int | None, ...]]] = {}
    for demand in demands:
        meaning = demand.expr.stands_for
        assert meaning is not None
        # The arguments of ``toward`` belong to its targets, and not to the steps on the way.
        symbols = meaning.arguments if meaning.but is None else ()
        values = tuple(demand.env.get(symbol.uid) for symbol in symbols)  # ``let`` forgets one that no guard reads
        for action in meaning.relevant_actions:
            wanted.setdefault(action.name, set()).add(values)
    return [call for call in semantics.instances if any(_fits(call, each) for each in wanted.get(call.action.name, ()))]


def _fits(call: Instance, arguments: tuple[int | None, ...]) -> bool:
    return all(given in (None, raw) for given, raw in zip(arguments, call.values, strict=False))


def is_about_others(instance: Instance, blamed: Elements) -> bool:
    """Return whether, for a sort of the ``blamed`` elements, the call's first argument of that sort is not blamed."""
    sorts, first_arguments = {sort for sort, _ in blamed}, dict(reversed(arguments_of(instance)))
    return any((sort, value) not in blamed for sort, value in first_arguments.items() if sort in sorts)


def stopped(
    instance: Instance, reasoner: Reasoner, guards: Sequence[Guard] = (), *, is_about_others: bool = False
) -> Blocked:
    """Return what stops a disabled call. If some false ``guards`` are given, only those count."""
    action, env = instance.action, instance.environment()
    preconditions: list[tuple[Guard, Fact]] = []
    decisions: list[tuple[Guard, Fact]] = []
    for guard in guards or false_guards(instance, reasoner):
        label = f"not {guard.name}" if guard.name else ""
        found = leaves(reasoner.facts(guard.condition, env), label)
        deciding = (fact for fact in found if fact.is_decision or fact.is_marked_in(action))
        if facts := closest(fact for fact in deciding if not fact.is_premise):
            decisions += [(guard, fact) for fact in facts]
        else:
            facts = [fact for fact in found if not (fact.is_constant or fact.is_spare)]
            whole = Fact(Kind.PRECONDITION, guard.condition, env, False, reasoner, label=label)
            preconditions += [(guard, fact) for fact in facts or found[:1] or [whole]]
    told = sorted(preconditions or decisions, key=lambda pair: not pair[1].is_edit_of(action))
    first_guard, first = told[0]
    distance = Distance(
        is_about_others=is_about_others,
        lacks_precondition=bool(preconditions),
        is_inherited=bool(preconditions) or not first.is_edit_of(action),
        obstacles=len(preconditions) + len(decisions),
        minus_met=-sum(reasoner.value(part, env) for guard in action.guards for part in operands(guard.condition, "&")),
        gap=gap(first),
    )
    return Blocked(instance, reasoner, first_guard, [fact for _, fact in told], distance)


def is_timeout(action: Action) -> bool:
    """Return whether a guard of ``action`` asks whether anything else can happen."""
    meanings = (part.stands_for for guard in action.guards for part in walk(guard.condition))
    return any(each and each.but is not None and not isinstance(each, EnabledToward) for each in meanings)


def awaited_calls(instance: Instance, reasoner: Reasoner) -> list[Blocked]:
    """Return the calls that must be blocked for ``instance`` to fire, by ``~any_enabled()`` or ``~enabled(...)``."""
    action, env = instance.action, instance.environment()
    demands = demands_in(fact for guard in action.guards for fact in reasoner.facts(guard.condition, env))
    # After a write of this step, the other calls may be blocked by something else than here.
    demands = [fact for fact in demands if not fact.reasoner.has_written(fact.expr)]
    blamed = {element for fact in demands for element in fact.elements} or set(arguments_of(instance))
    calls = blocked(demanded_calls(demands, reasoner.semantics), [reasoner], blamed)
    # Many steps wait until a phase has no work left. That is no news, unless a limit has held the work back.
    return [call for call in calls if is_timeout(action) or not call.distance.lacks_precondition]


def blocked_lines(
    calls: list[Blocked], *, opening: str = "", is_in_loop: bool = False, history: Callable[[Fact], str] = lambda _: ""
) -> Iterator[Reason]:
    """Yield "``opening`` call cannot happen, because", and the obstacles, to each of which ``history`` adds words.

    If the run ``is_in_loop``, the obstacles are those of its most favourable state.
    If an amount stops the first of the ``calls``, those that lack a precondition would only distract.
    """
    for call in [call for call in calls if call.distance.kind == calls[0].distance.kind][:_MAX_CALLS]:
        mark = call.reasoner.naming.edits.mark(call.instance.action)
        subject = opening + marked(call.reasoner.semantics.call(call.instance), mark)
        heading = f"{subject} cannot happen" + (
            " anywhere in the loop. Where it comes closest, it is blocked because" if is_in_loop else ", because"
        )
        lines = obstacle_lines(call, history)
        if call.distance.lacks_precondition and not any(line.depth for line in lines):
            yield Reason(0, f"{heading} {', and '.join(line.text for line in lines)}")
        else:
            yield from section(f"{heading}:", lines)


def obstacle_lines(call: Blocked, history: Callable[[Fact], str] = lambda _: "") -> list[Reason]:
    """Return the first obstacles with their terms, and what the step would do before it gets to them."""
    action, reasoner = call.instance.action, call.reasoner
    obstacles = {fact.stated_in(action): fact for fact in call.obstacles}
    lines: list[Reason] = []
    for text, fact in itertools.islice(obstacles.items(), _MAX_OBSTACLES):
        lines += section(text + history(fact), (Reason(0, terms) for terms in terms_text(fact)))
    if (stage := stage_of(call.guard.condition)) is not None:
        parts = omissions_of(reasoner, call.instance, until=stage)
        if passes := list(Notes(reasoner.semantics).of(action, parts, terms_text, has_all_writes=True)):
            lines += section("before that test, the step would do this:", passes)
    return lines


def false_guards(instance: Instance, reasoner: Reasoner) -> list[Guard]:
    """Return the guards of a call that are false in the state of ``reasoner``."""
    env = instance.environment()
    return [guard for guard in instance.action.guards if not reasoner.value(guard.condition, env)]
