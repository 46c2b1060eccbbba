"""Translates the syntax tree of a query into an expression of the spec language. Nothing in the text is executed.

Most nodes have a direct counterpart: ``a and b`` becomes ``a & b``, and ``sum(... for j in Job)`` a quantifier. Two
things need more:

- A bare *word* may be an element or a member of several enums. In ``phase[job1] == RUNNING``, the type of the other
  operand decides. So `read` may return a `_Word`, and `settled` resolves it once a type is known.
- Sets, queues, channels and *pointers* (variables that hold an element or none) are stored as tables of plain cells.
  ``holder == app1`` or ``len(inbox)`` must become a test of those cells, and other uses are refused with advice.
  `Holders` knows the sets and channels.

A *scope* maps the names that an enclosing ``for`` has bound to their symbols.
"""

import ast
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Final

from model.explain.query.helpers import Helper, call_helper, find_helper, find_property
from model.explain.query.holders import Holders, is_empty, listed, subscripted
from model.language import Const, Expr, Ite, Machine, Quantified, Read, Sort, Symbol, Table
from model.language.data.elements import ElementValue
from model.language.terms.amendments import amending
from model.language.terms.expressions import ite, lift
from model.language.terms.operators import arithmetic, boolean, compare, divide, integer, logic
from model.language.terms.types import INT, EnumType, SortType, Type, domain_type
from model.language.terms.variables import Scalar, VariableBase
from model.language.vocabulary.quantifiers import max_, min_
from model.results.errors import QueryError

_ARITHMETIC: Final[Mapping[type[ast.AST], str]] = {ast.Add: "+", ast.Sub: "-", ast.Mult: "*"}
_DIVISION: Final[Mapping[type[ast.AST], str]] = {ast.FloorDiv: "//", ast.Mod: "%"}
_LOGIC: Final[Mapping[type[ast.AST], str]] = {ast.BitAnd: "&", ast.BitOr: "|", ast.And: "&", ast.Or: "|"}
_COMPARISON: Final[Mapping[type[ast.AST], str]] = {
    ast.Eq: "==",
    ast.NotEq: "!=",
    ast.Lt: "<",
    ast.LtE: "<=",
    ast.Gt: ">",
    ast.GtE: ">=",
}
_FOLDS: Final = ("all", "any", "count", "sum", "min", "max")
_MAX_LISTED: Final = 20
"""Known names that an error lists, so that it stays a few lines long."""


@dataclass(frozen=True, slots=True)
class _Word:
    """A name that may be an element or an enum member. Its context decides which."""

    word: str


_Scope = Mapping[str, Symbol]
_Read = Expr | _Word


class Reader:
    """Reads one query about ``machine``. It may call these ``helpers`` beside those of the spec."""

    def __init__(self, machine: Machine, helpers: Mapping[str, Helper] | None = None) -> None:
        self._machine = machine
        self._helpers = helpers or {}
        self._variables: dict[str, VariableBase | Table[object]] = {
            variable.name: variable for variable in machine.variables
        }
        # A field of a record is shown as pod.phase, its variable is pod_phase: both are understood.
        self._variables |= {variable.label: variable for variable in machine.variables}
        self._variables |= {table.name: table for table in machine.tables}
        self._holders = Holders(machine)
        pointers = [view.variables[0] for view in machine.views if view.is_element]
        self._pointers = {name: pointer for pointer in pointers for name in (pointer.name, pointer.label)}
        domains = [variable.domain for variable in machine.variables]
        domains += [choice.domain for action in machine.actions for choice in action.choices]
        self._enums = {kind.cls.__name__: kind for kind in map(domain_type, domains) if isinstance(kind, EnumType)}
        self._sorts = {sort.__name__: sort for sort in machine.sorts}
        self._named: dict[tuple[type[Sort], int], Symbol] = {}
        """The symbol for each element that the query names, by its sort and position."""
        self.elements: dict[int, int] = {}
        """The position of each such element, by the uid of its symbol."""

    # ---- words whose meaning depends on what they stand beside

    def settled(self, found: _Read, type_: Type | None) -> Expr:
        """Resolve ``found`` to its meaning of ``type_``, or to its only one."""
        if isinstance(found, Expr):
            return found
        meanings = self._meanings(found.word)
        of_type = [meaning for meaning in meanings if type_ is None or meaning.type == type_]
        if len(of_type) == 1:
            return of_type[0]
        if len(of_type) > 1:
            raise QueryError(
                f"{found.word} has several meanings: {', '.join(str(meaning.type) for meaning in of_type)}"
            )
        if meanings:
            raise QueryError(f"{found.word} is {meanings[0].type}, expected {type_}")
        raise QueryError(self._unknown(found.word, type_))

    def _meanings(self, word: str) -> list[Expr]:
        members = [Const(kind.cls[word]) for kind in self._enums.values() if word in kind.cls.__members__]
        elements = [
            self._element(sort, declared.names.index(word))
            for sort, declared in self._machine.sorts.items()
            if word in declared.names
        ]
        return [*members, *elements]

    def _element(self, sort: type[Sort], position: int) -> Symbol:
        if (sort, position) not in self._named:
            symbol = sort(self._machine.sorts[sort].names[position])
            self._named[sort, position] = symbol
            self.elements[symbol.uid] = position
        return self._named[sort, position]

    def _unknown(self, word: str, type_: Type | None) -> str:
        """Return the message for a word that means nothing, with the names that would fit."""
        name = self._machine.name
        if isinstance(type_, SortType):
            return f"no element of {type_.sort.__name__} is named {word}; it has {_few(self._names(type_.sort))}"
        if isinstance(type_, EnumType):
            return (
                f"{type_.cls.__name__} has no member {word}; it has {_few([member.name for member in type_.members])}"
            )
        known = [*self._variables, *(element for sort in self._machine.sorts for element in self._names(sort))]
        known += [member.name for kind in self._enums.values() for member in kind.members]
        return f"{name} has nothing named {word}; it has {_few(list(dict.fromkeys(known)))}"

    def _names(self, sort: type[Sort]) -> list[str]:
        return list(self._machine.sorts[sort].names)

    # ---- expressions

    def read(self, node: ast.expr, scope: _Scope) -> _Read:
        """The meaning of ``node``."""
        match node:
            case ast.Constant(value=bool() | int() as value):
                return Const(value)
            case ast.Constant(value=str() as word):
                return _Word(word)
            case ast.Name(id=name):
                return self._name(name, scope)
            case ast.Attribute(value=ast.Name(id=owner), attr=member) if owner in self._enums:
                return self.settled(_Word(member), self._enums[owner])
            case ast.Attribute() if ast.unparse(node) in self._variables:
                return self._name(ast.unparse(node), scope)
            case ast.Subscript(value=ast.Name() | ast.Attribute() as value, slice=index):
                return self._cell(ast.unparse(value), listed(index), scope)
            case ast.BinOp(left=left, op=op, right=right):
                return self._binary(op, left, right, scope)
            case ast.BoolOp(op=op, values=values):
                return self._joined(_LOGIC[type(op)], [self.value(operand, scope) for operand in values])
            case ast.UnaryOp(op=ast.Not() | ast.Invert(), operand=operand):
                return logic("~", self.value(operand, scope))
            case ast.UnaryOp(op=ast.USub(), operand=operand):
                return arithmetic("-", 0, self.value(operand, scope))
            case ast.Compare(left=left, ops=ops, comparators=others):
                return self._compare(left, ops, others, scope)
            case ast.IfExp(test=test, body=body, orelse=orelse):
                then, otherwise = self._pair(body, orelse, scope)
                return ite(boolean(self.value(test, scope), "if"), then, otherwise)
            case ast.Call(func=ast.Name(id=name), args=args, keywords=[]):
                return self._call(name, args, scope)
        raise QueryError(f"{ast.unparse(node)} has no meaning here")

    def value(self, node: ast.expr, scope: _Scope, type_: Type | None = None) -> Expr:
        """The meaning of ``node``, optionally with an expected type."""
        return self.settled(self.read(node, scope), type_)

    def _pair(self, left: ast.expr, right: ast.expr, scope: _Scope) -> tuple[Expr, Expr]:
        """Two operands, each resolved by the other's type."""
        first_read, second_read = self.read(left, scope), self.read(right, scope)
        if isinstance(first_read, Expr):
            return first_read, self.settled(second_read, first_read.type)
        second = self.settled(second_read, None)
        return self.settled(first_read, second.type), second

    def _name(self, name: str, scope: _Scope) -> _Read:
        """Read a bare name: a bound symbol, a truth value, a scalar, a helper or property, or else a word."""
        if name in scope:
            return scope[name]
        if name in ("true", "false"):
            return Const(name == "true")
        self._holders.check_use(name)
        self._check_no_pointer(name, [])
        variable = self._variables.get(name)
        if isinstance(variable, Scalar):
            return Read(variable, ())
        if variable is not None:
            raise QueryError(f"{name} is indexed by {_sorts(variable.sorts)}; write {name}[...]")
        own = None if self._meanings(name) else self._of_spec(name, [], scope)
        return _Word(name) if own is None else own

    def _cell(self, name: str, given: list[ast.expr], scope: _Scope) -> Expr:
        """Read ``name[given]``: a cell of a variable, or an entry of a constant."""
        self._holders.check_no_channel(name)
        self._check_no_pointer(name, given)
        variable = self._variables.get(name)
        if variable is None or isinstance(variable, Scalar):
            known = ", ".join(other for other, array in self._variables.items() if not isinstance(array, Scalar))
            raise QueryError(f"{name} is not indexed; what is indexed is {known or 'nothing'}")
        if len(given) != len(variable.sorts):
            raise QueryError(f"{name} is indexed by {_sorts(variable.sorts)}, found {len(given)} indices")
        indices = tuple(self._index(index, sort, scope) for index, sort in zip(given, variable.sorts, strict=True))
        return variable._entry(indices) if isinstance(variable, Table) else Read(variable, indices)

    def _index(self, node: ast.expr, sort: type[Sort], scope: _Scope) -> Symbol:
        index = self.value(node, scope, SortType(sort))
        if index.type != SortType(sort) or not isinstance(index, Symbol):
            raise QueryError(f"an index is an element of {sort.__name__}, found {ast.unparse(node)}")
        return index

    def _binary(self, op: ast.operator, left: ast.expr, right: ast.expr, scope: _Scope) -> Expr:
        first, second = self.value(left, scope), self.value(right, scope)
        kind = type(op)
        if kind in _ARITHMETIC:
            return arithmetic(_ARITHMETIC[kind], first, second)
        if kind in _DIVISION:
            # `divide` refuses anything but a number, and quotes it.
            divisor = second.raw if isinstance(second, Const) and second.type == INT else ast.unparse(right)
            return divide(_DIVISION[kind], first, divisor)
        if kind in _LOGIC:
            return logic(_LOGIC[kind], first, second)
        raise QueryError(f"{ast.unparse(ast.BinOp(left, op, right))} has no meaning here")

    def _compare(self, left: ast.expr, ops: list[ast.cmpop], others: list[ast.expr], scope: _Scope) -> Expr:
        """Read a chain such as ``0 < a <= b`` as the conjunction of its comparisons."""
        parts = []
        for op, right in zip(ops, others, strict=True):
            parts.append(self._comparison(left, op, right, scope))
            left = right
        return self._joined("&", parts)

    def _comparison(self, left: ast.expr, op: ast.cmpop, right: ast.expr, scope: _Scope) -> Expr:
        emptiness = self._emptiness(left, op, right, scope)
        if emptiness is not None:
            return emptiness
        if isinstance(op, (ast.Eq, ast.NotEq)):
            points_to = self._points_to(left, right, scope)
            if points_to is None:
                return compare(_COMPARISON[type(op)], *self._pair(left, right, scope))
            return points_to if isinstance(op, ast.Eq) else logic("~", points_to)
        if isinstance(op, (ast.In, ast.NotIn)):
            is_member = self._member(left, right, scope)
            return is_member if isinstance(op, ast.In) else logic("~", is_member)
        if type(op) in _COMPARISON:
            return self._ordered(_COMPARISON[type(op)], *self._pair(left, right, scope))
        raise QueryError("'is' has no meaning here; use ==")

    def _pointer(self, node: ast.expr, scope: _Scope) -> ElementValue[Sort] | None:
        """``holder`` or ``node[p]``, if it is a variable that holds an element."""
        name, given = subscripted(node)
        variable = self._pointers.get(name)
        if variable is None or name in scope or len(given) != len(variable.sorts) - 1:
            return None
        over = [self._index(index, sort, scope) for index, sort in zip(given, variable.sorts, strict=False)]
        return ElementValue(ast.unparse(node), variable, tuple(over))

    def _points_to(self, left: ast.expr, right: ast.expr, scope: _Scope) -> Expr | None:
        """``left == right``, if one of them is a variable that holds an element."""
        for one, other in ((left, right), (right, left)):
            pointer = self._pointer(one, scope)
            if pointer is not None:
                if ast.unparse(other) in ("none", "None"):
                    return pointer.is_none()
                second = self._pointer(other, scope)
                return pointer == (self._index(other, pointer._sort, scope) if second is None else second)
        return None

    def _check_no_pointer(self, name: str, given: list[ast.expr]) -> None:
        """Raise QueryError if a pointer is used as a value. It can only be compared."""
        variable = self._pointers.get(name)
        if variable is not None and len(given) != len(variable.sorts):
            *over, sort = (indexed_by.__name__ for indexed_by in variable.sorts)
            shown = f"{name}[{', '.join(over).lower()}]" if over else name
            raise QueryError(
                f"{shown} holds an element of {sort} or none; compare it with == or !=, as in "
                f"any({shown} == e and ... for e in {sort})"
            )

    def _emptiness(self, left: ast.expr, op: ast.cmpop, right: ast.expr, scope: _Scope) -> Expr | None:
        """``inbox == []``: a set or channel compared with an empty literal."""
        if is_empty(left) and isinstance(op, (ast.Eq, ast.NotEq)):
            left, right = right, left
        name, given = subscripted(left)
        if not is_empty(right):
            if isinstance(op, (ast.Eq, ast.NotEq)):
                self._holders.check_comparison(name, given, right)
            return None
        if not isinstance(op, (ast.Eq, ast.NotEq)):
            raise QueryError(f"{ast.unparse(right)} is compared by == and !=")
        return compare(_COMPARISON[type(op)], self._size(name, given, scope), 0)

    def _size(self, name: str, given: list[ast.expr], scope: _Scope) -> Expr:
        """The size of the set or channel ``name``, at the indices ``given``."""
        held = self._holders.at(name, given)
        return held.size(tuple(self._index(index, sort, scope) for index, sort in zip(given, held.over, strict=True)))

    def _member(self, left: ast.expr, right: ast.expr, scope: _Scope) -> Expr:
        """``left in right``: in a list, or in a set, which is a boolean variable with a place for each element."""
        if isinstance(right, (ast.Tuple, ast.List, ast.Set)) and right.elts:
            return self._joined("|", [compare("==", *self._pair(left, option, scope)) for option in right.elts])
        array, given = (right.value, listed(right.slice)) if isinstance(right, ast.Subscript) else (right, [])
        self._holders.check_no_channel(ast.unparse(array))
        variable = self._variables.get(ast.unparse(array))
        if isinstance(variable, VariableBase) and variable.sorts and variable.domain is bool:
            is_queue = any(view.is_queue and view.variables[0].name == variable.name for view in self._machine.views)
            # A queue is stored as a relation between elements, in which each member is related to itself.
            member = listed(left) * 2 if is_queue else listed(left)
            return self._cell(ast.unparse(array), [*given, *member], scope)
        raise QueryError(f"after 'in' stands (A, B, ...) or a set, found {ast.unparse(right)}")

    def _ordered(self, op: str, left: Expr, right: Expr) -> Expr:
        for operand in (left, right):
            if op not in ("==", "!=") and isinstance(operand.type, SortType):
                if not self._machine.sorts[operand.type.sort].ordered:
                    raise QueryError(f"'{op}' compares elements of ordered sorts, {operand.type.sort.__name__} is not")
        return compare(op, left, right)

    def _joined(self, op: str, parts: list[Expr]) -> Expr:
        """``parts`` under one operator."""
        found = boolean(parts[0], f"'{op}'")
        for part in parts[1:]:
            found = logic(op, found, part)
        return found

    # ---- functions

    def _of_spec(self, name: str, args: list[ast.expr], scope: _Scope) -> Expr | None:
        """The value of a helper or a property of the spec, or None if it has none of this name."""
        if not args and name not in self._helpers:
            condition = find_property(self._machine, name)
            if condition is not None:
                return condition
        helper = self._helpers.get(name) or find_helper(self._machine, name)
        if helper is None:
            return None
        arguments = [self.value(argument, scope) for argument in args]
        with amending(self._machine):
            return call_helper(name, helper, arguments)

    def _call(self, written: str, args: list[ast.expr], scope: _Scope) -> Expr:
        name = written.removesuffix("_")
        if name == "implies" and len(args) == 2:
            return logic("=>", self.value(args[0], scope), self.value(args[1], scope))
        if name == "ite" and len(args) == 3:
            return ite(boolean(self.value(args[0], scope), "ite"), *self._pair(args[1], args[2], scope))
        if name == "len" and len(args) == 1:
            return self._size(*subscripted(args[0]), scope)
        if name in _FOLDS and len(args) == 1 and isinstance(args[0], (ast.GeneratorExp, ast.ListComp)):
            return self._fold(name, args[0], scope)
        own = self._of_spec(written, args, scope)
        if own is not None:
            return own
        if name in ("min", "max") and len(args) > 1:
            return (min_ if name == "min" else max_)(*(self.value(argument, scope) for argument in args))
        takes = ", ".join(f"{fold}(... for a in SORT)" for fold in _FOLDS)
        raise QueryError(
            f"{name}(...) has no meaning here; there are {takes}, implies(p, q), ite(c, x, y), len(x), "
            "and the spec's helpers"
        )

    def _fold(self, name: str, generator: ast.GeneratorExp | ast.ListComp, scope: _Scope) -> Expr:
        """Read ``name(... for a in SORT if ...)`` as a quantifier."""
        inner = dict(scope)
        symbols: list[Symbol] = []
        filters: list[Expr] = []
        for clause in generator.generators:
            sort = self._sorts.get(clause.iter.id) if isinstance(clause.iter, ast.Name) else None
            if sort is None or not isinstance(clause.target, ast.Name) or clause.is_async:
                known = ", ".join(self._sorts) or "none"
                raise QueryError(f"'for a in SORT' ranges over a sort; {self._machine.name} has {known}")
            symbols.append(sort(clause.target.id))
            inner[clause.target.id] = symbols[-1]
            filters += [boolean(self.value(test, inner), "a filter") for test in clause.ifs]
        body = self.value(generator.elt, inner)
        for condition in reversed(filters):
            body = _filtered(name, condition, body)
        wanted: Callable[[object, str], Expr] = boolean if name in ("all", "any", "count") else integer
        return Quantified(name, tuple(symbols), wanted(body, name))


def _filtered(name: str, condition: Expr, body: Expr) -> Expr:
    """Return a body that the quantifier ``name`` ignores where ``condition`` is false."""
    match name:
        case "all":
            return logic("=>", condition, body)
        case "any" | "count":
            return logic("&", condition, body)
        case "sum":
            return Ite(condition, integer(body, name), lift(0))
    raise QueryError(f"{name} takes no filter; it would have no value where nothing passes")


def _sorts(sorts: tuple[type[Sort], ...]) -> str:
    return f"[{', '.join(sort.__name__ for sort in sorts)}]"


def _few(names: list[str]) -> str:
    return ", ".join(names[:_MAX_LISTED]) + (
        f" and {len(names) - _MAX_LISTED} more" if len(names) > _MAX_LISTED else ""
    )
