"""Linear conditions that every state at rest satisfies. What has no solution happens in no order of events."""

# float: seconds only
from collections import Counter
from collections.abc import Collection
from functools import cache

from ortools.sat.python.cp_model import IntVar

from gangproof.analysis.proofs.exact_nodes import ExactNodes
from gangproof.analysis.proofs.hints import Hint
from gangproof.analysis.proofs.limits import Limits
from gangproof.analysis.proofs.occupancy import Occupancy
from gangproof.analysis.proofs.priced_nodes import PricedNodes, Requests
from gangproof.analysis.proofs.program import Number, Program, Undecided
from gangproof.analysis.proofs.remaining import Remaining, RemainingWork
from gangproof.analysis.verification.budget import Budget
from gangproof.analysis.verification.claims import Shape
from solver_placement.engine import Run


class RestStates:
    """Each workload that lacks a pod is stopped by a limit or on every node. Methods raise Exhausted.

    Only those in ``lacking`` may lack one. ``work`` is what the solver may spend, in deterministic seconds.
    """

    def __init__(self, remaining: Remaining, lacking: Collection[str], work: float, *, is_exact: bool) -> None:
        self._program, self._work = Program(work), remaining.work
        self._state = Occupancy(self._program, remaining, lacking)
        self._open = [each for each in self._work if each.name in lacking]
        self._limits, self._reserves = Limits(self._state), remaining.rules.reserves_nodes
        self._stopped = cache(self._limits.stops)
        self._reserving: dict[RemainingWork, list[Number]] = {work: [] for work in self._work}
        requests = self._requests() if self._reserves else {}
        self._priced = PricedNodes(self._state, requests)
        self._exact = ExactNodes(self._state, requests) if is_exact else None
        for each in self._open:
            if not each.is_unsure:
                causes = self._pod_by_pod(each) if self._reserves else self._as_a_whole(each)
                self._program.model.add_bool_or(causes).only_enforce_if(self._state.lacks[each])
        self.hints: list[Hint] = []
        self.holding: set[str] = set()
        """The most workloads that hold a part in one solution so far."""

    def _as_a_whole(self, work: RemainingWork) -> list[IntVar]:
        """The pods that it is short of exceed a limit, or the others among them leave the last one no node."""
        own = [each for each in work.pods if each.needed]
        shapes = dict.fromkeys(each.shape for each in own)
        return [*self._limits.stops_all(own), *(self._priced.stop_last(shape, own) for shape in shapes)]

    def _pod_by_pod(self, work: RemainingWork) -> list[IntVar]:
        """Each pod that it requests is stopped, and it needs one of them."""
        program, state, causes = self._program, self._state, []
        for each in (each for each in work.pods if each.needed):
            nodes = self._priced.stop(each.shape)
            if self._exact:
                nodes = program.all_of([nodes == 1, self._exact.stop(each.shape) == 1])
            causes.append(cause := program.all_of([state.short[each] >= 1]))
            program.model.add_bool_or([~cause, nodes, self._stopped(each)])
            if each.prompt:
                program.model.add(state.short[each] <= each.needed - each.prompt + each.prompt * cause)
        return causes

    def _requests(self) -> Requests:
        """A pod keeps its reservation while the node is too full for it, or while a limit stops it."""
        program, state = self._program, self._state
        crowded: dict[Shape, list[Number]] = {shape: [] for shape in state.by_shape}
        idle: dict[Shape, list[Number]] = {shape: [] for shape in state.by_shape}
        for work in self._work:
            for each in work.pods:
                waiting = state.waiting(work, each)
                if any(quota.applications is not None and not quota.whose for quota in each.limits):
                    program.model.add((counted := program.count(each.count)) <= waiting)
                    program.model.add(counted <= each.count * self._limits.is_counted(each.application))
                    waiting = counted
                self._reserving[work].append(waiting)
                if work.is_unsure or self._stopped(each) is not program.never:
                    program.model.add((stopped := program.count(each.count)) <= waiting)
                    if not work.is_unsure:
                        program.model.add(stopped <= each.count * self._stopped(each))
                    idle[each.shape].append(stopped)
                    waiting -= stopped
                crowded[each.shape].append(waiting)
        return {shape: (sum(crowded[shape]), sum(idle[shape])) for shape in state.by_shape}

    def lacking(self, budget: Budget) -> set[str]:
        """Return the workloads that may lack a pod."""
        todo = self._open
        found = {each.name for each in todo if each.is_unsure}
        try:
            while todo := [each for each in todo if each.name not in found]:
                if not (solution := self._program.solve([self._state.lacks[each] for each in todo], budget)):
                    break
                found.update(self._hint(solution).lacking)
        except Undecided:
            found.update(each.name for each in todo)
        return found

    def has_holders(self, names: Collection[str], least: int, budget: Budget) -> bool:
        """Return whether ``least`` of these workloads may each hold a part, or one behind another's reservation."""
        program = self._program
        partial = {each: self._is_partial(each) for each in self._open if each.name in names}
        ways = [program.all_of([sum(partial.values()) >= least])]
        if self._reserves:
            program.model.add(
                (reserving := program.count(sum(each.count for each in self._state.held)))
                == sum(each for own in self._reserving.values() for each in own)
            )
            for work, holds in partial.items():
                others = reserving - sum(self._reserving[work])
                ways.append(program.all_of([holds == 1, others >= 1, self._is_kept(work) == 1]))
        try:
            solution = program.solve([program.any_of(ways)], budget)
        except Undecided:
            return True
        return solution is not None and bool(self._hint(solution))

    def _is_partial(self, work: RemainingWork) -> IntVar:
        state = self._state
        has_pods = (
            (work.is_unsure and bool(work.pods)) or bool(work.bound) or sum(state.held[each] for each in work.pods) >= 1
        )
        return self._program.all_of([state.lacks[work] == 1, has_pods])

    def _is_kept(self, work: RemainingWork) -> IntVar:
        """Return a literal that is true if it has quota for a pod, and a reserved node has room for that pod."""
        if not self._exact:
            return self._program.flag()
        waiting = ((each, self._state.waiting(work, each)) for each in work.pods)
        kept = ([count >= 1, self._exact.is_kept(each.shape) == 1] for each, count in waiting)
        return self._program.any_of(map(self._program.all_of, kept))

    def _hint(self, solution: Run) -> Hint:
        state, held = self._state, Counter[tuple[str, str]]()
        lacking = [each for each in self._work if solution.value(state.lacks[each])]
        for each in (each for work in lacking for each in work.pods if each.gang):
            held[each.gang, each.group] = solution.value(state.held[each])
        holding = {w.name for w in lacking if w.bound or any(solution.value(state.held[each]) for each in w.pods)}
        self.holding = max(self.holding, holding, key=len)
        self.hints.append(Hint(frozenset(each.name for each in lacking), dict(+held)))
        return self.hints[-1]
