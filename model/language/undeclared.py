"""Finds actions that lack ``@m.action``. Without it the action never fires, and a violated property may hold."""

from __future__ import annotations

import ast
import inspect
import textwrap
from collections.abc import Callable

from model.language.errors import Location, SpecError


def check_declared(spec: Callable[..., object]) -> None:
    """Raise SpecError if ``spec`` defines a function that calls ``require`` but is neither decorated nor used."""
    try:
        lines, first = inspect.getsourcelines(spec)
        tree = ast.parse(textwrap.dedent("".join(lines)))
    except (OSError, TypeError, SyntaxError):  # no source is available
        return
    used = {node.id for node in ast.walk(tree) if isinstance(node, ast.Name)}
    outer = tree.body[0]
    for node in outer.body if isinstance(outer, ast.FunctionDef) else ():
        if isinstance(node, ast.FunctionDef) and not node.decorator_list and node.name not in used:
            if any(isinstance(inner, ast.Name) and inner.id == "require" for inner in ast.walk(node)):
                raise SpecError(
                    f"{node.name} calls require() but is never used; add @m.action, or remove it",
                    Location(inspect.getfile(spec), first + node.lineno - 1),
                )
