"""The syntax tree of a spec's source. A spec from standard input or ``exec`` has none."""

import ast
import functools
import linecache
import warnings
from collections.abc import Iterator
from types import CodeType

from model.language.python import bytecode

Function = ast.FunctionDef | ast.AsyncFunctionDef | ast.Lambda  # no `type` alias, since isinstance refuses those


class Source:
    """A parsed file or notebook cell."""

    def __init__(self, file: str, text: str) -> None:
        self.file, self.lines = file, text.split("\n")
        with warnings.catch_warnings(action="ignore"):  # Python has shown them when it compiled the file
            self.tree = ast.parse(text)
        self.parents: dict[ast.AST, ast.AST] = {}
        self._by_end: dict[tuple[int | None, ...], list[ast.expr]] = {}
        self._functions: dict[int, list[ast.FunctionDef | ast.Lambda]] = {}
        for node in ast.walk(self.tree):
            self.parents.update(dict.fromkeys(ast.iter_child_nodes(node), node))
            if isinstance(node, ast.expr):
                self._by_end.setdefault((node.end_lineno, node.end_col_offset), []).append(node)
            if isinstance(node, ast.FunctionDef | ast.Lambda):
                self._functions.setdefault(first_line(node), []).append(node)

    def function(self, code: CodeType) -> Function | None:
        """Return the definition of ``code``."""
        candidates = reversed(self.functions_at(code.co_firstlineno))
        return next((node for node in candidates if getattr(node, "name", "<lambda>") == code.co_name), None)

    def functions_at(self, line: int) -> list[ast.FunctionDef | ast.Lambda]:
        """Return the functions whose code begins in ``line``."""
        return self._functions.get(line, [])

    def expression(self, code: CodeType, offset: int) -> ast.expr | None:
        """Return the expression that the instruction at ``offset`` evaluates or assigns to."""
        found, i = bytecode.at(code, offset)
        line, end, column, end_column = found[i].positions
        ending = self._by_end.get((end, end_column), [])
        exact = (node for node in ending if (node.lineno, node.col_offset) == (line, column))
        # A method call that spans lines starts at the method's name.
        return next(exact, None) or next((node for node in ending if isinstance(node, ast.Call)), None)

    def statement(self, code: CodeType, offset: int) -> ast.AugAssign | None:
        """Return the ``+=`` or ``-=`` that the instruction at ``offset`` computes."""
        found, i = bytecode.at(code, offset)
        line, _, column, _ = found[i].positions
        additions = (node for node in self.parents if isinstance(node, ast.AugAssign))
        return next((node for node in additions if (node.lineno, node.col_offset) == (line, column)), None)

    def ancestors(self, node: ast.AST) -> Iterator[ast.AST]:
        """Yield the nodes around ``node``, innermost first."""
        while node in self.parents:
            node = self.parents[node]
            yield node

    def enclosing(self, node: ast.AST) -> Function | ast.Module:
        """Return the innermost function around ``node``, or the module."""
        return next((each for each in self.ancestors(node) if isinstance(each, Function)), self.tree)


def first_line(function: ast.FunctionDef | ast.Lambda) -> int:
    """Return the line in which the code of ``function`` begins, which is that of its first decorator."""
    decorators = function.decorator_list if isinstance(function, ast.FunctionDef) else []
    return decorators[0].lineno if decorators else function.lineno


@functools.lru_cache(maxsize=4096)
def nodes_in(node: ast.AST) -> tuple[ast.AST, ...]:
    """Return what `ast.walk` yields. A sweep audits the same tree at every point."""
    return tuple(ast.walk(node))


@bytecode.per_code
def remember(code: CodeType) -> list[str]:
    """Keep the lines of the file of ``code``, which may be edited and loaded again while a machine is in use."""
    return linecache.getlines(code.co_filename)


@bytecode.per_code
def source_of(code: CodeType) -> Source | None:
    """Return the source of the file that defines ``code``."""
    return parsed(code.co_filename, "".join(remember(code)))


@functools.lru_cache(maxsize=100)
def parsed(file: str, text: str) -> Source | None:
    """Return the source with this text, or None if it is empty or invalid."""
    try:
        return Source(file, text) if text else None
    except SyntaxError, ValueError:
        return None
