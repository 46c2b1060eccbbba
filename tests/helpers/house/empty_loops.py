"""The part of `make lint` that refuses `for x in xs if c else ():`, whose condition readers miss."""

import ast
import sys
from collections.abc import Iterator
from pathlib import Path

from tests.helpers.house.sources import PACKAGES, modules
from tests.helpers.paths import ROOT


def empty_loops(root: Path) -> Iterator[str]:
    """Yield a message for each loop that branches by running over an empty tuple or list."""
    for path, text in modules(root, *PACKAGES):
        for node in ast.walk(ast.parse(text)):
            match node:
                case ast.For(iter=ast.IfExp(body=first, orelse=second)) if _is_empty(first) or _is_empty(second):
                    yield f"{path}:{node.lineno}: write an `if` before this loop, instead of looping over nothing"


def _is_empty(node: ast.expr) -> bool:
    return isinstance(node, ast.Tuple | ast.List) and not node.elts


if __name__ == "__main__":
    if messages := list(empty_loops(ROOT)):
        sys.exit("\n".join(messages))
