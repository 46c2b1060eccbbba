"""`Run`: the calls of a function from one place, and what they may do."""

import ast
from collections import ChainMap
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, field
from types import CodeType, FunctionType
from typing import Any, NamedTuple

from model.language.python import bytecode
from model.language.python.errors import Location, is_diagnostic, nodes_at
from model.language.python.redirection import code_of
from model.language.variations.outside.operations import Kind, Operation, operations
from model.language.variations.outside.things import Role, Thing, captured_by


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
    escape: Location | None = None
    """If only unknown code may do so, the line that calls that code."""
    is_assumed: bool = False
    """Whether the code that begins at that line was too long to read."""


@dataclass(eq=False)
class Run:
    """Only the operations within ``offsets`` have effects. Earlier ones just give values."""

    code: CodeType
    names: Thing
    offsets: range | None = None
    own_uses: list[Use] = field(default_factory=list)
    calls: dict[tuple[Location, Run], bool] = field(default_factory=dict)
    """For each line and callee, whether unknown code stands between them."""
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
        escapes: dict[Run, Location | None] = {self: None}
        for run in found:  # which grows
            for use in sorted(run.own_uses, key=lambda use: (bool(use.escape), use.at.line, use.target.__name__)):
                if not _only_checks(run.code, use.at):
                    yield use._replace(escape=escapes[run] or use.escape)
            for (at, callee), is_escape in run.calls.items():
                if callee not in found and any(below.own_uses for below in callee.with_callees()):
                    if callee._has_side_effects() or not _only_checks(run.code, at):  # which parses the file
                        found.append(callee)
                        escapes[callee] = escapes[run] or (at if is_escape else None)

    def _has_side_effects(self) -> bool:
        runs = self.with_callees()
        changed = {thing for run in runs for thing in run.changed} - {run.names for run in runs}
        return any(run.assigned for run in runs) or any(thing.exists or thing.role is Role.NAMES for thing in changed)


def _only_checks(code: CodeType, at: Location) -> bool:
    """Return whether the line can only print a message, or end the spec with an error."""
    nodes = nodes_at(at)
    if not nodes:  # there is no source
        line = [operation for operation in operations(code) if operation.line == at.line]
        raises = any(operation.opname == "RAISE_VARARGS" for operation in line)
        is_covered = any(bytecode.handler(code, bytecode.at(code, operation.end)[1]) is not None for operation in line)
        return raises and not is_covered and all(operation.kind is not Kind.STORE for operation in line)
    if any(isinstance(node, ast.NamedExpr) for node in nodes):
        return False
    if any(isinstance(node, ast.Try | ast.With) for node in nodes):  # the spec may go on after the error
        return is_diagnostic(at)
    conditions = (node for node in nodes if isinstance(node, ast.If) and not node.orelse)
    return any(isinstance(node.body[0], ast.Raise) for node in conditions) or is_diagnostic(at, ast.Assert)
