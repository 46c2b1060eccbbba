"""The machine of a family as `formulas`. Each variable is a function, and its integers are unbounded.

A state is a way to read a cell. The state after a step reads it as a term about the state before.
"""

import functools
import itertools
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import Any, Final

from model.language import Action, After, Const, Expr, Ite, Lookup, Op, Quantified, Read, Sort, Symbol, Update
from model.language.data.mappings import MappingTable
from model.language.terms.variables import Parameter, Table, VariableBase
from model.language.terms.walking import walk
from model.parameters.family.sizes import Family
from model.prove.any_size.certificate import formulas as f
from model.prove.any_size.certificate.formulas import Function, Inexpressible, Term, Variable
from model.prove.certificate.syntax import symbol as smt_symbol

type Env = Mapping[int, Term]
"""The term of each symbol, by uid."""
type State = Callable[[VariableBase, Sequence[Term]], Term]

# A quantifier over numbers, members or truth values is written out. The prover stops at 64 values for each symbol.
_MAX_CASES: Final = 64**2
_BINDERS: Final = {"all": "forall", "any": "exists", "count": "sum", "sum": "sum", "min": "min", "max": "max"}
_JOINED: Final[Mapping[str, Callable[..., Term]]] = {"forall": f.and_, "exists": f.or_, "sum": f.plus}
_OPERATORS: Final[Mapping[str, Callable[..., Term]]] = {
    "~": f.not_,
    "&": f.and_,
    "|": f.or_,
    "=>": f.implies,
    "+": f.plus,
    "-": f.minus,
    "*": f.times,
    # The language divides only by positive numbers, where SMT-LIB rounds as Python does.
    "//": lambda left, right: Term("div", f.INT, (left, right)),
    "%": lambda left, right: Term("mod", f.INT, (left, right)),
    "==": f.equal,
    "!=": lambda left, right: f.not_(f.equal(left, right)),
    "<=": f.at_most,
    ">=": lambda left, right: f.at_most(right, left),
    "<": lambda left, right: f.compare("<", left, right),
    ">": lambda left, right: f.compare("<", right, left),
}


def sort_of(domain: object) -> str:
    """The SMT sort of a domain. The members of an enum are numbered."""
    if isinstance(domain, type) and issubclass(domain, Sort):
        return smt_symbol(f"sort.{domain.__name__}")
    return f.BOOL if domain is bool else f.INT


def bind(symbols: Iterable[Symbol]) -> dict[int, Variable]:
    """A new variable for each symbol."""
    return {symbol.uid: Variable(sort_of(symbol.domain)) for symbol in symbols}


def any_cell(part: VariableBase | Table[Any]) -> tuple[Variable, ...]:
    """A new variable for each index."""
    return f.variables(map(sort_of, part.sorts))


def _function(name: str, sorts: Iterable[type[Sort]], domain: object = int) -> Function:
    return Function(smt_symbol(name), tuple(map(sort_of, sorts)), sort_of(domain))


def _literal(raw: int, is_bool: bool) -> Term:
    return (f.FALSE, f.TRUE)[raw] if is_bool else f.number(raw)


class CertificateTerms:
    """The functions of a family, and its expressions as terms. ``tick`` may raise to cancel."""

    def __init__(self, family: Family, tick: Callable[[], None]) -> None:
        self.family: Final = family
        self.machine: Final = family.machine
        self.facts: Final[dict[Function, Term]] = {}
        """What holds of a function in every state of every machine of the family."""
        self.members: Final[dict[Function, range]] = {}
        """The values of each variable over an enum."""
        self.mappings: Final[dict[str, Function]] = {}
        self._tick: Final = tick
        self._variables: Final = {v.name: self._declare_variable(v) for v in self.machine.variables}
        self._places: Final = {sort_of(sort): self._declare_order(sort) for sort in self.machine.sorts}
        self._tables: Final[dict[str, Callable[..., Term]]] = {}
        for table in (*family.known.parameters.values(), *self.machine.tables):
            self._tables[table.name] = self._declare_table(table)
        self.accepted: Final = f.TRUE if family.known.accepted is None else self.term(family.known.accepted, {})

    def _declare_variable(self, variable: VariableBase) -> Function:
        function = _function(f"state.{variable.name}", variable.sorts, variable.domain)
        if function.sort == f.INT and not isinstance(variable.domain, range):
            self.members[function] = members = self.machine.values(variable.domain)
            cell = function(*any_cell(variable))
            self.facts[function] = f.wherever(cell, _between(members[0], cell, members[-1]))
        return function

    def _declare_order(self, sort: type[Sort]) -> Function:
        """Elements compare by their places, and no two have the same."""
        place = _function(f"place.{sort.__name__}", [sort])
        one, other = f.variables(place.domain * 2)
        self.facts[place] = f.forall([one, other], f.implies(f.equal(place(one), place(other)), f.equal(one, other)))
        return place

    def _declare_table(self, table: Table[Any]) -> Callable[..., Term]:
        if isinstance(table, MappingTable):
            self.mappings[table.name] = image = _function(f"mapping.{table.name}", table.sorts[:1], table.sorts[1])
            return lambda source, target: f.ite(f.equal(image(source), target), f.ONE, f.ZERO)
        if isinstance(table, Parameter):
            parameter = _function(f"parameter.{table.label}", table.sorts)
            least, most = self.family.known.bounds[table.label]
            entry = parameter(*any_cell(table))
            self.facts[parameter] = f.wherever(entry, _between(least, entry, most))
            return parameter
        if table.name in self.family.open:
            values = [self.term(value, {}) for value in self.family.known.entries.get(table.name, ())]
        else:
            values = [f.number(int(value)) for value in sorted(set(table.values.values()))]
        if len(values) == 1:
            return lambda *_: values[0]
        constant = _function(f"constant.{table.name}", table.sorts)
        if values:
            entry = constant(*any_cell(table))
            self.facts[constant] = f.wherever(entry, f.or_(*(f.equal(entry, value) for value in values)))
        return constant

    def sizes(self) -> Iterator[Term]:
        """Yield the number of elements of each sort whose size the spec also computes with."""
        for sort, name in self.family.known.sizes.items():
            count = f.over("sum", [Variable(sort_of(sort))], f.ONE)
            yield f.equal(count, self._tables[self.family.known.parameters[name].name]())

    # ---- expressions

    def term(self, expr: Expr, env: Env, state: State | None = None, following: State | None = None) -> Term:
        """``expr`` in ``state``, by default the `current` one. ``after(...)`` reads the ``following`` state."""
        self._tick()

        def terms(*parts: Expr) -> list[Term]:
            return [self.term(part, env, state, following) for part in parts]

        match expr:
            case Const():
                return _literal(expr.raw, isinstance(expr.value, bool))
            case Symbol():
                return env[expr.uid]
            case Read():
                return (state or self.current)(expr.variable, terms(*expr.indices))
            case Lookup():
                return self._tables[expr.table.name](*terms(*expr.indices))
            case After() if following is not None:
                return self.term(expr.body, env, following)
            case Ite():
                return f.ite(*terms(expr.condition, expr.then, expr.otherwise))
            case Op(op="<" | "<=" | ">" | ">="):
                return _OPERATORS[expr.op](*map(self.place, terms(*expr.args)))
            case Op(op="*", args=factors) if not all(map(_varies, factors)):
                fixed, other = terms(*sorted(factors, key=_varies))
                has_sum = any(part.head == "sum" for part in f.subterms(other))
                return _distributed(fixed, other) if has_sum else f.times(fixed, other)
            case Op():
                return _OPERATORS[expr.op](*terms(*expr.args))
            case Quantified():
                body = Ite(expr.body, Const(1), Const(0)) if expr.kind == "count" else expr.body
                head = _BINDERS[expr.kind]
                return self.over(head, expr.symbols, lambda own: self.term(body, {**env, **own}, state, following))
        raise Inexpressible(f"{expr.at}: {expr!r} has no translation")

    def place(self, term: Term) -> Term:
        """The number by which ``term`` is ordered."""
        return self._places[term.sort](term) if term.is_element else term

    def over(self, head: str, symbols: Sequence[Symbol], body: Callable[[Env], Term]) -> Term:
        """Like `formulas.over`, for symbols of any domain."""
        elements = bind(symbol for symbol in symbols if isinstance(symbol, Sort))
        cases: list[Env] = [elements]
        for symbol in (symbol for symbol in symbols if symbol.uid not in elements):
            values = self.machine.values(symbol.domain)
            if head not in _JOINED or len(cases) * (values.stop - values.start) > _MAX_CASES:
                raise Inexpressible(f"the values of {symbol.name} cannot be written out")
            cases = [{**case, symbol.uid: _literal(raw, symbol.domain is bool)} for case in cases for raw in values]
        joined = body(cases[0]) if len(cases) == 1 else _JOINED[head](*map(body, cases))
        return f.over(head, elements.values(), joined)

    # ---- states and steps

    def current(self, variable: VariableBase, cell: Sequence[Term]) -> Term:
        """Read an arbitrary state."""
        return self._variables[variable.name](*cell)

    def initial(self, variable: VariableBase, cell: Sequence[Term]) -> Term:
        """Read an initial state. A cell with several initial values is read from the current one."""
        values = self._initial_values(variable, cell)
        return values[0] if len(values) == 1 else self.current(variable, cell)

    def initial_conditions(self) -> Iterator[Term]:
        """Yield what else holds of `initial`."""
        for variable in self.machine.variables:
            cell = any_cell(variable)
            options = [f.equal(self.initial(variable, cell), value) for value in self._initial_values(variable, cell)]
            yield f.forall(cell, f.or_(*options))
        for constraint in self.machine.initial_constraints:
            yield self.term(constraint.condition, {}, self.initial)

    def _initial_values(self, variable: VariableBase, cell: Sequence[Term]) -> list[Term]:
        if start := self.family.known.starts.get(variable.name):
            symbols = tuple(sort("index") for sort in variable.sorts)
            return [self.term(start(symbols), {symbol.uid: index for symbol, index in zip(symbols, cell, strict=True)})]
        raws = {Const(value).raw for _, one_of in self.machine.initial_choices(variable) for value in one_of.values}
        return [_literal(raw, variable.domain is bool) for raw in sorted(raws)]

    def guard(self, action: Action, arguments: Env) -> Term:
        """The ``arguments`` are in their domains, and enable ``action``."""
        if action.later_stages:
            raise Inexpressible(f"{action.at}: {action.name} uses in_order, then() or local()")
        numbers = {s.uid: self.machine.values(s.domain) for s in action.symbols if sort_of(s.domain) == f.INT}
        inside = [_between(values[0], arguments[uid], values[-1]) for uid, values in numbers.items()]
        return f.and_(*inside, self.term(action.guard, arguments))

    def after(self, action: Action, arguments: Env) -> State:
        """The state after a step that has no `conflicts`."""
        return functools.partial(self._read_after, action, arguments)

    def _read_after(self, action: Action, arguments: Env, variable: VariableBase, cell: Sequence[Term]) -> Term:
        value = self.current(variable, cell)
        for update in (update for update in action.updates if update.variable.name == variable.name):
            spare, hits, written = self._write(update, arguments, cell)
            if update.adds:
                value = f.plus(value, f.over("sum", spare, f.ite(hits, written, f.ZERO)))
            else:
                value = f.ite(hits, written, value)
        return value

    def _write(self, update: Update, arguments: Env, cell: Sequence[Term]) -> tuple[list[Variable], Term, Term]:
        """The loop variables that ``cell`` does not determine, whether ``update`` writes it, and the value."""
        env = dict(arguments)
        loops = {symbol.uid: symbol for symbol in update.binders}
        hits = []
        for index, element in zip(update.indices, cell, strict=True):
            if isinstance(index, Symbol) and index.uid in loops:
                env[loops.pop(index.uid).uid] = element
            else:
                hits.append(f.equal(element, self.term(index, env)))
        if loops and not update.adds:
            raise Inexpressible(f"{update.at}: a loop assigns the same cell of {update.variable.name} in each round")
        spare = bind(loops.values())
        env.update(spare)
        return list(spare.values()), f.and_(*hits, self.term(update.condition, env)), self.term(update.value, env)

    def conflicts(self, action: Action, arguments: Env) -> Term:
        """The step assigns a cell that it also writes elsewhere."""
        found = []
        for variable in self.machine.variables:
            cell = any_cell(variable)
            writes = []
            for update in (update for update in action.updates if update.variable.name == variable.name):
                spare, hits, _ = self._write(update, arguments, cell)
                writes.append((update.adds, f.over("exists", spare, hits)))
            for (adds, hits), (also_adds, also_hits) in itertools.combinations(writes, 2):
                if not (adds and also_adds):
                    found.append(f.over("exists", cell, f.and_(hits, also_hits)))
        return f.or_(*found)

    def is_unchanged(self, state: State) -> Term:
        """``state`` is the current one."""
        cells = [(variable, any_cell(variable)) for variable in self.machine.variables]
        return f.and_(*(f.forall(cell, f.equal(state(v, cell), self.current(v, cell))) for v, cell in cells))


def _varies(expr: Expr) -> bool:
    return any(isinstance(part, Read | Quantified) for part in walk(expr))


def _distributed(factor: Term, term: Term) -> Term:
    """``factor * term``. So ``size * count(c)`` becomes ``sum(size if c else 0)``, which has no product."""
    found = []
    for weight, part in f.summands(term):
        if part.head in ("sum", "ite"):
            product = f.with_args(part, [_distributed(factor, arg) if arg.sort == f.INT else arg for arg in part.args])
        else:
            product = f.times(factor, part)
        found.append((weight, product))
    return f.combination(found)


def _between(least: int, value: Term, most: int | None) -> Term:
    return f.and_(f.at_most(f.number(least), value), f.TRUE if most is None else f.at_most(value, f.number(most)))
