"""The result of `diff`."""

from __future__ import annotations

import enum
from dataclasses import dataclass, field

from model.language import Machine
from model.notebook import Displayed
from model.trace import Trace, in_steps
from model.verdict import Outcome, PropertyVerdict, Verdict

_WORST_FIRST = (Outcome.VIOLATED, Outcome.UNKNOWN, Outcome.VACUOUS, Outcome.HOLDS)


class Change(enum.Enum):
    """What became of a property."""

    BROKE = "broke"
    HEALED = "healed"
    VACUOUS = "became vacuous"
    DISAPPEARED = "disappeared"
    ADDED = "added"
    UNDECIDED = "undecided"
    UNCHANGED = "unchanged"


@dataclass(frozen=True, slots=True)
class PropertyChange:
    """The verdicts of one property. ``is_redefined`` means that the two specs state it differently.

    If the new spec satisfies the new statement but not the old one, ``new`` is the verdict of the old statement.
    """

    name: str
    old: PropertyVerdict | None
    new: PropertyVerdict | None
    is_redefined: bool = False
    is_lost: bool = False
    """Whether the old statement matters, but was not checked in the new spec."""
    is_excused: bool = False
    """Whether it is one of the new verdict's ``excused_goals``."""

    @property
    def change(self) -> Change:
        """The difference between the verdicts."""
        if self.old is None or self.new is None:
            return Change.ADDED if self.old is None else Change.DISAPPEARED
        if Outcome.UNKNOWN in (self.old.outcome, self.new.outcome):
            return Change.UNDECIDED
        if self.old.outcome is self.new.outcome:
            return Change.UNCHANGED
        return {Outcome.VIOLATED: Change.BROKE, Outcome.VACUOUS: Change.VACUOUS}.get(self.new.outcome, Change.HEALED)

    @property
    def outcome(self) -> Outcome:
        """HOLDS unless the property is, or may be, worse off than before."""
        if self.new is None or self.new.outcome is Outcome.HOLDS or self.is_excused:
            return Outcome.VACUOUS if self.is_lost else Outcome.HOLDS
        if self.change is Change.UNCHANGED:
            return Outcome.HOLDS
        return Outcome.UNKNOWN if self.change is Change.UNDECIDED else self.new.outcome

    @property
    def description(self) -> str:
        """The change in a few words."""
        if self.is_excused:
            words = ["not tested"]
        elif self.change is not Change.UNCHANGED or self.new is None:
            words = [self.change.value]
        else:
            words = [] if self.new.outcome is Outcome.HOLDS else [f"still {self.new.outcome.value}"]
        if self.is_redefined:
            words.append("redefined")
        return ", ".join(words) or self.change.value


@dataclass(frozen=True, slots=True)
class Edited:
    """A declaration that was added, removed or changed. ``lines`` begin with ``+``, ``-`` or a space."""

    kind: str
    name: str
    change: str
    lines: tuple[str, ...]

    @property
    def title(self) -> str:
        """As in ``action evict: changed``."""
        return f"{self.kind} {self.name}: {self.change}"


@dataclass(frozen=True, slots=True)
class Inclusion:
    """Whether every run of one spec, the ``side`` "old" or "new", is a run of the other.

    If not, the outcome is VIOLATED, ``trace`` is a shortest such run, and ``why`` says why the other spec cannot take
    its last step. For UNKNOWN, ``why`` names the limit.
    """

    side: str
    outcome: Outcome
    trace: Trace | None = None
    why: str = ""

    @property
    def summary(self) -> str:
        """The answer in one line."""
        other = "old" if self.side == "new" else "new"
        if self.trace is not None:
            last = f", ending with {self.trace.steps[-1].call}" if self.trace.steps else ""
            return f"Only the {self.side} spec allows a run of {in_steps(len(self.trace))}{last}"
        if self.outcome is Outcome.UNKNOWN:
            return f"It is unknown whether the {other} spec allows every run of the {self.side} one: {self.why}"
        return f"The {other} spec allows every run of the {self.side} one"


@dataclass(frozen=True, slots=True, repr=False)
class Difference(Displayed):
    """What a change does. ``only_new`` and ``only_old`` have the shortest runs that only one side allows.

    In a refinement check, ``only_new`` is that check and ``only_old`` is None. ``result[name]`` is one property.
    """

    _renderer = "model.difference.views:html"

    old: Verdict
    new: Verdict
    properties: tuple[PropertyChange, ...]
    edits: tuple[Edited, ...]
    only_new: Inclusion
    only_old: Inclusion | None
    warnings: tuple[str, ...]
    machines: tuple[Machine, Machine] = field(compare=False)
    never_run: tuple[str, ...] = ()
    """The new or changed actions and ``when`` blocks that no step runs."""

    def __bool__(self) -> bool:
        """True only if the outcome is HOLDS, so that ``assert diff(new)`` is a test."""
        return self.outcome is Outcome.HOLDS

    @property
    def comparisons(self) -> tuple[Inclusion, ...]:
        """``only_new``, and ``only_old`` if there is one."""
        return (self.only_new,) if self.only_old is None else (self.only_new, self.only_old)

    @property
    def refines(self) -> Outcome | None:
        """The outcome of the refinement check, if one was asked for."""
        return self.only_new.outcome if self.only_old is None else None

    def _names(self, change: Change) -> tuple[str, ...]:
        return tuple(each.name for each in self.properties if each.change is change)

    @property
    def broke(self) -> tuple[str, ...]:
        """The properties that are violated now, and were not before."""
        return self._names(Change.BROKE)

    @property
    def healed(self) -> tuple[str, ...]:
        """The properties that hold now, and did not before."""
        return self._names(Change.HEALED)

    @property
    def became_vacuous(self) -> tuple[str, ...]:
        """The properties that are no longer exercised, and the goals that are no longer reached."""
        return tuple(name for name in self._names(Change.VACUOUS) if name not in self.new.excused_goals)

    @property
    def disappeared(self) -> tuple[str, ...]:
        """The properties that only the old spec has."""
        return self._names(Change.DISAPPEARED)

    @property
    def added(self) -> tuple[str, ...]:
        """The properties that only the new spec has."""
        return self._names(Change.ADDED)

    @property
    def notable(self) -> tuple[PropertyChange, ...]:
        """All properties but those that are the same and hold in both specs, the worst first."""
        found = (each for each in self.properties if each.description != Change.UNCHANGED.value)
        return tuple(sorted(found, key=lambda each: _WORST_FIRST.index(each.outcome)))

    @property
    def violations(self) -> tuple[PropertyChange, ...]:
        """The properties that only the new spec violates, those with the shortest traces first."""
        found = [each for each in self.properties if each.outcome is Outcome.VIOLATED]
        return tuple(sorted(found, key=lambda each: _rank(each.new or self.new[each.name])))

    @property
    def outcome(self) -> Outcome:
        """VIOLATED for a new violation or a failed refinement.

        VACUOUS if a property no longer checks anything, or a part of the change never runs.
        """
        found = {each.outcome for each in self.properties} | {self.refines}
        found |= {each.outcome for each in self.comparisons} & {Outcome.UNKNOWN}
        if self.never_run:
            found.add(Outcome.VACUOUS)
        if self.new.never_entered is None:
            found.add(Outcome.UNKNOWN)
        return next((each for each in _WORST_FIRST if each in found), Outcome.HOLDS)

    @property
    def reason(self) -> str:
        """The outcome's reason in one line."""
        outcome = self.outcome
        groups: dict[str, list[str]] = {}
        for each in self.properties:
            if each.is_lost and each.is_redefined and each.outcome is outcome is Outcome.VACUOUS:
                groups.setdefault("redefined, and not checked as it was", []).append(each.name)
            elif each.outcome is outcome and outcome is not Outcome.HOLDS:
                is_added = each.change is Change.ADDED
                groups.setdefault(f"added and {outcome.value}" if is_added else each.change.value, []).append(each.name)
        if self.never_run and outcome is Outcome.VACUOUS:
            groups["never runs"] = list(self.never_run)
        words = [f"{what}: {_few(names)}" for what, names in groups.items()]
        if self.refines is outcome:
            verb = {Outcome.HOLDS: "refines", Outcome.VIOLATED: "does not refine"}.get(outcome, "may not refine")
            words.insert(0, f"{self.new.spec} {verb} {self.old.spec}")
        if outcome is Outcome.HOLDS:
            redefined = [each.name for each in self.properties if each.is_redefined]
            still = [each.name for each in self.properties if each.new and each.new.outcome is Outcome.VIOLATED]
            untested = [name for name in self.new.not_tested if name not in self.old.not_tested]
            words += [
                "no property broke",
                *(
                    f"{what}: {_few(names)}"
                    for what, names in (
                        ("healed", list(self.healed)),
                        ("still violated", still),
                        ("no longer reached, so not tested", untested),
                        ("redefined", redefined),
                    )
                    if names
                ),
            ]
        return "; ".join(words) or "the runs were not all compared"

    def __getitem__(self, name: str) -> PropertyChange:
        for each in self.properties:
            if each.name == name:
                return each
        raise KeyError(f"neither spec has a property {name!r}; they have {', '.join(p.name for p in self.properties)}")

    def __repr__(self) -> str:
        return "\n".join(
            [f"{self.outcome.name}: {self.reason}", *(f"  {each.name}: {each.description}" for each in self.notable)]
        )


def _rank(verdict: PropertyVerdict) -> tuple[bool, int]:
    """Safety comes first, because its trace ends in an evidently bad state."""
    return verdict.kind in ("possible", "eventually", "leads_to"), len(verdict.trace or ())


def _few(names: list[str]) -> str:
    return ", ".join(names[:4]) + (f" and {len(names) - 4} more" if len(names) > 4 else "")
