"""Quotes the source of an action or a property. The stages into which a cycle is translated would tell less."""

import ast
import linecache
import textwrap
from collections.abc import Iterator, Sequence
from types import CodeType

from model.language import Action, Property
from model.language.printing.statements import Part, doc_summary
from model.language.python.source import first_line, parsed, source_of


def is_quoted(action: Action) -> bool:
    """Return whether a listing quotes ``action``. After an edit by a variation, the source would be wrong."""
    translation = action.translation
    if translation is None or not translation.functions or _definition(translation.functions[0]) is None:
        return False
    return translation.guards is action.guards and translation.updates is action.updates


def body_lines(code: CodeType) -> tuple[str, ...]:
    """Return the statements of a function as its author wrote them, without its docstring."""
    source, function = source_of(code), _definition(code)
    assert source is not None
    assert function is not None
    first = function.body[-1 if len(function.body) == 1 else int(ast.get_docstring(function) is not None)]
    lines = source.lines[first.lineno - 1 : function.end_lineno]
    lines[0] = " " * first.col_offset + lines[0][first.col_offset :]  # a statement may follow `def f():` in its line
    return tuple(line for line in textwrap.dedent("\n".join(lines)).splitlines() if line.strip())


def quoted_helpers(functions: Sequence[CodeType]) -> Iterator[Part]:
    """Yield the helpers among ``functions``, apart from those that stand inside another of them."""
    definitions = [function for function in map(_definition, functions) if function is not None]
    nested = {inner for outer in definitions for inner in ast.walk(outer) if inner is not outer}
    for code in functions[1:]:
        if (function := _definition(code)) is not None and function not in nested:
            name = f"{function.name}({', '.join(parameter.arg for parameter in function.args.args)})"
            yield Part("helper", name, f"def {name}:", body_lines(code), doc_summary(ast.get_docstring(function) or ""))


def returned_by(claim: Property) -> str:
    """Return the expression that is the whole body of ``claim``. After a weakening, that would be wrong."""
    source = parsed(claim.at.file, "".join(linecache.getlines(claim.at.file)))
    if source is None or claim.remarks.is_weakened:
        return ""
    for node in source.parents:
        match node:
            case ast.FunctionDef(name=claim.name, body=[ast.Return(value=ast.expr() as value)]):
                if first_line(node) <= claim.at.line <= node.lineno:
                    written = ast.get_source_segment("\n".join(source.lines), value) or ""
                    return written if value.lineno == value.end_lineno else ast.unparse(value)
    return ""


def _definition(code: CodeType) -> ast.FunctionDef | None:
    source = source_of(code)
    function = None if source is None else source.function(code)
    return function if isinstance(function, ast.FunctionDef) else None
