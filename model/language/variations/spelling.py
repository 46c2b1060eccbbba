"""Spells a condition in plain Python, so that a variation can select a guard in either spelling.

A variation may name the guard ``~is_oversized(a)``, and the spec may say ``not is_oversized(a)``. Both state the same
condition, so the variation keeps working when someone rewrites the spec in plain Python.
"""

import ast
from typing import Final

_QUANTIFIERS: Final = {"all_": "all", "any_": "any", "sum_": "sum"}
_CONNECTIVES: Final[dict[type[ast.operator], type[ast.boolop]]] = {ast.BitAnd: ast.And, ast.BitOr: ast.Or}


def in_plain_python(text: str) -> str:
    """Return the expression ``text`` without core words. Any other text is returned as it is."""
    try:
        tree = ast.parse(text.strip(), mode="eval")
    except SyntaxError, ValueError:
        return text
    return ast.unparse(_PlainSpelling().visit(tree))


class _PlainSpelling(ast.NodeTransformer):
    def visit_Name(self, node: ast.Name) -> ast.expr:
        return ast.Name(_QUANTIFIERS.get(node.id, node.id))

    def visit_UnaryOp(self, node: ast.UnaryOp) -> ast.expr:
        self.generic_visit(node)
        return ast.UnaryOp(ast.Not(), node.operand) if isinstance(node.op, ast.Invert) else node

    def visit_BinOp(self, node: ast.BinOp) -> ast.expr:
        self.generic_visit(node)
        connective = _CONNECTIVES.get(type(node.op))
        if connective is None:
            return node
        # `a & b & c` is nested to the left, but `a and b and c` is flat.
        if isinstance(node.left, ast.BoolOp) and isinstance(node.left.op, connective):
            return ast.BoolOp(connective(), [*node.left.values, node.right])
        return ast.BoolOp(connective(), [node.left, node.right])

    def visit_Call(self, node: ast.Call) -> ast.expr:
        self.generic_visit(node)
        match node:
            case ast.Call(ast.Name("among"), [value, *members]):
                return ast.Compare(value, [ast.In()], [ast.Tuple(members)])
            case ast.Call(ast.Name("ite"), [condition, if_true, if_false]):
                return ast.IfExp(condition, if_true, if_false)
        return node
