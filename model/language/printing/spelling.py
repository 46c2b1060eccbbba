"""Spells core words in plain Python, as in ``not is_oversized(a)`` for ``~is_oversized(a)``.

Explanations show a spec's source that way. It also lets a variation select a guard in either spelling, so that the
variation keeps working when someone rewrites the spec in plain Python.
"""

import ast
import copy
from typing import Final

_QUANTIFIERS: Final = {"all_": "all", "any_": "any", "sum_": "sum", "min_": "min", "max_": "max"}
_CONNECTIVES: Final[dict[type[ast.operator], type[ast.boolop]]] = {ast.BitAnd: ast.And, ast.BitOr: ast.Or}


def in_plain_python(node: ast.AST) -> ast.AST:
    """Return a copy of ``node`` for a reader. An ``&`` or ``|`` stays if it may combine two sets."""
    plain: ast.AST = _PlainSpelling(keeps_sets=True).visit(copy.deepcopy(node))
    return plain


def normal_form(text: str) -> str:
    """Return one text for both spellings of the expression ``text``. Any other text is returned as it is."""
    try:
        tree = ast.parse(text.strip(), mode="eval")
    except SyntaxError, ValueError:
        return text
    return ast.unparse(_PlainSpelling(keeps_sets=False).visit(tree))


class _PlainSpelling(ast.NodeTransformer):
    def __init__(self, *, keeps_sets: bool) -> None:
        self._keeps_sets = keeps_sets

    def visit(self, node: ast.AST) -> ast.AST:
        node = self.generic_visit(node)
        match node:
            case ast.Name(word) if word in _QUANTIFIERS:
                return ast.Name(_QUANTIFIERS[word])
            case ast.Call(ast.Name("ite"), [condition, if_true, if_false]):
                return ast.IfExp(condition, if_true, if_false)
            case ast.Call(ast.Name("among"), [value, *members]):
                return ast.Compare(value, [ast.In()], [ast.Tuple(members)])
            case ast.UnaryOp(ast.Invert(), operand):
                return ast.UnaryOp(ast.Not(), operand)
            case ast.BinOp(left, sign, right) if type(sign) in _CONNECTIVES:
                if not self._keeps_sets or _is_test(left) or _is_test(right):
                    return _joined(left, _CONNECTIVES[type(sign)], right)
        return node


def _is_test(node: ast.expr) -> bool:
    is_negation = isinstance(node, ast.UnaryOp) and isinstance(node.op, ast.Not)
    return is_negation or isinstance(node, ast.Compare | ast.BoolOp)


def _joined(left: ast.expr, connective: type[ast.boolop], right: ast.expr) -> ast.BoolOp:
    """``a & b & c`` is nested to the left, but ``a and b and c`` is flat."""
    earlier = left.values if isinstance(left, ast.BoolOp) and isinstance(left.op, connective) else [left]
    return ast.BoolOp(connective(), [*earlier, right])
