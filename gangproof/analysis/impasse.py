"""Proves that a gang cannot start in any order of events, from what its blockers hold. It works at any size.

Services keep their pods, and so do some workloads that have a part of what they need. If none of those gets further
even when all other work is gone and it is served first, none is ever the first to finish. A gang that finds no room
beside them then waits for a timeout, or for ever. A workload that a third one may evict counts as gone.
"""

from functools import cached_property

from gangproof.analysis.deadlocks import holders
from gangproof.analysis.facts import Facts
from gangproof.analysis.first_idle import FirstIdleStates
from gangproof.analysis.packing import depends_on_nodes, may_fit_on_other_nodes
from gangproof.analysis.verification.bounds import Room
from gangproof.analysis.verification.budget import Budget
from gangproof.analysis.verification.runs import DefaultRuns
from reference.cluster.controller import Needs
from reference.dynamics import State, variants
from reference.dynamics.workloads import SPARK


class ImpasseProof:
    """The proof for one snapshot."""

    def __init__(self, facts: Facts) -> None:
        self._facts, self._model = facts, facts.model
        self._stalled: dict[tuple[int, frozenset[str]], frozenset[str]] = {}
        self._best_alone: dict[tuple[int, str], bool] = {}
        self._finishes: dict[tuple[int, str, frozenset[str]], tuple[State, State]] = {}

    def fits_alone(self, gang: str) -> bool:
        """Return whether counting finds room for a gang beside the services, so that only other gangs can block it."""
        room = self._room
        return room is None or gang not in room.inventory.left or not room.blockable([room.claim(gang)])

    @cached_property
    def _room(self) -> Room | None:
        return Room(self._facts.proofs.rules.inventory) if self._facts.proofs.rules else None

    @cached_property
    def _first_idle(self) -> FirstIdleStates:
        return FirstIdleStates(self._facts, has_sequel=True)

    def blocks(self, gang: str, final: State | None, budget: Budget) -> State | None:
        """If the gang cannot start, return the state in which it has had its best chance. Raises Exhausted.

        ``final`` ends a run in which it has not started, and suggests the blockers.
        """
        if not self._facts.proofs.has_known_races:
            return None
        runs, first_idle = DefaultRuns(self._model, budget), self._first_idle
        if blocked := self._blocks_in(self._model.initial, gang, final, runs):
            return blocked
        if final and self._facts.present().is_idle and self._blocks_in(self._facts.present(), gang, final, runs):
            if first_idle.is_complete(budget) and all(
                self._blocks_in(each, gang, final, runs) for each in first_idle.ends
            ):
                return final
        return None

    def _blocks_in(self, first: State, gang: str, final: State | None, runs: DefaultRuns) -> State | None:
        if gang not in first.gangs or first.has_started(gang):
            return first if gang in first.failed else None
        workload = self._model.workloads[first.gangs[gang].workload]
        # Under a ResourceQuota, the share of a gang's queue depends on how many of its pods are created.
        fixed = (each for each in first.gangs.values() if not (each.uncreated and first.base.resource_quotas))
        admitted = (each.workload for each in fixed if each.status.holds_quota)
        waiting = {*holders(self._model, first), *admitted} - first.running
        left = waiting & final.members.keys() - final.running if final else ()
        candidates = frozenset(name for name in left if self._stays(first, name, gang))
        if (key := (id(first), candidates)) not in self._stalled:
            self._stalled[key] = self._never_finishing(first, candidates, gang, runs)
        before, after = self._served_first(first, workload.name, self._stalled[key], gang, runs)
        if after.has_started(gang) or self.may_gain_by_eviction(first, after, gang):
            return None
        return None if may_fit_on_other_nodes(runs, before, after, workload.name, workload.may_need) else after

    def may_gain_by_eviction(self, first: State, after: State, gang: str) -> bool:
        """Return whether an eviction may help a gang that gets from ``first`` only to ``after`` on its own.

        It can return to other nodes or flavors. Without its placeholders, it may need fewer pods.
        """
        workload = self._model.workloads[first.gangs[gang].workload]
        if self._preemptors <= {gang}:
            return False
        if first.gangs[gang].status.holds_quota and gang in self._facts.at_risk.admissions:
            return True
        needs_few = workload.kind == SPARK or workload.may_need is Needs.ANY_POD
        reserves_more = needs_few and any(pod.is_placeholder for pod in after.pods_of(workload.name))
        may_move = bool(first.pods_of(workload.name)) and depends_on_nodes(first, workload.name)
        return (reserves_more or may_move) and self._facts.at_risk.may_lose_pods(workload.name)

    def _stays(self, state: State, workload: str, gang: str) -> bool:
        """Return whether the workload keeps its pods, unless the gang itself evicts them."""
        if not self._model.may_evict or (self._preemptors <= {gang} and self._is_best_alone(state, gang)):
            return True
        evictable = self._facts.at_risk.pods
        known = {pod.name for pod in self._model.snapshot.pods_of(workload)}
        return all(pod.name in known and pod.name not in evictable for pod in state.pods_of(workload))

    def _is_best_alone(self, state: State, gang: str) -> bool:
        """Work in another queue can keep that queue above its guarantee, and so expose its pods to the gang."""
        if (key := (id(state), gang)) not in self._best_alone:
            passing = state.members.keys() - set(variants.services(self._model, state))
            queues = {pod.queue for name in passing for pod in state.pods_of(name)}
            self._best_alone[key] = queues <= {"", state.gangs[gang].definition.queue}
        return self._best_alone[key]

    def lasting_services(self, state: State, gang: str) -> list[str]:
        """Return the services that keep their pods in every run, unless the gang evicts them when it is alone."""
        return [name for name in variants.services(self._model, state) if self._stays(state, name, gang)]

    @cached_property
    def _preemptors(self) -> set[str]:
        return {gang.name for gang in self._model.initial.gangs.values() if gang.waiting or gang.uncreated}

    def _never_finishing(self, first: State, names: frozenset[str], gang: str, runs: DefaultRuns) -> frozenset[str]:
        """Drop the workloads that may finish beside the others, until none is left to drop."""

        def may_finish(name: str) -> bool:
            before, after = self._served_first(first, name, names, gang, runs)
            ending = {each.subjects[0] for each in self._model.endings(after)}
            if (
                name in ending
                or name in after.running
                or name not in after.members
                or after.evictions != first.evictions
            ):
                return True
            return may_fit_on_other_nodes(runs, before, after, name, self._model.workloads[name].needs)

        while free := set(filter(may_finish, sorted(names))):
            names -= free
        return names

    def _served_first(
        self, first: State, workload: str, stalled: frozenset[str], gang: str, runs: DefaultRuns
    ) -> tuple[State, State]:
        """Schedule one workload beside only what the services and the stalled ones hold. Return both ends of that."""
        staying = stalled.union(self.lasting_services(first, gang))
        if (key := (id(first), workload, staying)) not in self._finishes:
            state = variants.served_first(self._model, first, workload, staying)
            self._finishes[key] = state, runs.past_stages(state, workload)
        return self._finishes[key]
