"""Random steps during which a liveness property waits, as evidence for deductions about a tail.

A set of steps is an array of `Bits` along its last axis. A set that depends on elements has a leading axis for each of
their symbols, so ``falls & holds`` means the same elements in both. A state counts as a step of no action.
"""

from collections.abc import Sequence
from typing import Final

import numpy as np

from model.language import Expr, Sort
from model.language.terms.fairness import Each
from model.parameters.smt.terms import all_of, freshened, key_of
from model.prove.any_size.logic.consequences import Consequences
from model.prove.any_size.logic.tails import Tail
from model.prove.any_size.search.samples import Samples
from model.prove.any_size.search.walks import Array, States, Walker

type Bits = Array

# With fewer, a rare step such as a preemption among three gangs is often missing. More would make each guess slower.
_WALKS: Final = 3
_STATES: Final = 16_000
_STEPS: Final = 24_000


def somewhere(steps: Bits) -> Bits:
    """The ``steps`` of any elements."""
    return np.asarray(np.bitwise_or.reduce(steps, tuple(range(steps.ndim - 1))))


def count_of(steps: Bits) -> int:
    """The number of ``steps``."""
    return int(np.count_nonzero(np.unpackbits(somewhere(steps))))


class WaitingSteps:
    """The steps in ``every`` begin and end with the facts of ``tail``. ``of_action`` has those of each action.

    An expression may mention the ``symbols``, and the named elements, for which each step has values of its own.
    """

    def __init__(self, logic: Consequences, tail: Tail, symbols: Sequence[Sort], samples: Samples) -> None:
        self._read: Final = logic.read
        # An order needs three elements to matter. One sort can afford a fourth.
        self._size: Final = 4 if len(tail.machine.sorts) == 1 else 3
        self._random: Final = np.random.default_rng(0)
        self._truths: Final[dict[str, tuple[Bits, Bits]]] = {}
        walker = Walker(logic.read.signature, [logic.start, *logic.steps.values()], samples)
        waits = logic.read.sums.normal(freshened(all_of(tail.facts)))
        states, named = self._waiting_states(walker, tail, waits)

        offers = [walker.offer(step, states) for step in logic.steps.values()]
        enabled = [self._some(np.flatnonzero(is_enabled), _STEPS // len(offers)) for is_enabled, _ in offers]
        sources = np.concatenate([*enabled, np.arange(states.count)])
        actions = np.repeat(np.arange(len(offers) + 1), [*map(len, enabled), states.count])
        self._before: Final = states.only(sources)
        self._after: Final = states.only(sources)
        self._arguments: Final[dict[str, dict[int, Array]]] = {}
        self.of_action: Final[dict[str, Bits]] = {}
        for number, (name, (_, arguments)) in enumerate(zip(logic.steps, offers, strict=True)):
            self._arguments[name] = {uid: values[sources] for uid, values in arguments.items()}
            walker.take(logic.steps[name], self._after, np.flatnonzero(actions == number), self._arguments[name])
            self.of_action[name] = self._bits(actions == number)

        self._axes: Final = {symbol.uid: axis for axis, symbol in enumerate(symbols)}
        grids = np.indices((*[self._size] * len(symbols), 1), sparse=True)
        self._env: Final = {uid: grids[axis] for uid, axis in self._axes.items()}
        self._env.update({uid: values[sources] for uid, values in named.items()})
        _, still_waits = self.truth(waits)
        self.every: Final = somewhere(still_waits)
        self.none: Final = np.zeros_like(self.every)

    def _waiting_states(self, walker: Walker, tail: Tail, waits: Expr) -> tuple[States, dict[int, Array]]:
        """States, each with values of the named elements for which it ``waits``."""
        sizes = dict.fromkeys(tail.machine.sorts, self._size)
        starts = [walker.start(sizes) for _ in range(_WALKS)]
        walks = [walker.walk(start) if start.count else start for start in starts]
        cells = {name: np.concatenate([walk.cells[name] for walk in walks], -1) for name in walks[0].cells}
        states = States(sizes, sum(walk.count for walk in walks), cells)
        is_waiting = states.table(tail.named, waits, {}) + np.zeros(states.count, int)
        *chosen, rows = self._some(np.argwhere(is_waiting), _STATES).T
        return states.only(rows), {symbol.uid: values for symbol, values in zip(tail.named, chosen, strict=True)}

    def _some(self, rows: Array, count: int) -> Array:
        return self._random.permutation(rows)[:count]

    def _bits(self, truth: Array) -> Bits:
        return np.packbits(truth & np.ones(self._before.count, bool), axis=-1)

    def _values(self, expr: Expr) -> tuple[Array, Array]:
        self._read.signature.deadline.check()
        normal = self._read.sums.normal(expr)
        return self._before.value(normal, self._env), self._after.value(normal, self._env)

    def truth(self, condition: Expr) -> tuple[Bits, Bits]:
        """The steps before which ``condition`` holds, and those after which it does."""
        if (key := key_of(condition)) not in self._truths:
            before, after = self._values(condition)
            self._truths[key] = self._bits(before != 0), self._bits(after != 0)
        return self._truths[key]

    def changes(self, number: Expr) -> tuple[Bits, Bits]:
        """The steps that raise ``number``, and those that lower it."""
        before, after = self._values(number)
        return self._bits(after > before), self._bits(after < before)

    def always(self, condition: Expr) -> bool:
        """Whether ``condition`` holds before and after `every` step."""
        before, after = self.truth(condition)
        return not (self.every & ~(before & after)).any()

    def taken(self, member: Each, symbols: Sequence[Sort]) -> Bits:
        """The steps of the action of ``member``, with ``symbols`` as the values of its parameters."""
        name = member.action.name
        found = self.of_action[name]
        for symbol, parameter in zip(symbols, member.parameters, strict=True):
            found = found & self._bits(self._env[symbol.uid] == self._arguments[name][parameter.uid])
        return found

    def by(self, element: Sort, steps: Bits) -> Bits:
        """For each value of ``element``, the ``steps`` of any other elements."""
        others = tuple(axis for uid, axis in self._axes.items() if uid != element.uid)
        spread = steps | np.zeros_like(self._env[element.uid], np.uint8)
        return np.asarray(np.bitwise_or.reduce(spread, others, keepdims=True))

    def swapped(self, steps: Bits, one: Sort, other: Sort) -> Bits:
        """``steps``, which come from `by`, with the two symbols exchanged."""
        return steps.swapaxes(self._axes[one.uid], self._axes[other.uid])

    def name(self, element: Sort, options: Bits) -> None:
        """Give ``element`` in each step one of the values that ``options``, a result of `by`, has that step for."""
        allowed = np.unpackbits(options, -1, self._before.count).reshape(self._size, self._before.count)
        self._env[element.uid] = (allowed * self._random.random(allowed.shape)).argmax(0)
