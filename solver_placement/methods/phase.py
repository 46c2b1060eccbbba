"""One phase of the search: raise the score and lower its bound until they meet.

No kind of step is best on all inputs, so the kind with the least work so far goes next. Work that made progress counts
less. Work is counted in pivots and tree nodes, so a seed takes the same steps on any machine. The clock only ends the
search.
"""

# float: prices, work and seconds; bounds are computed, and packings checked, on integers
import itertools
import math
from collections.abc import Callable, Sequence
from dataclasses import replace

import numpy as np

from solver_placement.attempts import run
from solver_placement.classes.packings import better
from solver_placement.classes.problem import Packing, Problem
from solver_placement.effort import Effort
from solver_placement.engine import Run
from solver_placement.formulations.cpsat import NodeModel
from solver_placement.formulations.patterns import PatternModel, all_patterns
from solver_placement.methods.arrays import Arrays, Column, Floats, columns_of
from solver_placement.methods.columns.admissions import Admissions
from solver_placement.methods.columns.dive import WHOLE, dive
from solver_placement.methods.columns.master import Master
from solver_placement.methods.columns.pricing import Pricing
from solver_placement.methods.exact import node_variables
from solver_placement.methods.neighbourhoods import every_node, split
from solver_placement.methods.pooled import pooled
from solver_placement.methods.prices import Prices, bound_at, score

SECOND = 50_000_000
"""Work that takes about a second."""

MAX_ROWS = 1_500
"""Above this many pod classes the full master is slow, so neighbourhood steps go first."""

MAX_NODE_VARIABLES = 40_000
"""The largest node model that CP-SAT gets turns on."""


class Phase:
    """Maximises the weight or, if ``at_least`` is set, minimises the nodes needed for that weight.

    ``best`` is the best packing so far, which may be below that weight. ``bound`` bounds the score (see ``prices``).
    """

    def __init__(self, problem: Problem, at_least: int | None, best: Packing, effort: Effort) -> None:
        self.problem, self.at_least, self.best, self.effort = problem, at_least, best, effort
        self.arrays = Arrays(problem)
        self.pricing = Pricing(self.arrays)
        proven = pooled(self.arrays, at_least, effort)
        self.bound = min(bound_at(self.problem, proven, at_least), self.problem.everything)
        self.master = Master(self.pricing, at_least)
        self.master.proven = proven
        self._admissions = Admissions(self.master)
        self._rng = np.random.default_rng(abs(effort.seed))
        self._size = 24.0
        self._turns: dict[Callable[[], None], int] = {}
        late = len(self.problem.pods) ** 2 * 50 if len(self.problem.pods) > MAX_ROWS else 0
        self._spent: dict[Callable[[], None], float] = {
            self.generate: late,
            self.round_off: late,
            self.refill: 1,
            self.integer_master: SECOND / 2,
        }
        if at_least is None:
            self._spent[self.whole_gangs] = late + 2
        else:
            self._spent[self.fewer_nodes] = late + SECOND / 4
        variables = node_variables(problem)
        if variables <= MAX_NODE_VARIABLES:
            self._spent[self.exact] = variables * SECOND / 2000

    @property
    def score(self) -> float:
        return score(self.problem, self.best, self.at_least)

    @property
    def work(self) -> int:
        return self.pricing.work

    def goes_on(self) -> bool:
        """Report progress, and return whether to take another step."""
        effort = self.effort
        if self.at_least is None:
            effort.watch.tell(int(self.score), self.bound)
        else:
            effort.watch.phase = "nodes"
            effort.watch.tell(self.best.nodes_used(), -self.bound)
        steps_left = effort.steps is None or sum(self._turns.values()) < effort.steps
        return steps_left and effort.left() > 0 and not effort.reached(self.score, self.bound)

    @property
    def kinds(self) -> list[Callable[[], None]]:
        """The kinds of steps that suit the problem."""
        return list(self._spent)

    def step(self, kind: Callable[[], None] | None = None) -> None:
        """Take one step of ``kind``, by default of the kind whose turn it is."""
        kind = kind or min(self._spent, key=self._spent.__getitem__)
        work, before = self.pricing.work, (self.score, self.bound)
        self._turns[kind] = self._turns.get(kind, 0) + 1
        kind()
        self.pricing.work += SECOND // 500 + 200 * int(self.arrays.nodes.sum())
        work = self.work - work
        self._spent[kind] += work if (self.score, self.bound) == before and kind != self.generate else work / 3

    def offer(self, packing: Packing) -> None:
        """Keep ``packing`` unless it is worse. Accepting ties varies later neighbourhoods."""
        if self.at_least is not None:
            self.best = better(self.problem, packing, self.best)
        elif self.problem.weight(packing) >= self.score:
            self.best = packing

    def generate(self) -> None:
        """Run column generation on the whole cluster, for the bound and the prices that guide other steps."""
        master, turn = self.master, self._turns[self.generate]
        end = self.pricing.work + turn * 2 * SECOND
        if not master.columns:
            master.seed(self._prices, self.effort)
        master.add(columns_of(self.best))

        def enough(value: float, bound: float) -> bool:
            bound = min(math.floor(bound + WHOLE), self.bound)
            return value + WHOLE >= bound or self.effort.reached(self.score, bound) or self.pricing.work > end

        master.generate(self.effort, enough)
        self.bound = min(self.bound, bound_at(self.problem, self._prices, self.at_least))
        if self.pricing.work <= end:
            self._spent[self.generate] = math.inf

    def round_off(self) -> None:
        """Round the gangs of the linear solution, keep most of its integral nodes, and dive for the rest."""
        values = dive(self.master, self.score + 1, self._rng, self.effort, gangs_only=True)
        if values is not None:
            self._complete(values)

    def whole_gangs(self) -> None:
        """Run one round of ``admissions``, for a tighter bound, a new cut or a start for a dive."""
        effort = self._reseeded(0.05 * self._turns[self.whole_gangs])
        self.bound, chosen = self._admissions.choose(int(self.score), self.bound, effort)
        self._count(chosen, len(self.problem.gangs))
        if chosen.values and (values := self._admissions.hold(chosen, self.effort)) is not None:
            self._complete(values)

    def fewer_nodes(self) -> None:
        """Maximise the weight again on only the nodes that the linear solution uses.

        If the weight was hard to reach, a dive for fewer nodes narrowly misses it. A first phase can recover it.
        """
        master, problem = self.master, self.problem
        values = dive(master, self.score + 1, self._rng, self.effort, gangs_only=True)
        if values is None or self.at_least is None or not master.columns:
            return
        used = np.bincount([c for c, _ in master.columns], values[master.first :], len(problem.nodes))
        counts = np.ceil(used - WHOLE).astype(np.int64)
        while counts.any() and counts.sum() >= -self.score:
            counts[np.where(counts > 0, counts - used, -np.inf).argmax()] -= 1
        if not counts.any():
            return
        nodes = tuple(replace(n, members=n.members[:k]) for n, k in zip(problem.nodes, counts.tolist(), strict=True))
        inner = Phase(replace(problem, nodes=nodes), None, problem.empty(), self._reseeded())
        inner.bound, end = min(inner.bound, self.at_least), 2 * SECOND * self._turns[self.fewer_nodes]
        while inner.score < self.at_least <= inner.bound and inner.work < end and self.effort.left() > 0:
            inner.step()
        self.pricing.work += inner.work
        self.offer(inner.best)

    def refill(self) -> None:
        """Empty some nodes and dive for them. Neighbourhoods grow while their relaxation shows no gain."""
        before, part = self.score, self._neighbourhood()
        promising = part.value + WHOLE >= before + 1
        self._dive(part)
        if self.score == before:
            self._size = min(max(self._size * (0.97 if promising else 1.1), 12), 400)

    def integer_master(self) -> None:
        """Empty some nodes and solve their master as an integer program. This gives no bound."""
        part = self._neighbourhood()
        if part.value + WHOLE >= self.score + 1:
            self._dive(part)
            if self.score < self.bound and (values := part.solve_whole(self.score + 1, self.effort)) is not None:
                self.offer(part.packing(values))

    def exact(self) -> None:
        """Run CP-SAT on the exact model, twice as long each turn. It can prove bounds that prices cannot."""
        patterns = all_patterns(self.problem)
        model = NodeModel(self.problem) if patterns is None else PatternModel(self.problem, patterns)
        goal = model.weight() if self.at_least is None else -model.nodes_used()
        model.model.add(model.weight() >= (self.at_least or 0))
        model.model.add(goal <= self.bound)
        model.model.maximize(goal)
        model.hint(self.best)
        turn = self._turns[self.exact]
        effort = replace(self._reseeded(0.25 * 2 ** min(turn, 20)), all_linear=turn % 2 == 1)
        found = run(model.model, effort, maximise=True)
        self._count(found, len(model.model.proto.variables))
        if found.values:
            self.offer(model.read(found.values))
        if found.bound is not None:
            self.bound = min(self.bound, found.bound)

    @property
    def _prices(self) -> Prices:
        assert self.master.proven is not None
        return self.master.proven

    def _reseeded(self, patience: float = 0.0) -> Effort:
        return replace(self.effort, workers=1, patience=patience, seed=int(self._rng.integers(2**31)))

    def _count(self, found: Run, variables: int) -> None:
        self.pricing.work += int(2 * found.work * SECOND) + 3000 * variables

    def _complete(self, values: Floats) -> None:
        """Dive from ``values`` of the master's variables."""
        master, whole = self.master, self.master.used(values)
        order = self._rng.permutation(len(whole))[int(self._size * self._rng.random()) :]
        support = itertools.compress(master.columns, values[master.first :] > WHOLE)
        gangs = master.packing(values).gangs
        self._dive(self._part([whole[i] for i in order], gangs, list(support)))

    def _neighbourhood(self) -> Master:
        nodes = every_node(self.arrays, columns_of(self.best))
        losses = self.master.losses(self._prices, nodes)
        if self.at_least is not None:
            losses -= [not pattern for _, pattern in nodes]  # an idle node costs nothing
        size = int(self._size * self._rng.uniform(0.7, 2))
        emptied, kept = split(self.arrays, nodes, losses, size, self._rng)
        return self._part(kept, self.best.gangs, [each for each in emptied if each[1]])

    def _part(self, kept: Sequence[Column], gangs: Sequence[int], columns: Sequence[Column]) -> Master:
        """Solve the master of the nodes that are not ``kept``, starting from ``columns``."""
        part, end = Master(self.pricing, self.at_least, kept, gangs), self.pricing.work + SECOND

        def enough(value: float, bound: float) -> bool:
            return value + WHOLE >= min(math.floor(bound + WHOLE), self.bound) or self.pricing.work > end

        part.seed(self._prices, self.effort)
        part.add(columns)
        part.generate(self.effort, enough, budgets=1)
        return part

    def _dive(self, part: Master) -> None:
        if (values := dive(part, self.score, self._rng, self.effort)) is not None:
            self.offer(part.packing(values))
