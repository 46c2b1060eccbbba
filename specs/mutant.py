"""Mutants: faults that must each violate a named property.

A property that no mutant violates may be vacuous. The tests and `gangproof mutants` run every mutant.
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Any

from model.language import Machine, Variation
from model.language.mutation import Edit
from specs._support.parameters import shown


@dataclass(frozen=True)
class Mutant:
    """A spec with a fault.

    ``source`` is the broken rule, or the root cause of an upstream bug. ``violated`` is the property that detects the
    fault. ``parameters`` is a scope in which the fault shows and the unmodified spec holds.

    ``report`` is the upstream tracker's ID. Such a mutant may violate only ``violated`` and its ``consequences``, and
    the unmodified spec may violate nothing in its scope.

    ``changed`` parameters express a fault in the user's configuration, or one that the spec already has as a variant.
    None of them may be set to its default.
    """

    name: str
    source: str
    violated: str
    build: Callable[..., Machine]
    edits: tuple[Edit, ...] = ()
    parameters: Mapping[str, Any] = field(default_factory=dict)
    consequences: tuple[str, ...] = ()
    report: str = ""
    changed: Mapping[str, Any] = field(default_factory=dict)

    def base(self) -> Machine:
        """Build the spec without the fault."""
        return self.build(**self.parameters)

    def make(self) -> Machine:
        """Build the spec with the fault."""
        return Variation(self.build(**{**self.parameters, **self.changed})).apply(*self.edits)

    @property
    def lines(self) -> int:
        """The number of changed lines and parameters."""
        return sum(edit.lines for edit in self.edits) + len(self.changed)

    @property
    def what(self) -> str:
        """A description of the fault."""
        variants = [f"{name}={shown(value)}" for name, value in self.changed.items()]
        return "; ".join([*(edit.what for edit in self.edits), *variants])


@dataclass(frozen=True)
class Faults:
    """Creates mutants of the spec ``build``, by default in the scope ``usual``.

    ``tracker`` is the prefix of report IDs, such as "YUNIKORN-". ``everywhere`` has parameters of every scope, such as
    the edition.
    """

    build: Callable[..., Machine]
    usual: Mapping[str, Any] = field(default_factory=dict)
    tracker: str = ""
    everywhere: Mapping[str, Any] = field(default_factory=dict)

    def __call__(
        self,
        name: str,
        source: str,
        violated: str,
        *edits: Edit,
        parameters: Mapping[str, Any] | None = None,
        consequences: tuple[str, ...] = (),
        report: str = "",
        changed: Mapping[str, Any] | None = None,
    ) -> Mutant:
        scope = {**self.everywhere, **(self.usual if parameters is None else parameters)}
        return Mutant(name, source, violated, self.build, edits, scope, consequences, report, changed or {})

    def report(self, number: str, name: str, source: str, violated: str, *edits: Edit, **given: Any) -> Mutant:
        """Create the mutant of the upstream report ``number``, or a seeded fault if that is empty."""
        return self(name, source, violated, *edits, report=f"{self.tracker}{number}" if number else "", **given)
