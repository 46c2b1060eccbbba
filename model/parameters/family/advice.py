"""What to write in place of a use of a parameter that a proof cannot follow. No verdict depends on this."""

import ast
import linecache
from collections.abc import Iterator, Sequence
from typing import Final

from gangproof.runtime.owners import owner_of
from model.language.data.mappings import IN_BY_SIZE
from model.language.python.errors import Location, nodes_at
from model.language.terms.sizes import Use, UseKind
from model.parameters.family.sizes import MappingLine, VariableLine

_LEAVE_FIXED: Final = "That file is a bundled spec, so this parameter must stay fixed"
_NUMBERS: Final = (
    "To cover every value, gangproof must follow how the spec uses this parameter. You may use it in expressions, in "
    "comparisons and in integer arithmetic (+, -, *, and // or % by a positive number), and give it to m.sort, "
    "m.constant or init. For a variable's range, a constant or the condition of m.excuse, use by_size, as in "
    "by_size(lambda: range(size + 1))"
)
_TUPLES: Final = (
    "To cover every value, gangproof must follow how the spec uses this tuple. You may give it unchanged to "
    "m.constant, init, len, max, min or sum. A loop over it may only reject items, as in "
    "`if any(size > quota for size in sizes): raise ValueError(...)`. "
    "Compute with its items in expressions, as in need[j] * request[j], and do anything else inside by_size"
)
_RESULTS: Final = "A result of by_size can only be a range, the values of a constant, or the condition of m.excuse"
_PROBES: Final = "Compare numbers with ==, and tell a number from a tuple with isinstance(size, tuple)"
_VARIABLES: Final = (
    "Compute a range inside by_size. Write an initial value without by_size, as in init=jobs // 2, and prove with --any"
)
_DECLARATIONS: Final = ("variable", "scalar", "change_variable")


class Correctable(str):
    """Why a parameter stays fixed, if it is enough to put ``line`` in place of the line ``at``."""

    at: str
    line: str


def advice_on(use: Use, otherwise: str = _NUMBERS) -> str:
    """What to do about ``use``. Users cannot edit our own specs."""
    if use.kind is UseKind.UNTRACED:
        return "Run the proof in a process without them"
    if owner_of(use.at.file).is_shipped:
        return _LEAVE_FIXED
    if corrected := _corrected_line(use):
        return f"Import by_size from model.language, and write `{corrected}`"
    if use.is_of_by_size:
        return _RESULTS
    if use.kind is UseKind.TYPE_TEST:
        return _PROBES
    return _TUPLES if use.kind is UseKind.READ else otherwise


def advice_on_difference(opened: Sequence[str], plain: Sequence[str]) -> str:
    """A further sentence, if the texts of the open machine and of a plain one first differ in a declaration."""
    differing = next((line for line, other in zip(plain, opened, strict=False) if line != other), None)
    if isinstance(differing, MappingLine):
        return f". For a proof, {IN_BY_SIZE}"
    return f". {_VARIABLES}" if isinstance(differing, VariableLine) else ""


def brief_reason(use: Use) -> str:
    """Why a parameter stays fixed, with advice only if that is specific."""
    advice = "" if owner_of(use.at.file).is_shipped else advice_on(use, otherwise="")
    reason = f"{use}. {advice}" if advice else str(use)
    if use.kind is not UseKind.UNTRACED and (line := _corrected_line(use)):
        reason = Correctable(reason)
        reason.at, reason.line = str(use.at), line
    return reason


def _corrected_line(use: Use) -> str | None:
    """If ``use`` is in a range or mapping that lacks `by_size`, then the corrected line."""
    line = linecache.getline(use.at.file, use.at.line).encode()  # columns count bytes
    ranges = [] if owner_of(use.at.file).is_shipped else [*_domains(use.at), *_mapped_lists(use.at)]
    for call in sorted(ranges, key=lambda call: -call.col_offset):
        start, stop = call.col_offset, call.end_col_offset
        line = b"%bby_size(lambda: %b)%b" % (line[:start], line[start:stop], line[stop:])
    return line.decode().strip() if ranges else None


def _mapped_lists(at: Location) -> Iterator[ast.expr]:
    for node in nodes_at(at):
        match node:
            case ast.Call(func=ast.Attribute(attr="mapping"), args=[_, _, _, values]):
                if values.lineno == values.end_lineno == at.line and "by_size" not in ast.unparse(values):
                    yield values


def _domains(at: Location) -> list[ast.Call]:
    """The computed ranges in a line that are given to a declaration or a name. That of a loop cannot be open."""
    given: list[ast.expr] = []
    for node in nodes_at(at):
        match node:
            case ast.Assign():
                given.append(node.value)
            case ast.Call(func=ast.Attribute(attr=method)) if method in _DECLARATIONS:
                given += [*node.args, *(keyword.value for keyword in node.keywords)]
    calls = [node for node in given if isinstance(node, ast.Call) and node.lineno == node.end_lineno == at.line]
    ranges = [call for call in calls if ast.unparse(call.func) == "range"]
    return [call for call in ranges if not all(isinstance(end, ast.Constant) for end in call.args)]
