"""Rejects ``return``, ``break`` and ``continue`` inside a ``when`` block.

Python leaves the block whatever the condition, so the code after it would never be recorded. The block's source shows
the keyword. A spec from standard input or ``exec`` has no source, so the path out of the block is checked instead.
"""

import ast
import functools
import linecache
import re
from collections.abc import Iterator
from types import FrameType

from model.language.python import bytecode

_WORDS: dict[type[ast.stmt], str] = {ast.Return: "return", ast.Break: "break", ast.Continue: "continue"}
_OWN_SCOPE = (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef)


def way_out_of_block(frame: FrameType) -> str | None:
    """The keyword that leaves the ``with`` block which ``frame`` is entering, or None if there is none or no source."""
    code = frame.f_code
    last = max(line or 0 for _, _, line in code.co_lines())
    rest = "".join(linecache.getlines(code.co_filename)[frame.f_lineno - 1 : last])
    if not re.search("return|break|continue", rest):  # the usual case, which needs no parsing
        return None
    found = [w for w in _blocks(frame.f_code.co_filename) if w.lineno <= frame.f_lineno <= _head_end(w)]
    return next((word for block in found[-1:] for word in _ways_out(block.body, in_loop=False)), None)


def skips_code(frame: FrameType, entered: int) -> bool:
    """Return whether ``frame``, which is leaving the ``with`` block entered at instruction ``entered``, goes on
    differently than at the block's end. That is where the block's handler resumes after a suppressed exception."""
    if linecache.getlines(frame.f_code.co_filename):  # `way_out_of_block` has read the source
        return False
    found, leaving = bytecode.executing(frame)
    start = bytecode.handler(frame.f_code, entered + 1)
    if start is None or found[start + 1].opname != "WITH_EXCEPT_START" or (resume := found[start + 2].target) is None:
        return False  # not a with statement
    return _path(found, leaving + 1) != _path(found, resume)


def _path(found: list[bytecode.Instruction], i: int) -> list[object]:
    """The instructions from ``i`` to the next branch or exit. Indices would not do: the compiler copies short exits."""
    path: list[object] = []
    seen: set[int] = set()
    while i not in seen:
        seen.add(i)
        each = found[i]
        if each.opname not in ("JUMP", "POP_TOP", "POP_EXCEPT"):
            path.append((each.opname, each.argval))
            if each.target is not None or each.opname in ("EXIT", "RERAISE"):
                break
        i = i + 1 if each.target is None else each.target
    return path


@functools.lru_cache(maxsize=100)
def _blocks(file: str) -> list[ast.With]:
    """All ``with`` statements of ``file``, outer ones first."""
    try:
        tree = ast.parse("".join(linecache.getlines(file)))
    except SyntaxError:
        return []
    return sorted((n for n in ast.walk(tree) if isinstance(n, ast.With)), key=lambda n: n.lineno)


def _head_end(block: ast.With) -> int:
    return max(item.context_expr.end_lineno or block.lineno for item in block.items)


def _ways_out(body: list[ast.stmt], in_loop: bool) -> Iterator[str]:
    for statement in body:
        if isinstance(statement, ast.Return) or (isinstance(statement, (ast.Break, ast.Continue)) and not in_loop):
            yield _WORDS[type(statement)]
        if isinstance(statement, _OWN_SCOPE):
            continue
        loops = in_loop or isinstance(statement, (ast.For, ast.While))
        for name in ("body", "orelse", "finalbody"):
            yield from _ways_out(getattr(statement, name, []), (loops and name == "body") or in_loop)
        for part in (*getattr(statement, "handlers", []), *getattr(statement, "cases", [])):
            yield from _ways_out(part.body, in_loop)
