"""Models for any objective: by node, by pattern, or by pools of nodes (a relaxation).

Each covers a *window*: the nodes, gang classes and pod classes that may change in a packing.
"""

from collections import Counter
from collections.abc import Hashable, Mapping, Sequence
from dataclasses import dataclass, replace

import numpy as np
from ortools.sat.python import cp_model

from solver_placement.classes.movers import NO_QUEUE
from solver_placement.classes.packings import packing_of, trimmed
from solver_placement.classes.problem import Packing, Pattern
from solver_placement.classes.question import Question, census
from solver_placement.engine import TightModel
from solver_placement.formulations.cpsat import NodeModel
from solver_placement.formulations.neighbour_rows import Expr, add_rules, total

MAX_POOL_CELLS = 12_000
"""The most variables in the relaxation. Above this, node classes are pooled."""


@dataclass(frozen=True, slots=True)
class Window:
    """The part of ``packing`` that may change.

    ``nodes[c]`` are positions in class c; those past its patterns are empty nodes. ``pods`` includes every class on
    them.
    """

    packing: Packing
    nodes: Mapping[int, Sequence[int]]
    gangs: Sequence[int]
    pods: Sequence[int]

    @staticmethod
    def whole(question: Question, packing: Packing) -> Window:
        """Return the window that covers everything."""
        problem = question.problem
        nodes = {c: range(node.count) for c, node in enumerate(problem.nodes)}
        return Window(packing, nodes, range(len(problem.gangs)), range(len(problem.pods)))

    def held(self, c: int) -> list[Pattern]:
        """Return the current pattern of each of the window's nodes of class ``c``."""
        patterns = self.packing.nodes[c]
        return [patterns[i] if i < len(patterns) else () for i in self.nodes[c]]


@dataclass(frozen=True, slots=True)
class Bin:
    """``nodes[c]`` nodes of each class, and their combined pod counts."""

    nodes: Mapping[int, int]
    pods: Mapping[int, cp_model.IntVar]


class Layout:
    """A model of a window. ``gangs[g]`` is a variable inside it and a constant outside.

    The window's nodes are in ``bins`` or in ``choices`` (node class, pattern, node count). ``kept`` counts the other
    nodes by class and pattern. ``shared`` caches variables that objectives add.
    """

    total = staticmethod(total)

    def __init__(self, question: Question, window: Window, model: cp_model.CpModel) -> None:
        self.question, self.window, self.model = question, window, model
        problem, packing = question.problem, window.packing
        self.shared: dict[Hashable, Expr] = {}
        self.bins: list[Bin] = []
        self.choices: list[tuple[int, Pattern, cp_model.IntVar]] = []
        self.kept = census(question, packing)
        self.kept -= Counter((c, pattern) for c in window.nodes for pattern in window.held(c))
        free = (g for g in window.gangs if problem.gangs[g].queue != NO_QUEUE)
        self._free = {g: self.variable(problem.gangs[g].count, packing.gangs[g]) for g in free}
        self.gangs: list[Expr] = [self._free.get(g, n) for g, n in enumerate(packing.gangs)]
        for i in sorted({i for g in self._free for i, _ in question.rows[g]}):
            model.add(self.over_gangs(problem.limits[i].uses) <= problem.limits[i].limit)

    def variable(self, most: int, hint: int) -> cp_model.IntVar:
        """Add a count from 0 to ``most``, with its current value as ``hint``."""
        made = self.model.new_int_var(0, most, "")
        self.model.add_hint(made, hint)
        return made

    def over_gangs(self, worth: Mapping[int, int]) -> Expr:
        """Return the sum of ``worth[g]`` over the admitted gangs."""
        now, free = self.window.packing.gangs, self._free
        fixed = sum(n * now[g] for g, n in worth.items() if g not in free)
        return total(count * worth[g] for g in worth if (count := free.get(g)) is not None) + fixed

    def used(self, c: int) -> Expr:
        """Return an expression that is at least the number of used nodes of class ``c`` in bins."""
        return 0

    def read_gangs(self, values: Sequence[int]) -> list[int]:
        """Return a solution's gang count by class."""
        return [values[self._free[g].index] if g in self._free else n for g, n in enumerate(self.window.packing.gangs)]

    def _demand(self) -> dict[int, Expr]:
        terms: dict[int, list[Expr]] = {}
        for g, gang in enumerate(self.question.problem.gangs):
            if g in self._free or self.window.packing.gangs[g]:
                for t, k in gang.pods:
                    terms.setdefault(t, []).append(self.gangs[g] * k)
        return {t: total(each) for t, each in terms.items()}


class Exact(Layout):
    """A layout whose solutions are packings."""

    def _close(self) -> None:
        """Add the pod demand of the admitted gangs, and the inter-pod rules."""
        cells: dict[int, list[tuple[int, Expr]]] = {}
        for each in self.bins:
            for t, count in each.pods.items():
                cells.setdefault(t, []).append((min(each.nodes), count))
        held: list[tuple[int, Pattern, Expr]] = [*self.choices, *((*key, n) for key, n in self.kept.items())]
        for c, pattern, nodes in held:
            for t, k in pattern:
                cells.setdefault(t, []).append((c, nodes * k))
        need = self._demand()
        for t in sorted({*need, *cells}):
            surplus = total(count for _, count in cells.get(t, ())) - need.get(t, 0)
            if not isinstance(surplus, int):
                self.model.add(surplus == 0 if t in self.question.counted else surplus >= 0)
        add_rules(self.model, self.question.rules, cells)

    def read(self, values: Sequence[int]) -> Packing:
        """Convert a solution to a packing."""
        slots: list[list[dict[int, int]]] = [[] for _ in self.question.places]
        for (c, pattern), n in self.kept.items():
            slots[c] += [dict(pattern)] * n
        for c, pattern, count in self.choices:
            slots[c] += [dict(pattern)] * values[count.index]
        for each in self.bins:
            slots[min(each.nodes)].append({t: values[count.index] for t, count in each.pods.items()})
        return trimmed(self.question.problem, packing_of(self.read_gangs(values), slots))


class ByNode(Exact):
    """``NodeModel`` restricted to the window."""

    def __init__(self, question: Question, window: Window) -> None:
        problem, pods = question.problem, list(window.pods)
        classes = [c for c in window.nodes if question.fits[c, pods].any()]
        window = replace(window, nodes={c: window.nodes[c] for c in classes})
        nodes = tuple(replace(problem.nodes[c], fits=tuple(question.fits[c, pods].tolist())) for c in classes)
        part = replace(problem, pods=tuple(problem.pods[t] for t in pods), gangs=(), nodes=nodes, limits=())
        self._number = {c: i for i, c in enumerate(classes)}
        self._inner = NodeModel(part, [self._number[c] for c in classes for _ in window.nodes[c]])
        number = {t: i for i, t in enumerate(pods)}
        self._inner.hint(packing_of((), ([{number[t]: k for t, k in p} for p in window.held(c)] for c in classes)))
        super().__init__(question, window, self._inner.model)
        for i, here in zip(self._inner.slots, self._inner.pods, strict=True):
            self.bins.append(Bin({classes[i]: 1}, {pods[t]: count for t, count in here.items()}))
        self._close()

    def used(self, c: int) -> Expr:
        return cp_model.LinearExpr.sum([self._inner.nodes_of(self._number[c])])


class ByPattern(Exact):
    """Each node of class c holds one of ``patterns[c]``, a current pattern of its class, or nothing."""

    def __init__(self, question: Question, window: Window, patterns: Mapping[int, Sequence[Pattern]]) -> None:
        super().__init__(question, window, TightModel())
        for c, nodes in window.nodes.items():
            now = Counter(window.held(c))
            counts = {p: self.variable(len(nodes), now[p]) for p in dict.fromkeys(((), *now, *patterns[c]))}
            self.model.add(total(counts.values()) == len(nodes))
            self.choices += [(c, pattern, count) for pattern, count in counts.items()]
        self._close()


class ByPool(Layout):
    """The relaxation: a pool's nodes share their capacity, and most movable pods need room only in the total."""

    def __init__(self, question: Question, packing: Packing) -> None:
        super().__init__(question, Window.whole(question, packing), cp_model.CpModel())
        problem = question.problem
        self.nodes = [self.variable(n.count, len(p)) for n, p in zip(problem.nodes, packing.nodes, strict=True)]
        self._fits = question.fits.copy()
        self._fits[:, sorted(question.moving)] = 0
        for c, home in enumerate(question.home):
            self._fits[c, list(home)] = list(home.values())
        cramped = self._cramped()
        self._fits[:, cramped] = question.fits[:, cramped]
        cells: dict[int, list[tuple[int, Expr]]] = {}
        for pool in self._pools():
            self.bins.append(self._bin(pool))
            for t, count in self.bins[-1].pods.items():
                cells.setdefault(t, []).append((pool[0], count))
        need = self._demand()
        for t in sorted(need.keys() - question.moving.difference(cramped)):
            self.model.add(total(count for _, count in cells.get(t, ())) == need[t])
        for r in range(len(problem.resources)):
            room = total(used * node.free[r] for used, node in zip(self.nodes, problem.nodes, strict=True))
            self.model.add(total(count * problem.pods[t].request[r] for t, count in need.items()) <= room)
        # A moved pod may launch a node and so create a domain, which this model cannot see.
        if len(self.bins) == len(problem.nodes) and not (question.moving and question.offered.prices):
            add_rules(self.model, question.rules, cells)

    def _cramped(self) -> list[int]:
        """Return the movable pod classes with the least room elsewhere. These get real variables, up to the limit."""
        question, problem = self.question, self.question.problem
        left, counts = question.free.copy(), np.array([node.count for node in problem.nodes], np.int64)
        for c, home in enumerate(question.home):
            left[c] -= sum(question.requests[t] * k for t, k in home.items())
        waiting = sum(pod.total for t, pod in enumerate(problem.pods) if t not in question.moving)
        room = {t: counts @ ((left >= question.requests[t]).all(axis=1) * question.fits[:, t]) for t in question.moving}
        order = sorted((t for t in room if room[t] < waiting), key=lambda t: (room[t], t))
        cells = np.count_nonzero(self._fits) + np.cumsum(np.count_nonzero(question.fits[:, order], axis=0))
        return order[: np.count_nonzero(cells <= MAX_POOL_CELLS)]

    def _pools(self) -> list[list[int]]:
        """Pool nodes by class or, if that is too large, by free amounts, by capacity, or all together."""
        question = self.question
        keys: list[Sequence[Hashable]] = [
            range(len(question.places)),
            [node.free for node in question.problem.nodes],
            [node.capacity for node in question.places],
        ]
        for key in keys:
            pools: dict[Hashable, list[int]] = {}
            for c, each in enumerate(key):
                pools.setdefault(each, []).append(c)
            if sum(int(self._fits[pool].any(axis=0).sum()) for pool in pools.values()) <= MAX_POOL_CELLS:
                return list(pools.values())
        return [list(range(len(question.places)))]

    def _bin(self, pool: list[int]) -> Bin:
        problem = self.question.problem
        nodes = {c: problem.nodes[c].count for c in pool}
        most = np.array(list(nodes.values()), np.int64) @ self._fits[pool]
        now: Counter[int] = Counter()
        for c in pool:
            for pattern in self.window.packing.nodes[c]:
                now.update({t: min(k, int(self._fits[c, t])) for t, k in pattern})
        pods = {t: self.variable(min(int(most[t]), problem.pods[t].total), now[t]) for t in most.nonzero()[0].tolist()}
        used = self.variable(sum(nodes.values()), sum(len(self.window.packing.nodes[c]) for c in pool))
        self.model.add(used == total(self.nodes[c] for c in pool))
        on_one = self._fits[pool].max(axis=0).tolist()
        for t, count in pods.items():
            self.model.add(count <= on_one[t] * used)
        for r in range(len(problem.resources)):
            asked = total(count * problem.pods[t].request[r] for t, count in pods.items())
            self.model.add(asked <= total(self.nodes[c] * problem.nodes[c].free[r] for c in pool))
        return Bin(nodes, pods)

    def used(self, c: int) -> Expr:
        return self.nodes[c]
