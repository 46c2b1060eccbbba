"""Finds expressions that a body builds and that never reach the machine.

Which expressions are unused is known exactly. One is excused if a Python decision on its way, such as ``if strict:``,
could have used it with other parameters.
"""

import ast
from collections.abc import Iterable, Iterator, Sequence

from model.language.python import bytecode
from model.language.python.blocks import is_read
from model.language.python.errors import Location, quoted
from model.language.python.origins import Call, Site
from model.language.python.source import Function, nodes_in, source_of
from model.language.slips.names import Comprehension, File, Names
from model.language.terms.expressions import Const, Expr, Symbol
from model.language.terms.walking import children

_PASS_THROUGH = (list, tuple, dict, zip, enumerate, reversed, map, sum)
_COLLECTING = ("append", "extend", "insert", "update")


def unused_sites(sites: Sequence[Site], used: Iterable[Expr]) -> list[Site]:
    """Return the sites whose result is neither among ``used`` nor part of another site's expression."""
    taken = set(map(id, used))
    for site in sites:
        inside = (child for each in site.built if isinstance(each, Expr) for child in children(each))
        # A share or an argmin() copies its operands where it is used.
        taken.update(id(part) for each in site.built for part in getattr(each, "_operands", ()))
        taken.update(id(child) for child in inside if getattr(child, "origin", None) is not site)
    return [
        site
        for site in sites
        if not site.has_effect and taken.isdisjoint(map(id, site.built)) and site.built and _is_computed(site.built[-1])
    ]


def _is_computed(value: object) -> bool:
    return isinstance(value, Expr) and not isinstance(value, Const | Symbol)


def findings(sites: Iterable[Site], names: Names) -> Iterator[tuple[Location, str]]:
    """Yield the lines whose expression no parameter could have led into the machine."""
    for site in sites:
        call, offset = site.call, site.offset
        found, i = bytecode.at(call.code, offset)
        while call.caller is not None and call.is_helper and found[i + 1].opname == "EXIT":  # the helper's result
            call, offset = call.caller, call.offset
            found, i = bytecode.at(call.code, offset)
        at = Location(call.code.co_filename, bytecode.line_at(call.code, offset))
        store, source = found[i + 1], source_of(call.code)
        if store.opname == "STORE_LOCAL" and not is_read(call.code, store.offset, store.argval):
            if not store.argval.startswith(("_", "@")):  # pytest's own names start with @
                yield at, f"this value of {store.argval} is never used, so it is not part of the spec"
        elif source is not None and (node := source.expression(call.code, offset)) is not None:
            if not _Flow(names, names.of(source), call).may_be_used(node):
                yield at, f"{quoted(node)} is computed, but no guard, write or property uses it"


class _Flow:
    """Follows a value through one run of a function, and on to its caller."""

    def __init__(self, names: Names, file: File, call: Call) -> None:
        self._names, self._file, self._call = names, file, call
        self._seen: set[ast.AST] = set()

    def may_be_used(self, node: ast.AST, is_packed: bool = False) -> bool:
        """Return whether other parameters could give the value of ``node`` a use. ``is_packed``: in a container."""
        if node in self._seen:
            return False
        self._seen.add(node)
        file = self._file
        match parent := file.source.parents[node]:
            case ast.Return() | ast.Lambda():
                return self._returned(is_packed)
            case ast.Assign(targets=targets):
                return any(self._through(each, is_packed) for each in targets)
            case ast.AnnAssign() | ast.AugAssign() | ast.NamedExpr() | ast.For() | ast.comprehension():
                return self._through(parent.target, is_packed)
            case ast.Call(func=ast.Attribute(value=receiver, attr=method)) if method in _COLLECTING:
                return self._through(receiver, True)
            case ast.Call(func=function):
                if any(file.value(function) is each for each in _PASS_THROUGH):
                    return self.may_be_used(parent, True)
                return not file.is_language(function)  # which would have used this value, had it arrived
            case ast.Attribute(attr=method):
                return method not in _COLLECTING
            case ast.Subscript(slice=index, ctx=context):
                is_selected = isinstance(context, ast.Load) and any(isinstance(n, ast.Name) for n in nodes_in(index))
                return is_selected or self.may_be_used(parent, is_packed)
            case ast.Tuple() | ast.List() | ast.Dict() | ast.Starred():
                return self.may_be_used(parent, True)
            case ast.BinOp() | ast.UnaryOp() | ast.Compare() | ast.IfExp() | ast.BoolOp():
                return self.may_be_used(parent, is_packed)
        if isinstance(parent, Comprehension):
            return self.may_be_used(parent, is_packed or not isinstance(parent, ast.GeneratorExp))
        return not isinstance(parent, ast.Expr | ast.Assert | ast.If)

    def _returned(self, is_packed: bool) -> bool:
        call = next(
            each
            for each in self._call.stack()
            if each.is_helper or each.caller is None or each.code.co_name == "<lambda>"
        )
        if call.caller is None:
            return False
        source = source_of(call.caller.code)
        if is_packed or source is None:  # a caller may need only some of a helper's results
            return True
        node = source.expression(call.caller.code, call.offset)
        return node is None or _Flow(self._names, self._names.of(source), call.caller).may_be_used(node)

    def _through(self, target: ast.expr, is_packed: bool) -> bool:
        """Follow the value from the variable, or the container, that it is stored in."""
        file = self._file
        if isinstance(target, ast.Tuple | ast.List):
            return any(self._through(each, is_packed) for each in target.elts)
        if isinstance(target, ast.Subscript):
            return not file.is_symbolic(target.value) and self._through(target.value, True)
        function = file.source.enclosing(target)
        if not isinstance(target, ast.Name) or target.id.startswith("_"):
            return True
        if (owner := file.owner(target)) is not function and not isinstance(owner, Comprehension):
            return any(each is not target for each in file.uses(target, ast.Load))  # handed out to other code
        around = set(file.source.ancestors(target))

        def is_optional(node: ast.AST) -> bool:
            between = [each for each in file.source.ancestors(node) if each not in around]
            is_iterated = getattr(file.source.parents[node], "iter", None) is node
            return any(file.is_decision(each) or isinstance(each, Function) for each in between[2 * is_iterated :])

        exits = [each for each in nodes_in(function) if isinstance(each, ast.Return | ast.Continue | ast.Break)]
        exits = [each for each in exits if each.lineno > target.lineno and file.source.enclosing(each) is function]
        loads = file.uses(target, ast.Load)
        if any(map(is_optional, (*loads, *file.uses(target, ast.Store), *exits))):
            return True
        return any(self.may_be_used(each, is_packed) for each in loads)
