"""What the names in a spec's source stand for: known values, or else the expressions that are assigned to them."""

import ast
import builtins
import enum
import functools
import inspect
import io
from collections.abc import Callable, Iterator, Mapping
from types import CodeType, FunctionType, MemberDescriptorType
from typing import Final

from model.language.data.base import Handle
from model.language.machine.traps import static_attribute
from model.language.python.bindings import Captured
from model.language.python.bytecode import is_module_code
from model.language.python.redirection import code_of
from model.language.python.source import Function, Source, nodes_in, source_of
from model.language.terms.refused import NoPythonValue
from model.language.terms.sorts import is_sort
from model.language.terms.variables import Table, VariableBase

UNKNOWN: Final = object()
Comprehension = ast.GeneratorExp | ast.ListComp | ast.SetComp | ast.DictComp

_LAZY: Final = (map, filter, zip, enumerate, reversed, iter)
_MAX_DEPTH: Final = 6


class Scopes:
    """Which variable each name of a source refers to. This follows from the text alone."""

    def __init__(self, source: Source) -> None:
        self.source: Final = source
        self.definitions: Final[dict[str, list[ast.FunctionDef]]] = {}
        self._by_name: Final[dict[str, list[ast.Name]]] = {}
        self._owners: Final[dict[ast.Name, ast.AST]] = {}
        self._locals: Final[dict[ast.AST, set[str]]] = {}
        for node in source.parents:
            if isinstance(node, ast.Name):
                self._by_name.setdefault(node.id, []).append(node)
            elif isinstance(node, ast.FunctionDef):
                self.definitions.setdefault(node.name, []).append(node)

    def owner(self, name: ast.Name) -> ast.AST:
        """Return the function, comprehension or module that binds ``name``."""
        if name not in self._owners:
            self._owners[name] = next(
                (each for each in self._scopes(name) if name.id in self._bound(each)), self.source.tree
            )
        return self._owners[name]

    def _scopes(self, node: ast.AST) -> Iterator[Function | Comprehension]:
        for scope in self.source.ancestors(node):
            if isinstance(scope, Comprehension | Function) and node not in getattr(scope, "decorator_list", ()):
                yield scope
            node = scope

    def _bound(self, scope: Function | Comprehension) -> set[str]:
        if scope not in self._locals:
            inside = list(nodes_in(scope))
            stores = (each for each in inside if isinstance(each, ast.Name) and isinstance(each.ctx, ast.Store))
            own = {each.id for each in stores if next(self._scopes(each)) is scope}
            outer = (each for each in inside if isinstance(each, ast.Nonlocal | ast.Global))
            own -= {name for each in outer if self.source.enclosing(each) is scope for name in each.names}
            self._locals[scope] = own.union(parameters(scope)) if isinstance(scope, Function) else own
        return self._locals[scope]

    def uses(self, name: ast.Name, context: type[ast.expr_context]) -> list[ast.Name]:
        """Return the loads or stores of the variable that ``name`` refers to."""
        owner = self.owner(name)
        return [each for each in self._by_name[name.id] if isinstance(each.ctx, context) and self.owner(each) is owner]

    def mentions(self, name: str) -> list[ast.Name]:
        """Return all uses of ``name`` in the file, whatever they refer to."""
        return self._by_name.get(name, [])


_scopes_of = functools.lru_cache(maxsize=100)(Scopes)


class File:
    """One source, with the values that were seen for the names of its functions."""

    def __init__(self, source: Source) -> None:
        self.source: Final = source
        self.values: Final[dict[ast.AST, Mapping[str, object]]] = {}
        scopes = _scopes_of(source)
        self.owner, self.uses, self.mentions = scopes.owner, scopes.uses, scopes.mentions
        self._definitions: Final = scopes.definitions
        self._known: Final[dict[ast.AST, object]] = {}
        self._symbolic: Final[dict[ast.expr, bool]] = {}
        self._depth = 0

    def nodes(self) -> Iterator[ast.AST]:
        """Yield the nodes of the spec's functions, and of the top-level statements that contain them."""
        roots = [root for root in self.values if root is not self.source.tree]
        if self.source.tree in self.values:
            tops = [[root, *self.source.ancestors(root)][-2] for root in roots]
            roots += [top for top in tops if not isinstance(top, ast.ClassDef | ast.FunctionDef)]
        yield from dict.fromkeys(node for root in roots for node in nodes_in(root))

    # ---- bindings

    def assigned(self, name: ast.Name) -> list[ast.expr]:
        """Return all that ``name`` is set to, by assignments and by calls of its function. Empty if some is unknown."""
        found: list[ast.expr | None] = []
        for store in self.uses(name, ast.Store):
            parent = self.source.parents[store]
            is_plain = isinstance(parent, ast.Assign | ast.AnnAssign | ast.NamedExpr)
            found.append(parent.value if is_plain else None)  # type: ignore[attr-defined]
        owner = self.owner(name)
        if isinstance(owner, Function) and name.id in parameters(owner):
            mentions = self.mentions(getattr(owner, "name", ""))
            found += [self._argument(each, parameters(owner).index(name.id), name.id) for each in mentions] or [None]
        return [] if None in found else [each for each in found if each is not None]

    def _argument(self, function: ast.Name, position: int, keyword: str) -> ast.expr | None:
        call = self.source.parents[function]
        if not isinstance(call, ast.Call) or call.func is not function:
            return None
        if any(isinstance(each, ast.Starred) for each in call.args):
            return None
        named = next((each.value for each in call.keywords if each.arg == keyword), None)
        return call.args[position] if position < len(call.args) else named

    def definition(self, node: ast.expr) -> ast.FunctionDef | None:
        """Return the function of this file that ``node`` certainly names."""
        if not isinstance(node, ast.Name) or self.owner(node) is not self.source.tree:  # a parameter or a variable
            return None
        around = set(self.source.ancestors(node))
        found = [
            each
            for each in self._definitions.get(node.id, ())
            if self.source.enclosing(each) in around and not isinstance(self.source.parents[each], ast.ClassDef)
        ]
        return found[0] if len(found) == 1 else None

    def value(self, node: ast.AST) -> object:
        """Return the value of a literal or of ``name.attribute...``, or UNKNOWN."""
        if node not in self._known:  # the rules ask only after all ``values`` are recorded
            self._known[node] = self._value(node)
        return self._known[node]

    def _value(self, node: ast.AST) -> object:
        match node:
            case ast.Constant(value=value):
                return value
            case ast.Attribute(value=inner, attr=attribute):
                held = self.value(inner)
                members = getattr(held, "__members__", {}) if isinstance(held, type) else {}
                found = members.get(attribute, static_attribute(None if held is UNKNOWN else held, attribute))
                if isinstance(found, MemberDescriptorType) and not isinstance(held, type):  # a slot
                    return getattr(held, attribute, UNKNOWN)
                is_computed = hasattr(type(found), "__get__") and not isinstance(found, FunctionType | enum.Enum)
                return UNKNOWN if found is None or is_computed else found
            case ast.Name(id=name):
                owner = self.owner(node)
                for scope in self.source.ancestors(node):
                    if name in self.values.get(scope, ()) and not isinstance(owner, Comprehension):
                        return self.values[scope][name]
                    if scope is owner:
                        break
                if owner is self.source.tree:
                    return getattr(builtins, name, UNKNOWN)
        return UNKNOWN

    def possible_values(self, node: ast.expr) -> list[object]:
        """Return the value of ``node``, or all that it may take from a list, tuple or dictionary. Empty if unknown."""
        if (value := self.value(node)) is not UNKNOWN:
            return [value]
        match node:
            case ast.Subscript(inner, ast.Constant(key)) | ast.Call(ast.Attribute(inner, "get"), [ast.Constant(key)]):
                return [items[key] for items in map(_items_by_key, self.possible_values(inner)) if key in items]
            case ast.Subscript(inner, index) if not isinstance(index, ast.Slice):
                return [item for items in map(_items_by_key, self.possible_values(inner)) for item in items.values()]
            case ast.Name() if isinstance(self.owner(node), Comprehension):
                sources = [self._container_of(store) for store in self.uses(node, ast.Store)]
                return [item for container in sources for item in _items_by_key(container).values()]
        return []

    def _container_of(self, target: ast.Name) -> object:
        """Return the container through all of whose values the variable of a comprehension runs, or UNKNOWN."""
        if isinstance(self.source.parents[target], ast.NamedExpr):
            return UNKNOWN
        match next(node for node in self.source.ancestors(target) if isinstance(node, ast.comprehension)):
            case ast.comprehension(ast.Name(), ast.Call(ast.Attribute(mapping, "values")), ifs=[]):
                return self.value(mapping)
            case ast.comprehension(ast.Tuple([_, last]), ast.Call(ast.Attribute(mapping, "items")), ifs=[]):
                return self.value(mapping) if target is last else UNKNOWN
            case ast.comprehension(ast.Name(), sequence, ifs=[]) if not isinstance(self.value(sequence), dict):
                return self.value(sequence)
        return UNKNOWN

    # ---- kinds of values

    def always(self, name: ast.Name, holds: Callable[[ast.expr], bool]) -> bool:
        """Return whether everything that is assigned to ``name`` satisfies ``holds``."""
        return self._all(self.assigned(name), holds)

    def _all(self, nodes: list[ast.expr], holds: Callable[[ast.expr], bool]) -> bool:
        self._depth += 1  # definitions may be circular
        try:
            return bool(nodes) and self._depth < _MAX_DEPTH and all(map(holds, nodes))
        finally:
            self._depth -= 1

    def is_language(self, node: ast.expr, *names: str) -> bool:
        """Return whether ``node`` is a function or class of the spec language, with one of ``names`` if given."""
        value = self.value(node)
        is_ours = isinstance(value, FunctionType | type) and str(value.__module__).startswith("model.language")
        return is_ours and (not names or getattr(value, "__name__", "") in names)

    def is_sort(self, node: ast.expr | None) -> bool:
        """Return whether ``node`` names a sort."""
        return node is not None and is_sort(self.value(node))

    def is_symbolic(self, node: ast.expr) -> bool:
        """Return whether ``node`` is certainly an expression or a variable of the spec, not a plain Python value."""
        if node not in self._symbolic:
            self._symbolic[node] = False  # for a circular definition
            self._symbolic[node] = self._is_symbolic(node)
        return self._symbolic[node]

    def _is_symbolic(self, node: ast.expr) -> bool:
        if values := self.possible_values(node):
            return all(isinstance(value, NoPythonValue | VariableBase | Table | Handle) for value in values)
        match node:
            case ast.Name():
                return self.sort_of(node) is not None or self.always(node, self.is_symbolic)
            case ast.Subscript(value=inner) | ast.UnaryOp(operand=inner):
                return self.is_symbolic(inner)
            case ast.BinOp(left=left, right=right) | ast.Compare(left=left, comparators=[right]):
                is_identity = isinstance(node, ast.Compare) and isinstance(node.ops[0], ast.Is | ast.IsNot)
                return not is_identity and (self.is_symbolic(left) or self.is_symbolic(right))
            case ast.Call(func=ast.Attribute(value=inner)) if self.is_symbolic(inner):
                return True
            case ast.Call(func=function) if (helper := self.definition(function)) is not None:
                exits = (each for each in nodes_in(helper) if isinstance(each, ast.Return))
                results = [each.value for each in exits if each.value and self.source.enclosing(each) is helper]
                return self._all(results, self.is_symbolic)
            case ast.Call(func=ast.Name() as function):
                return self.is_language(function, *_EXPRESSIONS)
        return False

    def sort_of(self, name: ast.Name) -> object | None:
        """Return the sort of a parameter or a loop variable."""
        owner = self.owner(name)
        found: list[ast.expr | None] = [
            getattr(self.source.parents[s], "iter", None) for s in self.uses(name, ast.Store)
        ]
        if isinstance(owner, Function):
            found += [each.annotation for each in owner.args.args if each.arg == name.id]
        return self.value(found[0]) if found and found[0] and all(map(self.is_sort, found)) else None

    def is_iterator(self, node: ast.expr) -> bool:
        """Return whether ``node`` is a lazy iterator, which gives its values only once."""
        if (value := self.value(node)) is not UNKNOWN:
            return isinstance(value, Iterator) and not isinstance(value, io.IOBase)
        match node:
            case ast.Name():
                return self.always(node, self.is_iterator)
            case ast.Call(func=function):
                called, helper = self.value(function), self.definition(function)
                if helper is not None:
                    yields = (each for each in nodes_in(helper) if isinstance(each, ast.Yield | ast.YieldFrom))
                    return not helper.decorator_list and any(self.source.enclosing(each) is helper for each in yields)
                is_tool = isinstance(called, type) and called.__module__ == "itertools"
                return is_tool or inspect.isgeneratorfunction(called) or any(called is each for each in _LAZY)
        return isinstance(node, ast.GeneratorExp)

    def is_decision(self, node: ast.AST) -> bool:
        """Return whether Python decides at ``node`` if some code runs, so that a parameter may exclude that code."""
        if isinstance(node, Comprehension):
            return any(loop.ifs or not self.is_sort(loop.iter) for loop in node.generators)
        if isinstance(node, ast.For):
            return not self.is_sort(node.iter)
        return isinstance(node, ast.If | ast.IfExp | ast.BoolOp | ast.Match | ast.While | ast.Try)


_EXPRESSIONS: Final = (
    *("after", "all_", "among", "any_", "choose", "count_", "first", "implies", "ite", "max_", "min_", "sum_"),
    *("predecessor", "successor"),
)


class Names:
    """The sources of a spec."""

    def __init__(self) -> None:
        self.files: Final[dict[Source, File]] = {}

    def of(self, source: Source) -> File:
        """Return what is known about ``source``."""
        if source not in self.files:
            self.files[source] = File(source)
        return self.files[source]

    def add(self, source: Source, code: CodeType, values: Mapping[str, object]) -> None:
        """Record the values of the names of ``code``."""
        if (node := source.tree if is_module_code(code) else source.function(code)) is not None:
            self.of(source).values[node] = values


def opened(helper: FunctionType, arguments: Mapping[str, object]) -> tuple[ast.AST, File] | None:
    """Return the definition of ``helper``, in a file that knows the values of its closure and of these arguments."""
    code = code_of(helper)
    source = source_of(code)
    definition = None if source is None else source.function(code)
    if source is None or definition is None:
        return None
    values: dict[str, object] = dict(arguments)
    for name, cell in zip(code.co_freevars, helper.__closure__ or (), strict=True):
        values[name] = next(iter(Captured(cell, name).values), UNKNOWN)
    assigned = {node.id for node in nodes_in(definition) if isinstance(node, ast.Name) and type(node.ctx) is ast.Store}
    file = File(source)
    file.values[source.tree] = helper.__globals__
    file.values[definition] = {name: value for name, value in values.items() if name not in assigned}
    return definition, file


def _items_by_key(container: object) -> Mapping[object, object]:
    if isinstance(container, list | tuple):
        return dict(enumerate(container))
    return container if isinstance(container, dict) else {}


def parameters(function: Function) -> list[str]:
    """Return the names of the parameters, positional ones first."""
    given = function.args
    return [
        each.arg for each in (*given.posonlyargs, *given.args, *given.kwonlyargs, given.vararg, given.kwarg) if each
    ]
