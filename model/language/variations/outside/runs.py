"""`Run`: the calls of a function from one place, and what they may do."""

from __future__ import annotations

import ast
from collections import ChainMap
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, field
from types import CodeType, FunctionType
from typing import Any, NamedTuple

from model.language.errors import Location, is_diagnostic
from model.language.redirection import code_of
from model.language.variations.outside.operations import Operation
from model.language.variations.outside.things import Thing, captured_by


class Stretch(NamedTuple):
    """The instructions of ``code`` that have run, and the known values of its names."""

    code: CodeType
    values: Mapping[str, Any]
    offsets: range | None = None
    """None stands for all."""

    @classmethod
    def of(cls, function: FunctionType) -> Stretch:
        """Return all of ``function``. The values of its parameters are unknown."""
        return cls(code_of(function), ChainMap(captured_by(function), function.__globals__))

    @property
    def globals(self) -> Mapping[str, Any]:
        """The names of its module."""
        return self.values.maps[-1] if isinstance(self.values, ChainMap) else self.values


class Use(NamedTuple):
    """The line that calls the helper, or lists the enum, ``target``."""

    target: Callable[..., object]
    at: Location
    is_escape: bool = False
    """Whether the line only hands it to code that may do so."""


@dataclass(eq=False)
class Run:
    """Only the operations within ``offsets`` have effects. Earlier ones just give values."""

    code: CodeType
    names: Thing
    offsets: range | None = None
    own_uses: list[Use] = field(default_factory=list)
    calls: dict[tuple[Location, Run], None] = field(default_factory=dict)
    """An ordered set."""
    changed: set[Thing] = field(default_factory=set)
    assigned: set[str] = field(default_factory=set)
    """The global names that it assigns."""
    calls_a_cache: bool = False

    def includes(self, operation: Operation) -> bool:
        """Return whether the effects of ``operation`` count."""
        return self.offsets is None or operation.end in self.offsets

    def with_callees(self) -> list[Run]:
        """Return this run and all that it may start."""
        found = [self]
        seen = {self}
        for run in found:  # which grows
            new = dict.fromkeys(callee for _, callee in run.calls if callee not in seen)
            seen.update(new)
            found += new
        return found

    def changed_globals(self) -> set[str]:
        """Return the global names whose objects it may change, or that its callees assign."""
        runs = self.with_callees()
        changed = (thing.global_names for run in runs for thing in run.changed)
        return set[str]().union(*changed, *(run.assigned for run in runs[1:]))

    def may_skip_calls(self) -> bool:
        """Return whether a second run might find a result that the first has kept."""
        return bool(self.assigned or self.changed_globals()) or any(run.calls_a_cache for run in self.with_callees())

    def uses(self) -> Iterator[Use]:
        """Yield its uses and those of its callees, unless they only serve a message or an assertion."""
        found = [self]
        for run in found:  # which grows
            uses = sorted(run.own_uses, key=lambda use: (use.is_escape, use.at.line, use.target.__name__))
            yield from (use for use in uses if not is_diagnostic(use.at, ast.Assert))
            for at, callee in run.calls:
                if callee not in found and any(below.own_uses for below in callee.with_callees()):
                    if not is_diagnostic(at, ast.Assert):  # which parses the file
                        found.append(callee)
