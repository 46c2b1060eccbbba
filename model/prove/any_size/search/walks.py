"""Random runs of the translated machine, each with its own parameters, constants and maps.

The explorer's samples come from a few instances, in which much is true by accident. A lemma must hold for every value
that the proof leaves open, so these runs draw all of them at random. Hundreds of runs take their steps together, along
the last axis of each array.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any, Final

import numpy as np
from numpy.typing import NDArray

from model.export.columns import FOLDS, OPERATORS
from model.language import Const, Expr, Ite, Lookup, Op, Quantified, Read, Sort, Symbol
from model.language.data.mappings import MappingTable
from model.language.terms.indexing import bound_symbol
from model.language.terms.listed import listed
from model.language.terms.variables import Parameter, Table
from model.parameters.family.sizes import uniform_start
from model.parameters.smt.signature import Signature
from model.parameters.smt.terms import TRUE, all_of, key_of
from model.prove.any_size.logic.effects import SymbolicStep
from model.prove.any_size.logic.termwise import size_facts
from model.prove.any_size.search.budget import CHECKS_PER_RANDOM_STEP, charge_evaluation
from model.prove.any_size.search.evaluation import distinct
from model.prove.any_size.search.samples import BoundSymbols, Samples
from model.prove.any_size.search.weights import large_numbers

Array = NDArray[Any]

# With fewer runs, Python's overhead is most of a step. The steps are enough to place and release several gangs.
_RUNS: Final = 250
_STEPS: Final = 60
# Runs are up to this many times longer if they must count up to a large fixed number.
_MAX_STRIDE: Final = 5
# The states to keep of each size. Every guess is evaluated in all of them.
_KEPT: Final = 5_000
# The arguments that a run tries for each action, and the starts that it tries for the spec's constraints.
_TRIES: Final = 8
# One sort at a time has this size, so that no bound of two or three on a count survives.
_LARGE: Final = 5
# Runs must reach a quota, so its real amount is scaled down to this.
_MAX_VALUE: Final = 9


@dataclass(frozen=True, slots=True)
class States:
    """``count`` states of the same ``sizes``. ``cells`` has an array for each variable and constant."""

    sizes: Mapping[Any, int]
    count: int
    cells: dict[str, Array]

    def value(self, expr: Expr, env: Mapping[int, Array]) -> Array:
        """The raw values of ``expr``, which broadcast against the arrays in ``env``."""
        values = self._computed(expr, env)
        charge_evaluation(1, values.size)
        return values

    def _computed(self, expr: Expr, env: Mapping[int, Array]) -> Array:
        if isinstance(expr, Op):
            return _apply(expr.op, [self.value(operand, env) for operand in expr.args])
        if isinstance(expr, Read | Lookup):
            cells = self.cells[expr.variable.name if isinstance(expr, Read) else expr.table.name]
            indices = [self.value(index, env) for index in expr.indices]
            if all(index.shape[-1] == 1 < index.ndim for index in indices):  # the same cells in all states: much faster
                return np.asarray(cells[tuple(index[..., 0] for index in indices)])
            return np.asarray(cells[(*indices, np.arange(self.count))])
        if isinstance(expr, Symbol):
            return env[expr.uid]
        if isinstance(expr, Const):
            return np.asarray(expr.raw)
        if isinstance(expr, Ite):
            return np.where(*(self.value(part, env) for part in (expr.condition, expr.then, expr.otherwise)))
        assert isinstance(expr, Quantified)
        terms = self.table(expr.symbols, expr.body, env)
        return np.asarray(FOLDS[expr.kind].reduce(terms, axis=tuple(range(len(expr.symbols)))))

    def table(self, symbols: Sequence[Symbol], expr: Expr, env: Mapping[int, Array]) -> Array:
        """The values of ``expr``, with a new leading axis for each of ``symbols``."""
        depth = max((array.ndim for array in env.values()), default=1)
        shape = (*(self.sizes[symbol.domain] for symbol in symbols), *[1] * depth)
        axes = dict(zip((symbol.uid for symbol in symbols), np.indices(shape, sparse=True), strict=False))
        return np.asarray(self.value(expr, {**env, **axes}) + np.zeros(shape, np.int64))

    def only(self, rows: Array) -> States:
        """The states with these numbers."""
        return States(self.sizes, len(rows), {name: cells.take(rows, -1) for name, cells in self.cells.items()})


class WalkRows:
    """The ``states``, each with distinct random elements for ``scope``."""

    def __init__(self, states: Sequence[States], scope: BoundSymbols) -> None:
        random = np.random.default_rng(0)
        self.scope: Final = scope
        self._parts: Final[list[tuple[States, dict[int, Array]]]] = []
        self._columns: Final[dict[str, Array]] = {}
        for some in states:
            orders = {sort: iter(random.random((size, some.count)).argsort(0)) for sort, size in some.sizes.items()}
            if all(sum(type(other) is type(s) for other in scope) <= some.sizes[type(s)] for s in scope):
                self._parts.append((some, {symbol.uid: next(orders[type(symbol)]) for symbol in scope}))
        self._count: Final = sum(some.count for some, _ in self._parts)

    def fewer(self, count: int) -> WalkRows:
        """About ``count`` of the states."""
        return WalkRows([some.only(np.arange(count // len(self._parts))) for some, _ in self._parts], self.scope)

    def of(self, exprs: Sequence[Expr]) -> Array:
        """The values of ``exprs``, with shape (expressions, rows)."""
        table = np.zeros((len(exprs), self._count), np.int64)
        for number, expr in enumerate(exprs if self._parts else ()):
            table[number] = self._column(expr)
        return table

    def _column(self, expr: Expr) -> Array:
        if isinstance(expr, Op):
            return _apply(expr.op, [self._column(operand) for operand in expr.args])
        if (key := key_of(expr)) not in self._columns:
            parts = [np.broadcast_to(some.value(expr, env), some.count) for some, env in self._parts]
            self._columns[key] = np.concatenate(parts).astype(np.int32)
        return self._columns[key]


def _apply(op: str, operands: Sequence[Array]) -> Array:
    return np.asarray(operands[0] == 0 if op == "~" else OPERATORS[op](*operands))


def walk_randomly(signature: Signature, steps: Sequence[SymbolicStep], samples: Samples) -> list[States]:
    """States that ``steps`` reach; the first is the start. ``samples`` show how large the open values usually are."""
    sorts = signature.machine.sorts
    sizes = [dict.fromkeys(sorts, 2), dict.fromkeys(sorts, 3), *({**dict.fromkeys(sorts, 2), s: _LARGE} for s in sorts)]
    walker = Walker(signature, steps, samples)
    return [walker.walk(start) for start in map(walker.start, sizes) if start.count]


class Walker:
    """Takes the ``steps`` after the first, which is the start, in many runs at once."""

    def __init__(self, signature: Signature, steps: Sequence[SymbolicStep], samples: Samples) -> None:
        self._signature: Final = signature
        self._start: Final = steps[0]
        self._steps: Final = steps[1:]
        self._tables: Final = [table for machine, _ in samples for table in machine.tables]
        self._random: Final = np.random.default_rng(0)
        self._cells: Final = {v.name: Read(v, tuple(map(bound_symbol, v.sorts))) for v in signature.machine.variables}

    def start(self, sizes: Mapping[type[Sort], int]) -> States:
        machine, known = self._signature.machine, self._signature.known
        states = States(sizes, _RUNS * _TRIES, {})
        for table in (*known.parameters.values(), *machine.tables):
            states.cells[table.name] = self._entries(table, states)
        for variable in machine.variables:
            choices = [Const(value).raw for value in uniform_start(machine, variable).values]
            states.cells[variable.name] = self._random.choice(choices, _shape(variable.sorts, states))
        constraints = [body for symbols, body in self._start.known if not symbols]
        constraints += size_facts(known)
        with np.errstate(divide="ignore"):  # where a divisor is 0, another part of the condition decides
            is_valid = states.value(all_of([TRUE if known.accepted is None else known.accepted, *constraints]), {})
        self.take(self._start, states, np.arange(states.count), {})
        return states.only(np.flatnonzero(np.broadcast_to(is_valid, states.count))[:_RUNS])

    def _entries(self, table: Table[Any], states: States) -> Array:
        known = self._signature.known
        shape = _shape(table.sorts, states)
        if isinstance(table, MappingTable):
            images = self._random.integers(shape[1], size=(shape[0], 1, states.count))
            return np.asarray(images == np.arange(shape[1])[:, None], np.int64)
        if entries := known.entries.get(table.name):
            return np.choose(self._random.integers(len(entries), size=shape), [states.value(e, {}) for e in entries])
        seen = [value for other in self._tables if other.name == table.name for value in other.values.values()] or [1]
        if not isinstance(table, Parameter):
            return self._random.choice(sorted(set(seen)), shape)
        least, most = known.bounds[table.label]
        for sort, name in known.sizes.items():
            if name == table.label:
                return np.full(shape, np.clip(states.sizes[sort], least, most))
        spread = min(max(max(seen) - least, 3), _MAX_VALUE)
        # The least value is often 0, at which little happens, so it gets a smaller share.
        above = np.ceil(self._random.uniform(-0.4, spread, shape)).astype(np.int64)
        return np.clip(least + above, least, most)

    def walk(self, states: States) -> States:
        # Each run favours some actions. With equal chances, those that undo progress would keep all runs shallow.
        favour = self._random.lognormal(sigma=1.5, size=(len(self._steps), states.count))
        visited = [states]
        stride = min(1 + max(large_numbers(self._signature.machine), default=0) // _MAX_VALUE, _MAX_STRIDE)
        for taken in range(_STEPS * stride):
            self._signature.deadline.charge(CHECKS_PER_RANDOM_STEP * len(self._steps))
            states = states.only(np.arange(states.count))
            offers = [self.offer(step, states) for step in self._steps]
            scores = np.stack([is_enabled for is_enabled, _ in offers]) * favour
            chosen = (scores / self._random.exponential(size=scores.shape)).argmax(0)
            for number, (is_enabled, arguments) in enumerate(offers):
                self.take(self._steps[number], states, np.flatnonzero(is_enabled & (chosen == number)), arguments)
            if taken % stride == 0:
                visited.append(states)
        cells = {name: np.concatenate([some.cells[name] for some in visited], axis=-1) for name in states.cells}
        every = replace(states, count=states.count * len(visited), cells=cells)
        rows = distinct(np.concatenate([array.reshape(-1, every.count) for array in cells.values()]))
        # A machine with few states has each of them repeated, so that `WalkRows` tries all their elements.
        return every.only(np.resize(rows, _KEPT))

    def offer(self, step: SymbolicStep, states: States) -> tuple[Array, dict[int, Array]]:
        """Whether each run has found arguments that enable ``step``, and those arguments."""
        shape = (_TRIES, states.count)
        tried = {}
        for symbol in step.symbols:
            if step.action and (options := listed(symbol, step.action)):
                tried[symbol.uid] = self._random.choice(options, shape)
                continue
            is_element = isinstance(symbol, Sort)
            values = range(states.sizes[symbol.domain]) if is_element else self._signature.machine.values(symbol.domain)
            tried[symbol.uid] = self._random.integers(values.start, values.stop, shape)
        is_enabled = np.ones(shape, bool)
        for guard in step.guards:
            is_enabled &= states.value(guard, tried) != 0
        first = (is_enabled.argmax(0), np.arange(states.count))
        return is_enabled[first], {uid: array[first] for uid, array in tried.items()}

    def take(self, step: SymbolicStep, states: States, rows: Array, arguments: Mapping[int, Array]) -> None:
        before = states.only(rows)
        env = {uid: array[rows] for uid, array in arguments.items()}
        if len(rows):
            for name in step.written:
                cell = self._cells[name]
                symbols = [index for index in cell.indices if isinstance(index, Symbol)]
                states.cells[name][..., rows] = before.table(symbols, step.after(cell), env)


def _shape(sorts: Sequence[type[Sort]], states: States) -> tuple[int, ...]:
    return (*(states.sizes[sort] for sort in sorts), states.count)
