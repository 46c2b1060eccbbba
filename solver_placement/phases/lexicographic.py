"""Lexicographic optimisation: each phase keeps the values of the earlier ones and has its own bound.

A small problem uses one exact model for each phase, or one for all if they only count gangs. A large one takes its
bounds from the relaxation or column generation, and improves a greedy packing by solving one window at a time.
"""

# float: shares of the time only
import itertools
import math
import random
from collections.abc import Iterable, Sequence
from dataclasses import replace

import numpy as np

from reference.cluster import Placement
from solver_placement.answer import Phase, Unsound, left_out
from solver_placement.attempts import run
from solver_placement.classes.movers import HARM
from solver_placement.classes.problem import Packing
from solver_placement.classes.question import Question
from solver_placement.classes.sizes import ProblemTooLarge
from solver_placement.effort import Effort
from solver_placement.engine import Outcome, Run
from solver_placement.formulations.layouts import ByNode, ByPattern, ByPool, Exact, Layout, Window
from solver_placement.formulations.neighbour_rows import total
from solver_placement.objectives.goals import ExcessLaunches, Goal, OverGangs, OverNodes
from solver_placement.objectives.names import first_gangs, goals_of
from solver_placement.phases import windows
from solver_placement.phases.filling import Filler
from solver_placement.phases.reweighted import reweighted
from solver_placement.safe_numbers import MAX_TOTAL

FEW_CELLS, MAX_CELLS = 600, 20_000
"""The node-model sizes up to which ``auto`` solves exactly at once, and after the search."""

FEW_PATTERNS, MAX_PATTERNS = 2_000, 20_000
"""The most patterns to list if the node model is an alternative, and if it is not."""

MAX_COMBINED = 2**31
"""The largest objective that combines several phases."""

WINDOW = 16
"""The initial number of nodes in a window."""

MAX_IN_VAIN = 150
"""A phase ends after this many consecutive windows without improvement."""

TOO_MANY_PATTERNS = "method patterns: the nodes have too many patterns to list; use method nodes or auto"


def _as_phase(goal: Goal, score: int, bound: int) -> Phase:
    factor = goal.sign * goal.unit
    return Phase(goal.name, "maximise" if goal.sign > 0 else "minimise", factor * score, factor * bound)


class Lexicographic:
    """The search for the best packing of ``question`` by the objectives ``names``. Raises ProblemTooLarge."""

    def __init__(
        self,
        question: Question,
        names: Sequence[str],
        method: str,
        starts: Iterable[Placement],
        effort: Effort | None = None,
    ) -> None:
        starts = tuple(starts)
        # Without a start, the greedy packing is the only answer, so it is completed even after the deadline.
        self._may_fill = lambda: not starts or effort is None or effort.left() > 0
        self.question, self.method = question, method
        phases: list[list[Goal]] = []
        if (most := question.offered.max_launches) is not None:
            phases.append([ExcessLaunches(question, most)])
        if question.first:
            phases.append([first_gangs(question)])
        self.preliminary = len(phases)
        """The number of phases before those of the objectives."""
        phases += [goals_of(name, question) for name in names]
        self.goals = [goal for each in phases for goal in each]
        self._last = max((phase for phase, goal in enumerate(self.goals) if goal.name != HARM), default=0)
        # Each objective gets twice the time of the next, split among its phases.
        self._time = [0.5**i / len(each) for i, each in enumerate(phases) for _ in each]
        self._bounds = [goal.sign * goal.limit for goal in self.goals]
        self._phase = 0
        self.best, self._scores = question.base, self._score(question.base)
        kinds = np.count_nonzero(question.fits, axis=1).tolist()
        self._cells = sum(node.count * k for node, k in zip(question.problem.nodes, kinds, strict=True))
        needed = method == "patterns" or any(goal.needs_patterns for goal in self.goals)
        self._patterns = None
        if method in ("auto", "patterns"):
            self._patterns = windows.listed_patterns(question, MAX_PATTERNS if needed else FEW_PATTERNS)
        if method == "patterns" and self._patterns is None:
            raise ProblemTooLarge(TOO_MANY_PATTERNS)
        self.exact = self._patterns is not None or method == "nodes" or (method == "auto" and self._cells <= FEW_CELLS)
        """Whether the whole problem goes to CP-SAT at once."""
        self._first_solved = False
        self.offer(Filler(question, question.base, self._may_fill).fill(self.goals).packing())
        for placement in starts:
            self.offer(question.pack(placement))

    @property
    def first_is_proven(self) -> bool:
        """Whether the first phase has reached its bound."""
        return self._scores[:1] == self._bounds[:1]

    def _score(self, packing: Packing) -> list[int]:
        """Return the value of each phase, signed so that more is better."""
        return [goal.sign * goal.value(packing) for goal in self.goals]

    def offer(self, packing: Packing) -> None:
        """Keep ``packing`` unless it is worse. A finished phase must not get worse, because later bounds assume it."""
        scores = self._score(packing)
        if scores >= self._scores and all(scores[i] >= self._scores[i] for i in range(self._phase)):
            self.best, self._scores = packing, scores

    def start_from(self, placement: Placement, bound: int) -> None:
        """Start from an admission result that ignores moves and inter-pod rules, with its ``bound``."""
        question = self.question
        if not question.moving:
            self._bounds[0] = min(self._bounds[0], bound)
        if not question.rules:
            self.offer(question.pack(placement))
        if question.rules or any(gang.missed for gang in question.problem.gangs):
            self.offer(Filler(question, question.base, self._may_fill).follow(placement).packing())
        self._first_solved = not question.rules and not question.moving and len(self.goals) > 1

    def solve(self, effort: Effort) -> tuple[Placement, tuple[Phase, ...]]:
        """Return the best placement found, and the value and bound of each phase."""
        self._all_at_once(effort)
        for phase in range(int(self._first_solved), len(self.goals)):
            self._phase = phase
            shares = self._time[phase:]
            if effort.tie_break_limit is not None and phase < self._last and self.goals[self._last].name == "nodes":
                del shares[self._last - phase :]  # the tie-break gets only what the others leave
            self._improve(effort.until(effort.left() * shares[0] / sum(shares)))
        first = self.first_is_proven and any(goal.name == "admission" for goal in self.goals[:1])
        weighty = all(app.weight for app in self.question.cluster.applications)
        placement = self.question.invert(self.best, left_out(first and weighty))
        # A gang without a chosen domain may have ended up in one.
        self._scores = self._score(self.question.pack(placement))
        for goal, score, bound in zip(self.goals, self._scores, self._bounds, strict=True):
            if score > bound:
                raise Unsound(f"phase {goal.name}: {abs(score)} was reached, yet the bound is {abs(bound)}")
        return placement, tuple(map(_as_phase, self.goals, self._scores, self._bounds, strict=True))

    def _all_at_once(self, effort: Effort) -> None:
        """Briefly try one exact model for phases that only count gangs, each outweighing all later ones."""
        is_counting = all(isinstance(goal, OverGangs) and goal.sign > 0 for goal in self.goals)
        factors = [math.prod(goal.limit + 1 for goal in self.goals[i:]) for i in range(len(self.goals) + 1)]
        unproved = sum(score < bound for score, bound in zip(self._scores, self._bounds, strict=True))
        if not (self.exact and is_counting and unproved > 1 and factors[0] <= MAX_COMBINED) or effort.gap:
            return
        layout = self._whole_layout()
        layout.model.maximize(total(goal.express(layout) * n for goal, n in zip(self.goals, factors[1:], strict=True)))
        brief = replace(effort.until(0.2 * effort.left()), workers=1, patience=0.2, all_linear=True)
        if (found := run(layout.model, brief, maximise=True)).outcome is Outcome.OPTIMAL:
            self._bounds = self._score(packing := layout.read(found.values))
            self.offer(packing)

    def _open(self, effort: Effort) -> bool:
        """Report progress, and return whether the phase continues."""
        goal, score, bound = self.goals[self._phase], self._scores[self._phase], self._bounds[self._phase]
        effort.watch.phase = goal.name
        effort.watch.tell(goal.sign * goal.unit * score, goal.sign * goal.unit * bound)
        return score < bound and not effort.reached(score, bound) and effort.left() > 0

    def _improve(self, effort: Effort) -> None:
        goal = self.goals[self._phase]
        # The node model only bounds a phase that needs patterns.
        inexact = self._patterns is None and self._needs_patterns()
        if self._open(effort) and goal.sign > 0:
            self.offer(self._filler(self.best, effort).fill(self.goals[self._phase :]).packing())
        if self.exact and not inexact:
            self._whole(effort.until(0.8 * effort.left()))
        if self._open(effort):
            self._relax(effort)
        if self._open(effort) and isinstance(goal, OverNodes) and goal.needs_patterns:
            self.offer(self._filler(self.question.base, effort).admit(self.best.gangs, goal).packing())
        if self.method in ("greedy", "relaxation"):
            return
        if self._open(effort) and not self.exact:
            effort.watch.phase = f"weighted sum up to {goal.name}"
            found = reweighted(
                self.question, self.goals[: self._phase + 1], self.best, effort.until(0.7 * effort.left())
            )
            if found is not None:
                self._bound(goal.sign * found[1])
                self.offer(found[0])
        if self.preliminary < self._phase == self._last and goal.name == "nodes":
            effort = effort.for_tie_break()  # only now, because the relaxation often ends with a proof
        whole = self.method == "auto" and not self.exact and not inexact and self._cells <= MAX_CELLS
        self._search(effort.until(0.5 * effort.left()) if whole else effort)
        if whole:
            self._whole(effort)

    def _needs_patterns(self) -> bool:
        return any(goal.needs_patterns for goal in self.goals[: self._phase + 1])

    def _filler(self, packing: Packing, effort: Effort) -> Filler:
        return Filler(self.question, packing, lambda: effort.left() > 0)

    def _bound(self, bound: int | None) -> None:
        if bound is not None:
            self._bounds[self._phase] = min(self._bounds[self._phase], bound)

    def _run(self, layout: Layout, effort: Effort) -> Run:
        """Optimise the current phase in ``layout``, starting from ``best``."""
        model, goal, score = layout.model, self.goals[self._phase], self._scores[self._phase]
        for earlier, kept in zip(self.goals[: self._phase], self._scores, strict=False):
            model.add(earlier.sign * earlier.express(layout) >= kept)
        objective = goal.sign * goal.express(layout)
        if max(abs(score), abs(self._bounds[self._phase])) <= MAX_TOTAL:
            # The search ends as soon as this variable reaches the known bound.
            capped = model.new_int_var(score, self._bounds[self._phase], goal.name)
            model.add(capped <= objective)
            model.add_hint(capped, score)
            model.maximize(capped)
        else:
            model.add(objective >= score)
            model.maximize(objective)
        found = run(model, effort, maximise=True)
        if found.outcome is Outcome.IMPOSSIBLE:
            raise Unsound(f"phase {goal.name}: a packing was found, yet {type(layout).__name__} has none")
        if found.values and isinstance(layout, Exact):
            self.offer(layout.read(found.values))
        return found

    def _whole_layout(self) -> Exact:
        question, window = self.question, Window.whole(self.question, self.best)
        return ByNode(question, window) if self._patterns is None else ByPattern(question, window, self._patterns)

    def _whole(self, effort: Effort) -> None:
        if self._open(effort):
            layout = self._whole_layout()
            # The linear relaxation over patterns is so tight that it usually proves the optimum at once.
            self._bound(self._run(layout, replace(effort, all_linear=self._patterns is not None)).bound)

    def _relax(self, effort: Effort) -> None:
        layout = ByPool(self.question, self.best)
        found = self._run(layout, effort.until((0.7 if self.question.moving else 0.3) * effort.left()))
        self._bound(found.bound)
        if (values := found.values) and self._open(effort):
            pods = {
                (t, c): values[count.index]
                for each in layout.bins
                for t, count in each.pods.items()
                if values[count.index] and t not in self.question.moving
                for c in each.nodes
            }
            filler = self._filler(self.question.base, effort)
            filler.aim(layout.read_gangs(values), [values[count.index] for count in layout.nodes], pods)
            self.offer(filler.packing())
            self.offer(filler.fill(self.goals).packing())

    def _search(self, effort: Effort) -> None:
        """Solve windows, growing them after a proof and shrinking them otherwise."""
        question, rng = self.question, random.Random(effort.seed + self._phase)
        nodes = sum(node.count for node in question.problem.nodes)
        size, stalled = WINDOW, 0
        for _ in itertools.islice(itertools.count(), effort.steps):
            if stalled >= min(MAX_IN_VAIN, 2 * nodes) or not self._open(effort):
                return
            left_before = effort.left()
            window = windows.choose(question, self.best, self.goals[self._phase], size, rng)
            if self._needs_patterns():
                layout: Exact = ByPattern(question, window, windows.near_patterns(question, window, rng))
            else:
                layout = ByNode(question, window)
            before = self._scores[self._phase]
            solved = self._run(layout, replace(effort, workers=1, patience=0.1)).outcome is Outcome.OPTIMAL
            stalled = stalled + 1 if self._scores[self._phase] == before else 0
            size = min(size + 1, 200) if solved else max(size - 2, 4)
            if effort.left() < left_before - effort.left():
                return  # building another window, which cannot be interrupted, would pass the deadline
