"""Merges the diffs of an old and a new spec at many *sets* of parameter values into one `Difference`.

The sets may be a spec's scopes, random draws, or all of some ranges. Each is judged by itself first, since otherwise an
old violation in one would hide a new one in another. What the change does at a set is a collection of `facts`. A
`Tally` counts the sets with each fact, and keeps one set's own `Difference`, a *part*, as the example of each:

    Fact(HEALED, "gangs_start")   40 sets   the part at quota=2
    Fact(BROKE, "gangs_start")     1 set    the part at quota=7

A fault in any set counts, and so does a use in any. So the gravest kind of fact that some set has decides a property,
and the example of that fact supplies the verdicts and the run. Here ``gangs_start`` has broken. The order is:

    broke or worse, still violated, undecided or no longer checked, holds, vacuous

With ranges, most sets are counted by decision diagrams, and have no part. So a fact may have a count and no example.
"""

import math
from collections import Counter
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, field, replace
from typing import Any, Final

from gangproof.runtime.diagnostic import Diagnostic
from model.difference.comparing import warnings_of_both
from model.difference.evidence import NO_EFFECT, Effect, Inclusion, MostCalls
from model.difference.facts import Fact, FactKind, facts_of
from model.difference.never_run import never_run
from model.difference.property_change import PropertyChange, Trend
from model.difference.result import ComparedSet, Difference, Shift
from model.results.covered import in_sets
from model.results.leading import trace_rank
from model.results.merging import merged
from model.results.verdict import Outcome, PropertyVerdict, ScopeVerdict, Verdict

_EFFECTS: Final = (Fact(FactKind.EFFECT), Fact(FactKind.ONLY_OLD), Fact(FactKind.ONLY_NEW))
"""The change has an effect if any set has one of these."""
_WITH_A_RUN: Final = (
    FactKind.BROKE,
    FactKind.ADDED,
    FactKind.FAULT_IN_ADDED_SET,
    FactKind.WORSE,
    FactKind.PERHAPS_WORSE,
)
"""An answer shows the counterexample of these."""


@dataclass
class Tally:
    """The caller adds to ``counts``, and gives each part that it has to `offer`. Each part must have a ``scope``."""

    counts: Counter[Fact] = field(default_factory=Counter)
    """The number of sets with each fact."""
    examples: dict[Fact, Difference] = field(default_factory=dict, repr=False, compare=False)
    unsettled: dict[str, str] = field(default_factory=dict)
    """The properties that are undecided for a reason that no fact tells, with that reason."""
    _ranks: dict[Fact, tuple[Any, ...]] = field(default_factory=dict, repr=False, compare=False)
    """How good each example is; see `_rank`."""

    def offer(self, part: Difference, facts: Iterable[Fact], distance: int = 0) -> None:
        """Keep ``part`` for those of its ``facts`` for which it is the nearest set, or has the shortest run."""
        for fact in facts:
            rank = _rank(part, fact, distance)
            if fact not in self.examples or rank < self._ranks[fact]:
                self.examples[fact] = part
                self._ranks[fact] = rank

    def count(self, kind: FactKind, subject: str = "") -> int:
        """The number of sets with this fact."""
        return self.counts[Fact(kind, subject)]

    def of(self, kind: FactKind) -> dict[str, int]:
        """The number of sets for each property or action that has a fact of this ``kind``."""
        by_name = {str(fact.subject): count for fact, count in self.counts.items() if fact.kind is kind}
        return {name: count for name, count in sorted(by_name.items()) if name and count}

    @property
    def sets(self) -> int:
        """The number of sets that both specs accept."""
        return self.count(FactKind.BOTH)

    def without(self, properties: Collection[str]) -> Tally:
        """A copy that has no facts about these properties."""
        kept = {fact: count for fact, count in self.counts.items() if fact.subject not in properties}
        return replace(self, counts=Counter(kept))

    def shifts(self, counts: Counter[Fact] | None = None) -> tuple[Shift, ...]:
        """The greatest fall and rise of each figure, with the sets that move the same way, by these ``counts``."""
        if counts is None:
            counts = self.counts
        sets_by_direction: Counter[tuple[str, bool]] = Counter()
        for fact, count in counts.items():
            if fact.kind is FactKind.CALLS:
                sets_by_direction[_direction(fact.cost)] += count
        return tuple(
            Shift(*cost, sets=sets_by_direction[_direction(cost)], example=self.examples[Fact(FactKind.CALLS, cost)])
            for cost in greatest_changes(self.examples)
        )

    @property
    def violating(self) -> dict[str, int]:
        """For each property, the sets that both specs accept, and in which the new one violates it."""
        total = Counter(self.of(FactKind.VIOLATED_AS_STATED)) + Counter(self.of(FactKind.ONLY_AS_RESTATED))
        return dict(sorted(total.items()))

    def example(self, name: str, *kinds: FactKind) -> PropertyChange | None:
        """What became of a property in the example of the first of these ``kinds`` that has one."""
        parts = (self.examples.get(Fact(kind, name)) for kind in kinds)
        return next((part[name] for part in parts if part is not None), None)

    def summary(self, parts: Sequence[Difference]) -> Difference:
        """The difference in all sets. The ``parts`` have each example that both specs accept, the main set first.

        Where parts disagree on something that no fact decides, such as the text of an edit, the earliest counts.
        """
        main = parts[0]
        old = merged([ScopeVerdict(part.scope, part.old, part.machines[0]) for part in parts if part.scope])
        new = merged([ScopeVerdict(part.scope, part.new, part.machines[1]) for part in parts if part.scope])

        # A fault in a set that only the new spec accepts is shown too.
        newly_accepted = [part for fact, part in self.examples.items() if fact.kind is FactKind.FAULT_IN_ADDED_SET]
        shown = distinct_parts([*parts, *newly_accepted])
        typical: dict[str, PropertyChange] = {}
        for part in shown:
            for change in part.properties:
                typical.setdefault(change.name, change)

        effect = self._effect(parts, new)
        most_calls, totals = self._figures(parts)
        is_refinement = main.only_old is None
        return replace(
            main,
            old=old,
            new=new,
            properties=tuple(self._change(change, old) for change in typical.values()),
            only_new=_gravest([part.only_new for part in parts]),
            only_old=None if is_refinement else _gravest([part.only_old for part in parts if part.only_old]),
            warnings=_warnings(parts, old, new, has_no_effect=effect.is_none),
            effect=effect,
            most_calls=most_calls,
            totals=totals,
            counts=self,
            shifts=self.shifts(),
            place=ComparedSet(),
            scopes=tuple(shown),
        )

    def _effect(self, parts: Sequence[Difference], new: Verdict) -> Effect:
        """``new`` is the merged verdict, so an edit counts as run if any set runs it."""
        edits = {(edit.kind, edit.name): edit for part in reversed(parts) for edit in part.effect.edits}
        unused = (name for part in parts for name in never_run(*part.machines, part.effect.edits, new))
        has_effect = any(self.counts[fact] or fact in self.examples for fact in _EFFECTS)
        return Effect(edits=tuple(edits.values()), never_run=tuple(dict.fromkeys(unused)), is_none=not has_effect)

    def _figures(self, parts: Sequence[Difference]) -> tuple[dict[str, MostCalls], dict[str, MostCalls]]:
        """Return the most calls of each action and the total of each cost, from the set where they change most."""
        greatest = dict(greatest_changes(self.examples))  # a rise takes the place of a fall
        totals = {
            name: greatest.get(name, figures) for part in reversed(parts) for name, figures in part.totals.items()
        }
        of_actions = {name: figures for name, figures in greatest.items() if name not in totals}
        return {**parts[0].most_calls, **of_actions}, totals

    def _change(self, typical: PropertyChange, old: Verdict) -> PropertyChange:
        """What became of a property in all sets, given what became of it in one. ``old`` is the merged verdict."""
        name = typical.name
        broken = self.example(name, FactKind.BROKE, FactKind.ADDED, FactKind.FAULT_IN_ADDED_SET, FactKind.WORSE)
        if broken is not None:
            return self._with_own_statement(broken)

        # A `PropertyChange` is false unless it holds, so `or` would not do here.
        undecided = self._undecided(typical)
        lost = self.example(name, FactKind.LOST)
        unproved = lost if undecided is None else undecided
        still = self._still_violated(name, undecided)
        if still is not None:
            # If its failures were compared, their trend already says that another set is undecided.
            return self._with_own_statement(replace(still, elsewhere=lost if still.failures else unproved))
        if unproved is not None:
            return unproved

        # The new spec violates it nowhere. With the merged old verdict, it has healed if any old set violates it.
        example = self.example(name, FactKind.HOLDS, FactKind.UNTESTED, FactKind.VACUOUS)
        change = typical if example is None else example
        hollow = self.example(name, FactKind.HOLLOW)
        return replace(
            change,
            old=next((result for result in old.properties if result.name == name), None),
            is_redefined=change.is_redefined or Fact(FactKind.REDEFINED, name) in self.examples,
            has_lost_a_trigger=hollow is not None and hollow.has_lost_a_trigger,
        )

    def _still_violated(self, name: str, undecided: PropertyChange | None) -> PropertyChange | None:
        """The change in a set where both specs violate it. It is no worse only if that is proved for each set."""
        perhaps_worse = self.example(name, FactKind.PERHAPS_WORSE)
        if perhaps_worse is not None:
            return perhaps_worse
        candidates = (self.example(name, FactKind.BETTER), self.example(name, FactKind.STILL))
        examples = [change for change in candidates if change is not None]
        still = min(examples, key=lambda change: change.holds_only_as_restated, default=None)
        if still is None or still.failures is None:
            return still
        if count := self.count(FactKind.PERHAPS_WORSE, name):
            limit = f"{in_sets(count)} would each need a full comparison, which is too many. Give narrower ranges"
        elif undecided is not None:
            limit = "it is undecided in another configuration"
        else:
            return still
        return replace(still, failures=replace(still.failures, trend=Trend.UNKNOWN, limit=limit))

    def _undecided(self, typical: PropertyChange) -> PropertyChange | None:
        """The change in a set in which the property is undecided. That set need not have a plain diff."""
        name = typical.name
        undecided = self.example(name, FactKind.UNDECIDED)
        if undecided is not None:
            return undecided
        count = self.count(FactKind.UNDECIDED, name)
        why = f"it is undecided in {in_sets(count)}" if count else self.unsettled.get(name)
        if not why:
            return None
        unknown = PropertyVerdict(name, typical.latest.kind, Outcome.UNKNOWN, why)
        return PropertyChange(name, None if typical.old is None else unknown, unknown)

    def _with_own_statement(self, change: PropertyChange) -> PropertyChange:
        """A property holds as restated only if no set violates the new statement."""
        violated = self.example(change.name, FactKind.VIOLATED_AS_STATED)
        if violated is not None and change.holds_only_as_restated:
            return replace(change, new_statement=violated.as_stated)
        return change


def summary_of(parts: Sequence[Difference]) -> Difference:
    """The difference in all ``parts``, each of which is the plain diff of one set."""
    tally = Tally()
    for part in parts:
        if part.place.is_newly_accepted:
            facts = {Fact(FactKind.FAULT_IN_ADDED_SET, name) for name in part.broke}
        else:
            facts = set(facts_of(part))
        tally.counts.update(facts)
        tally.offer(part, facts)
    return tally.summary([part for part in parts if not part.place.is_newly_accepted])


def as_newly_accepted(found: Difference) -> Difference:
    """Turn the diff of the new spec with itself into one with an old spec that has avoided its faults by rejecting."""
    changes = []
    for name in found.still_violated:
        violation = found.new[name]
        rejected = PropertyVerdict(name, violation.kind, Outcome.VACUOUS, "the old spec rejects this configuration")
        changes.append(PropertyChange(name, rejected, violation))
    return replace(found, properties=tuple(changes), place=replace(found.place, is_newly_accepted=True))


def distinct_parts(parts: Iterable[Difference]) -> list[Difference]:
    """Drop the repetitions. One part is often the example of many facts, and comparing two by value would be slow."""
    return list({id(part): part for part in parts}.values())


def greatest_changes(facts: Iterable[Fact]) -> list[tuple[str, MostCalls]]:
    """The greatest fall of each cost or action that has one, and then the greatest rise of each that has one."""

    def weight(cost: tuple[str, MostCalls]) -> tuple[bool, float, float, float, str]:
        name, figures = cost
        old, new = (math.inf if figure is None else figure for figure in figures)
        return figures.increase > 0, abs(figures.increase), new, -old, name  # the last three break ties

    greatest = {}
    for cost in sorted((fact.cost for fact in facts if fact.kind is FactKind.CALLS), key=weight):
        greatest[_direction(cost)] = cost  # a greater one comes later, and takes its place
    return list(greatest.values())


def _direction(cost: tuple[str, MostCalls]) -> tuple[str, bool]:
    """Return the name of a figure, and whether it rises."""
    name, figures = cost
    return name, figures.increase > 0


def _rank(part: Difference, fact: Fact, distance: int) -> tuple[Any, ...]:
    """Return a key that is least for the best example of ``fact``. ``distance`` is from the defaults."""
    if fact.kind in (FactKind.STILL, FactKind.BETTER):
        return part[str(fact.subject)].holds_only_as_restated, distance
    if fact.kind is FactKind.UNDECIDED:
        # A violation matters most. Otherwise the old spec must not seem to hold if a set leaves that open.
        change = part[str(fact.subject)]
        old, new = (None if result is None else result.outcome for result in (change.old, change.new))
        return new is not Outcome.VIOLATED, old is not Outcome.UNKNOWN, distance
    if fact.kind in _WITH_A_RUN and fact.subject != "":
        return distance, trace_rank(part[str(fact.subject)].latest)
    return (distance,)


def _gravest(inclusions: Sequence[Inclusion]) -> Inclusion:
    """Return the one with the shortest differing run, or else an unknown one, or else the first."""
    if refuted := [inclusion for inclusion in inclusions if inclusion.trace is not None]:
        return min(refuted, key=lambda inclusion: len(inclusion.trace or ()))
    return next((inclusion for inclusion in inclusions if inclusion.outcome is Outcome.UNKNOWN), inclusions[0])


def _warnings(
    parts: Sequence[Difference], old: Verdict, new: Verdict, *, has_no_effect: bool
) -> tuple[Diagnostic, ...]:
    """Replace the warnings of each part by those of the merged verdicts, since another set may enter a block."""
    of_one_set = {text for part in parts for text in warnings_of_both(part.old, part.new)}
    if not has_no_effect:
        of_one_set.add(NO_EFFECT)
    others = (text for part in parts for text in part.warnings if text not in of_one_set)
    return tuple(dict.fromkeys((*warnings_of_both(old, new), *others)))
