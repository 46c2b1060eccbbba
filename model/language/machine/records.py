"""What a `Machine` remembers about its making, and how to present it. None of this affects its states or its steps.

These are base classes, and not members, so that a shallow copy of a machine can change them without the original.
"""

from __future__ import annotations

import contextlib
import itertools
from collections import ChainMap
from collections.abc import Callable, Collection, Iterator, Mapping
from dataclasses import dataclass, field
from types import CodeType, FunctionType
from typing import TYPE_CHECKING, Any, Protocol

from gangproof.runtime.owners import owner_of
from model.language.machine.out_of_date import OutOfDate, cause_of_error, out_of_date
from model.language.machine.provenance import Provenance
from model.language.machine.traps import check_code
from model.language.python.errors import SpecError
from model.language.slips import Audit
from model.language.terms.environments import spec_frames

if TYPE_CHECKING:
    from model.language.machine.machine import Machine
    from model.language.storage.lineage import Bundled, WordedEdit
    from model.language.terms.components import Scope
    from model.language.terms.properties import Property
    from model.scene import Scene


class BoundSpec(Protocol):
    """A spec's function with its arguments.

    It is a ``functools.partial``, but type checkers take a field of that class for a method.
    """

    @property
    def func(self) -> Callable[..., Machine]: ...

    @property
    def args(self) -> tuple[Any, ...]: ...

    @property
    def keywords(self) -> dict[str, Any]: ...

    def __call__(self, /, *arguments: Any, **keywords: Any) -> Machine: ...


@dataclass(eq=False, repr=False)
class SourceRecord:
    """The code and the notebook cells that have declared the machine."""

    _audit: Audit = field(default_factory=Audit, init=False)
    _provenance: Provenance = field(default=Provenance(), init=False)
    _callers: list[tuple[CodeType, Mapping[str, object], range]] = field(default_factory=list, init=False)
    """The code that has computed the arguments of the spec's function in its file: names, and instructions so far."""

    def _note_callers(self) -> None:
        for callee, caller in itertools.pairwise(spec_frames()):
            if caller.f_globals is not callee.f_globals:
                break
            values = ChainMap(dict(caller.f_locals), caller.f_globals)
            self._callers.append((caller.f_code, values, range(caller.f_lasti)))

    def _check_code(self, function: FunctionType, variables: Collection[str] = ()) -> None:
        scopes = [code for code, _ in self._audit.scopes.values()]
        self._audit.note_functions(check_code(function, variables, scopes))
        if not owner_of(function).is_shipped:
            self._audit.watched = self._audit.watched.including(function)

    def _out_of_date(self) -> OutOfDate | None:
        return out_of_date(self._provenance, self._audit.scopes.values())

    def _record(
        self, description: str, part: str | None, *, is_replaceable: bool = False, replaces: bool = False
    ) -> None:
        self._provenance = self._provenance.with_contribution(
            description, part, is_replaceable=is_replaceable, replaces=replaces
        )

    def _record_declaration(self, kind: str, name: str, *, replaces: bool = False) -> None:
        self._record(f"the {kind} {name}", f"{kind} {name}", replaces=replaces)

    @contextlib.contextmanager
    def _advising(self, name: str | None = None) -> Iterator[None]:
        """Say which cell to run if an error, such as a duplicate name, may come from an earlier run of a cell."""
        try:
            yield
        except SpecError as error:
            if (cause := cause_of_error(self._provenance, name)) is not None:
                error.add_advice(cause)
            raise


def calls_at_creation(record: SourceRecord) -> list[tuple[CodeType, Mapping[str, object]]]:
    """Return the code and the variables of each call in the spec's file that led to a machine, outermost first."""
    callers = [(code, values) for code, values, _ in reversed(record._callers)]
    creator = list(record._audit.scopes.values())[:1]
    return [*callers, *creator]


@dataclass(eq=False, repr=False)
class BundledRecord:
    """The bundled spec behind the machine, and what the user has done to it."""

    bundled: Bundled | None = field(default=None, init=False)
    """The bundled spec behind this machine, before the user's changes."""
    _edits: tuple[WordedEdit, ...] = field(default=(), init=False)
    _kept_checks: dict[str, Property] = field(default_factory=dict, init=False)
    """By the name of its property, each check that a variation has renewed. See `storage.kept_checks`."""
    origin: BoundSpec | None = field(default=None, init=False)
    """The call of a bundled spec that built this machine, or the one that it is a variation of."""


@dataclass(eq=False, repr=False)
class CallRecord:
    """The call of the spec's function, and the other calls that its author suggests."""

    defaults: dict[str, Any] = field(default_factory=dict, init=False)
    """The default of each of the machine's ``parameters``."""
    sized_by: BoundSpec | None = field(default=None, init=False)
    """The outermost call with checked parameters behind this machine. It has only keywords."""
    scopes: list[Scope] = field(default_factory=list, init=False)
    """Other values of the parameters, for ``--scopes``."""


@dataclass(eq=False, repr=False)
class Presentation:
    """Which properties an answer selects and lists first, and how it draws a state."""

    known_violations: frozenset[str] = field(default=frozenset(), init=False)
    main_marks: dict[str, bool] = field(default_factory=dict, init=False)
    """For each property that `main` has marked, whether it is to be proved. A variation may have removed some."""
    picture_function: Callable[[Any, Scene], object] | None = field(default=None, init=False)
    _part_of: dict[str, str] = field(default_factory=dict, init=False)
    """For a step property, the property with which it is selected."""
