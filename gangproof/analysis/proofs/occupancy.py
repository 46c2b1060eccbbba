"""The variables of a state at rest: which workloads remain, and how many pods each holds."""

from collections import defaultdict
from collections.abc import Collection

from ortools.sat.python.cp_model import IntVar

from gangproof.analysis.proofs.program import Number, Program
from gangproof.analysis.proofs.remaining import Pods, Remaining, RemainingWork
from gangproof.analysis.verification.claims import Shape


class Occupancy:
    """A workload is gone, lacks a pod that it needs, or stays with any part of its pods."""

    def __init__(self, program: Program, remaining: Remaining, lacking: Collection[str]) -> None:
        self.program, self.remaining, self.room = program, remaining, remaining.room
        self.present: dict[RemainingWork, IntVar] = {}
        self.lacks: dict[RemainingWork, IntVar] = {}
        self.held: dict[Pods, Number] = {}
        self.short: dict[Pods, Number] = {}
        """The needed pods that have no node."""
        self.by_shape: defaultdict[Shape, list[Pods]] = defaultdict(list)
        for work in remaining.work:
            self._add(work, may_lack=work.name in lacking)
        self.bound = [(pod, self.present[work]) for work in remaining.work for pod in work.bound]

    def _add(self, work: RemainingWork, *, may_lack: bool) -> None:
        program, model = self.program, self.program.model
        lacks = self.lacks[work] = program.flag() if may_lack else program.never
        present = self.present[work] = program.flag() if work.stays else lacks
        model.add(lacks <= present)
        for each in work.pods:
            part = program.count(each.most if may_lack else 0)
            model.add(part <= each.most * lacks)
            self.held[each], self.short[each] = part, each.needed * lacks - part
            if work.stays:
                model.add((kept := program.count(each.count)) <= each.count * (present - lacks))
                self.held[each] = part + kept
            self.by_shape[each.shape].append(each)

    def waiting(self, work: RemainingWork, pods: Pods) -> Number:
        """Return the most pods that may be asking for a node."""
        return pods.count * self.present[work] - self.held[pods]
