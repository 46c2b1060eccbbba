"""The meaning of an expression: a function of a state, composed once from the functions of its parts.

Evaluation goes from left to right and stops once the result is known.
"""

import itertools
import operator
from collections.abc import Callable, Mapping, Sequence
from typing import Final

from model.language import After, Const, Expr, Ite, Lookup, Machine, Op, Quantified, Read, Symbol
from model.language.machine.passes import CellNumbers
from model.language.terms.definitions import Definition
from model.language.terms.expressions import Let
from model.language.terms.listed import bound_values

type State = tuple[int, ...]
type Environment = dict[int, int]
"""The raw values of parameters and bound variables, by the symbol's uid."""
type Meaning = Callable[[State, Environment, State | None], int]
"""The raw value in a state, with the values of symbols, and with the state after the step, which `After` reads."""


class Meanings:
    """The meanings of the expressions of one machine.

    ``state_of`` returns the state in which a definition is read, or None if the writes before it clash.
    """

    def __init__(self, machine: Machine, state_of: Callable[[Definition, State, Environment], State | None]) -> None:
        self._machine, self._state_of = machine, state_of
        self.numbers = CellNumbers(machine)
        self._definitions: dict[Definition, Callable[[State, tuple[int, ...]], int]] = {}
        self._cells: dict[str, dict[tuple[int, ...], int]] = {}
        for (name, position), number in self.numbers.of_state.items():
            self._cells.setdefault(name, {})[position] = number
        # By identity. Holding the expression keeps its identity unique.
        self._known: dict[int, tuple[Expr, Meaning]] = {}
        self._bindings: dict[tuple[Symbol, ...], list[Environment]] = {}

    def of(self, expr: Expr) -> Meaning:
        """What ``expr`` means."""
        found = self._known.get(id(expr))
        if found is None:
            found = self._known[id(expr)] = (expr, self._of(expr))
        return found[1]

    def _of(self, expr: Expr) -> Meaning:
        match expr:
            case Const(raw=raw):
                return lambda state, env, after: raw
            case Symbol(uid=uid):
                return lambda state, env, after: env[uid]
            case Read(variable=variable) if variable.is_local:
                return self._local(expr)
            case Let(definition=definition, arguments=arguments):
                value, position = self._definition(definition), self._position(arguments)
                return lambda state, env, after: value(state, position(state, env, after))
            case Read(variable=variable, indices=indices):
                cells = self._cells[variable.name]
                if not indices:
                    cell = cells[()]
                    return lambda state, env, after: state[cell]
                if len(indices) == 1 and isinstance(indices[0], Symbol):
                    row, uid = list(cells.values()), indices[0].uid
                    return lambda state, env, after: state[row[env[uid]]]
                position = self._position(indices)
                return lambda state, env, after: state[cells[position(state, env, after)]]
            case Lookup(table=table, indices=indices):
                values, position = table.values, self._position(indices)
                return lambda state, env, after: values[position(state, env, after)]
            case After(body=body):
                return _after(self.of(body))
            case Ite(condition=c, then=t, otherwise=e):
                holds, then, otherwise = self.of(c), self.of(t), self.of(e)
                return lambda state, env, after: (then if holds(state, env, after) else otherwise)(state, env, after)
            case Op(op="~", args=(x,)):
                only = self.of(x)
                return lambda state, env, after: 1 - only(state, env, after)
            case Op(op=op, args=(x, y)):
                return _binary(op, self.of(x), self.of(y))
            case Quantified(kind=kind, symbols=symbols, body=body):
                return _quantified(kind, self.of(body), _combinations(symbols, bound_values(self._machine, expr)))
        raise TypeError(f"not an expression: {expr!r}")

    def _local(self, read: Read) -> Meaning:
        """During a step, the state also has the local cells that were written."""
        position = self._position(read.indices)

        def meaning(state: State, env: Environment, after: State | None) -> int:
            cell = self.numbers.of(read.variable, position(state, env, after))
            return state[cell] if cell < len(state) else 0

        return meaning

    def _definition(self, definition: Definition) -> Callable[[State, tuple[int, ...]], int]:
        """Return a function of a state and the arguments, which remembers its results for the latest state."""
        if definition in self._definitions:
            return self._definitions[definition]
        body, uids = self.of(definition.body), [each.uid for each in definition.parameters]
        latest: tuple[State | None, dict[tuple[int, ...], int]] = None, {}

        def value(state: State, arguments: tuple[int, ...]) -> int:
            nonlocal latest
            known_in, known = latest
            if known_in is not state:
                known = {}
                latest = state, known
            if arguments not in known:
                env = dict(zip(uids, arguments, strict=True))
                now = self._state_of(definition, state, env) if definition.updates else state
                known[arguments] = 1 if now is None else body(now, env, None)
            return known[arguments]

        self._definitions[definition] = value
        return value

    def _position(self, indices: tuple[Expr, ...]) -> Callable[[State, Environment, State | None], tuple[int, ...]]:
        """The raw values of ``indices``, together."""
        uids = [each.uid for each in indices if isinstance(each, Symbol)]
        if len(uids) == len(indices) > 1:
            select = operator.itemgetter(*uids)
            return lambda state, env, after: select(env)
        if not indices:
            return lambda state, env, after: ()
        if len(uids) == len(indices):
            return lambda state, env, after: (env[uids[0]],)
        parts = [self.of(each) for each in indices]
        return lambda state, env, after: tuple([part(state, env, after) for part in parts])

    def bindings(self, symbols: tuple[Symbol, ...]) -> list[Environment]:
        """Every combination of values of ``symbols``, by uid."""
        found = self._bindings.get(symbols)
        if found is None:
            found = self._bindings[symbols] = _combinations(symbols, [self._machine.values(s.domain) for s in symbols])
        return found


def _combinations(symbols: tuple[Symbol, ...], ranges: Sequence[Sequence[int]]) -> list[Environment]:
    return [{s.uid: v for s, v in zip(symbols, values, strict=True)} for values in itertools.product(*ranges)]


def _after(body: Meaning) -> Meaning:
    def meaning(state: State, env: Environment, after: State | None) -> int:
        assert after is not None, "after() outside a step property"
        return body(after, env, after)

    return meaning


def _binary(op: str, left: Meaning, right: Meaning) -> Meaning:
    if op == "&":
        return lambda state, env, after: left(state, env, after) and right(state, env, after)
    if op == "|":
        return lambda state, env, after: left(state, env, after) or right(state, env, after)
    if op == "=>":
        return lambda state, env, after: right(state, env, after) if left(state, env, after) else 1
    if op in _COMPARISONS:
        holds = _COMPARISONS[op]
        return lambda state, env, after: 1 if holds(left(state, env, after), right(state, env, after)) else 0
    apply = _ARITHMETIC[op]
    return lambda state, env, after: apply(left(state, env, after), right(state, env, after))


def _quantified(kind: str, body: Meaning, bindings: list[Environment]) -> Meaning:
    if kind in _FOLDS:
        fold = _FOLDS[kind]
        return lambda state, env, after: fold([body(state, env | inner, after) for inner in bindings])
    decisive = {"all": 0, "any": 1}[kind]

    def meaning(state: State, env: Environment, after: State | None) -> int:
        for inner in bindings:
            if body(state, env | inner, after) == decisive:
                return decisive
        return 1 - decisive

    return meaning


_ARITHMETIC: Final[Mapping[str, Callable[[int, int], int]]] = {
    "+": operator.add,
    "-": operator.sub,
    "*": operator.mul,
    "//": operator.floordiv,
    "%": operator.mod,
}
_COMPARISONS: Final[Mapping[str, Callable[[int, int], bool]]] = {
    "==": operator.eq,
    "!=": operator.ne,
    "<": operator.lt,
    "<=": operator.le,
    ">": operator.gt,
    ">=": operator.ge,
}
_FOLDS: Final[Mapping[str, Callable[[list[int]], int]]] = {"sum": sum, "count": sum, "min": min, "max": max}
