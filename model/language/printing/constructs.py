"""Prints an operation on a set, channel, timer or element from its source, since its expressions are an encoding."""

import ast
import copy
import enum
from collections.abc import Callable, Mapping

from model.language.data.base import Handle
from model.language.machine.traps import static_attribute
from model.language.python.origins import Site
from model.language.python.source import source_of
from model.language.terms.expressions import Expr
from model.language.terms.variables import Table, VariableBase


def construct_text(
    node: ast.AST, site: Site | None, show: Callable[[Expr], str] | None = None, texts: Mapping[str, str] | None = None
) -> str:
    """Return the source ``node`` with declared names and values in place of Python's names.

    ``show`` prints the expressions that such names hold. Without it, they keep their names. ``texts`` has the text
    of some other names.
    """
    if site is None:
        return ast.unparse(node)
    return ast.unparse(_Resolver(node, site, show, texts or {}).visit(copy.deepcopy(node)))


class _Resolver(ast.NodeTransformer):
    def __init__(self, root: ast.AST, site: Site, show: Callable[[Expr], str] | None, texts: Mapping[str, str]) -> None:
        inside = list(ast.walk(root))
        rebound = {each.arg for each in inside if isinstance(each, ast.arg)}
        rebound |= {each.id for each in inside if isinstance(each, ast.Name) and isinstance(each.ctx, ast.Store)}
        self._names = {name: value for name, value in site.names.items() if name not in rebound}
        self._globals = site.call.globals
        self._hidden = rebound | site.names.keys()
        self._show = show
        self._texts = {name: text for name, text in texts.items() if name not in rebound}

    def visit(self, node: ast.AST) -> ast.AST:
        if isinstance(node, ast.Constant) and (node.value is None or isinstance(node.value, bool)):
            return ast.Name(str(node.value).lower())
        text = self._text(self._value(node))
        if text is None and isinstance(node, ast.Name):
            text = self._texts.get(node.id)
        return self.generic_visit(node) if text is None else ast.Name(text)

    def _value(self, node: ast.AST) -> object:
        if isinstance(node, ast.Name):
            return self._names.get(node.id) if node.id in self._hidden else self._globals.get(node.id)
        if not isinstance(node, ast.Attribute):
            return None
        owner = self._value(node.value)
        if isinstance(owner, enum.EnumType):
            return owner.__members__.get(node.attr)
        return None if isinstance(owner, Handle | VariableBase | Expr) else static_attribute(owner, node.attr)

    def _text(self, value: object) -> str | None:
        if isinstance(value, enum.Enum | Table):
            return value.name
        if isinstance(value, int):
            return str(value).lower()
        if isinstance(value, VariableBase):
            return value.label
        if isinstance(value, Expr) and self._show is not None:
            return self._show(value)
        fields = getattr(value, "__dict__", {}) if isinstance(value, Handle) else {}
        name = fields.get("name", fields.get("_name"))
        return name if isinstance(name, str) and name.isidentifier() else None


def assignment_text(site: Site | None) -> str | None:
    """Return the statement of a body that gives a name to what ``site`` has built, if there is one."""
    if site is None:
        return None
    *_, (code, offset) = site.stack()
    source = source_of(code)
    node = None if source is None else source.expression(code, offset)
    match source.parents[node] if source and node else None:
        case ast.Assign(targets=[ast.Name()]) as statement:
            return construct_text(statement, site if code is site.call.code else None)
    return None
