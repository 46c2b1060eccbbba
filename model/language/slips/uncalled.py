"""Finds a helper that is compared or tested without being called, where a conditional hides it from `traps`.

total == (3 if strict else 2)           # false in every state, because it lacks its ()
if (is_full if strict else is_low):     # true in every state
"""

import ast
import inspect
from collections.abc import Collection

from model.language.python.errors import Location, quoted
from model.language.slips.dead_code import Findings
from model.language.slips.names import File


def findings(node: ast.AST, file: File, _: Collection[Location]) -> Findings:
    """Yield the places in ``node`` itself, not in its children, with their problems."""
    match node:
        case ast.Compare(left=left, ops=[ast.Eq() | ast.NotEq() | ast.In() | ast.NotIn()], comparators=[right]):
            on_the_left, on_the_right = _helpers(left, file), _helpers(right, file)
            if not (on_the_left and on_the_right):  # two helpers may be compared on purpose
                yield from map(_not_called, on_the_left + on_the_right)
        case ast.If(test=test) | ast.IfExp(test=test) | ast.UnaryOp(op=ast.Not(), operand=test):
            # With None among its alternatives, the test asks whether there is a helper.
            if len(_helpers(test, file)) == len(_alternatives(test, file)) > 1:
                yield _not_called(test)


def _not_called(helper: ast.expr) -> tuple[ast.expr, str]:
    return helper, f"{quoted(helper)} is a function, and is not called here. Add parentheses and its arguments"


def _helpers(node: ast.expr, file: File) -> list[ast.expr]:
    """Return the alternatives of ``node`` that name a function, other than an action."""
    helpers = []
    for alternative in _alternatives(node, file):
        value = file.value(alternative)
        if inspect.isfunction(value) and not hasattr(value, "__gangproof_action__"):
            helpers.append(alternative)
    return helpers


def _alternatives(node: ast.expr, file: File) -> list[ast.expr]:
    """Return the expressions that ``node`` may evaluate to. A name is followed to its one conditional assignment."""
    if isinstance(node, ast.Name) and len(assigned := file.assigned(node)) == 1 and isinstance(assigned[0], ast.IfExp):
        return _branches(assigned[0])
    return _branches(node)


def _branches(node: ast.expr) -> list[ast.expr]:
    return [*_branches(node.body), *_branches(node.orelse)] if isinstance(node, ast.IfExp) else [node]
