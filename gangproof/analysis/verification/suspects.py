"""Proves by counting that gangs start in every run, so that only the others need a search.

Look at a state in which all work that can finish has finished. Only services hold room there, and workloads that have
a part of their pods. As in the banker's algorithm, a workload that finds room beside all of those is not among them,
and removing it may clear others.
"""

from abc import ABC, abstractmethod
from collections import Counter
from collections.abc import Callable, Collection
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Any

from gangproof.analysis.proofs.demands import demands
from gangproof.analysis.verification.bounds import Room
from gangproof.analysis.verification.claims import Claim
from gangproof.analysis.verification.inventory import may_stay
from gangproof.analysis.verification.rules import Rules
from reference.dynamics import Gang, Model, Workload
from reference.dynamics.pods import is_held
from reference.dynamics.workloads import is_spare


@dataclass(frozen=True, slots=True)
class Suspects:
    """The gangs that may wait for ever, oldest first. The ``blocked`` ones may find no room even if admitted."""

    gangs: tuple[str, ...]
    blocked: tuple[str, ...]
    holders: tuple[str, ...]
    """The workloads that may keep a part of their pods for ever."""
    reserving: tuple[str, ...] = ()
    """The workloads whose waiting pods may keep free nodes from others."""
    without_slot: tuple[str, ...] = ()
    """The gangs whose place under maxapplications may be kept by an application without bound pods."""


@dataclass(frozen=True, slots=True)
class _Entry:
    """What one gang needs, what it may hold while its workload cannot finish, and what it then lacks."""

    workload: str
    claim: Claim
    holding: Claim | None
    lacking: Claim


@dataclass(frozen=True, slots=True)
class _Round:
    """The workloads that one round has not cleared, and the gangs that may lack room or a ResourceQuota."""

    workloads: set[str]
    holders: set[str]
    stopped: set[str]
    refused: set[str]


class Proof(ABC):
    """A proof by counting. It is built from ``Rules``, the ``Model``, and a test whether a gang starts alone."""

    @abstractmethod
    def suspects(self, blocked: Collection[str] = ()) -> Suspects:
        """Return the gangs that the proof does not clear, if no timeout passes and the ``blocked`` never start."""

    def can_grow(self, gang: str, holders: Collection[str] = ()) -> bool:
        """Return whether a started gang is sure to find room for another pod beside the services and ``holders``."""
        return False


ProofFactory = Callable[[Any, Model, Callable[[str], bool]], Proof]
"""The first argument is the ``Rules`` of the proof's own system."""


class Counting(Proof):
    """The proof for one snapshot. ``starts_alone`` runs the scheduler on one gang beside the services."""

    def __init__(self, rules: Rules, model: Model, starts_alone: Callable[[str], bool]) -> None:
        self._rules, self._model, self._starts_alone = rules, model, starts_alone
        self._now, self._room, self._state = rules.inventory, Room(rules.inventory), model.snapshot
        self._fixed = {pod.name for name in self._now.staying for pod in self._now.pods[name]}
        self._fixed.update(pod.name for pod in self._now.cluster.foreign)
        unfinished = (name for name in self._state.members if name not in self._state.running)
        entries = {each.claim.name: each for name in unfinished for each in self._entries(model.workloads[name])}
        self._all = [entries[name] for name in self._now.left if name in entries]

    def can_grow(self, gang: str, holders: Collection[str] = ()) -> bool:
        app, workload = self._now.left[gang], self._state.gangs[gang].workload
        pods = [pod for pod in self._state.pods_of(workload) if pod.name not in self._fixed]
        claim = replace(self._room.claim(gang, lambda group: max(group.min_member, 1)), bound=pods)
        rivals = [each.holding for each in self._all if each.holding and each.workload in holders]
        short = self._rules.short_of_quota(self._room, [claim], rivals) | self._room.short_of_nodes([claim], rivals)
        return not short and self._rules.is_regular(app)

    def suspects(self, blocked: Collection[str] = ()) -> Suspects:
        entries, forced = self._all, set(blocked)
        holders = {each.workload for each in entries if each.holding}
        while True:
            step = self._clear(entries, holders, forced)
            kept = [each for each in entries if each.workload in step.workloads]
            if len(kept) == len(entries) and step.holders == holders:
                break
            entries, holders = kept, step.holders
        gangs = self._state.gangs
        order = tuple(name for name in self._now.left if gangs[name].workload in step.workloads)
        cut = {gangs[name].workload for name in step.refused}
        holders |= {name for name in cut if self._model.workloads[name].is_interdependent}
        return Suspects(order, tuple(name for name in order if name in step.stopped), tuple(sorted(holders)))

    def _clear(self, entries: list[_Entry], holders: set[str], forced: set[str]) -> _Round:
        """Return what is left after clearing the gangs that find room beside the ``holders``."""
        rules, claims = self._rules, [each.claim for each in entries]
        held = [each for each in entries if each.workload in holders]
        rivals, lacking = [each.holding for each in held if each.holding], [each.lacking for each in held]
        unsure = forced | {each.claim.name for each in entries if self._is_irregular(each)}
        refused = self._refused(entries, stopped := self._stopped(claims, rivals, unsure, forced))
        stopped |= refused
        names = stopped | rules.not_admitted([each.name for each in claims if each.name not in stopped], stopped)
        short = rules.short_to_finish(self._room, lacking, rivals, claims) | unsure | refused
        short.update(filter(self._may_hold_before_admission, names - stopped))
        short |= self._room.short_of_nodes(lacking, rivals, stuck=True)
        workloads = {each.workload for each in entries if each.claim.name in names}
        return _Round(
            workloads, {each.workload for each in held if each.claim.name in short} & workloads, stopped, refused
        )

    def _is_irregular(self, entry: _Entry) -> bool:
        return not self._rules.is_regular(self._now.left[entry.claim.name]) or self._may_stall(entry.workload)

    def _stopped(self, claims: list[Claim], rivals: list[Claim], unsure: set[str], forced: set[str]) -> set[str]:
        """Return the gangs that may lack quota or nodes beside the ``rivals``."""
        stopped = self._rules.short_of_quota(self._room, claims, rivals) | forced
        for name in sorted((self._room.short_of_nodes(claims, rivals) | unsure) - stopped):
            is_alone = {*(each.name for each in rivals), *self._now.coming} <= {name}
            if not (is_alone and name in self._repeatable and self._starts_alone(name)):
                stopped.add(name)
        return stopped

    @cached_property
    def _repeatable(self) -> set[str]:
        """The gangs for which one run beside the services stands for all. Others may have put pods elsewhere before."""
        found = set()
        for each in self._all:
            app, shapes = self._now.left[each.claim.name], {shape for shape, _ in each.claim.asks}
            if self._model.scheduler.has_tied_pods(app):
                continue
            is_equal = len(shapes) == 1 and not any(s.neighbours and s.neighbours.has_required_rules for s in shapes)
            if (is_equal and not app.all_topology) or not (each.holding and (each.holding.asks or each.holding.held)):
                found.add(each.claim.name)
        return found

    def _may_stall(self, name: str) -> bool:
        """Return whether its late pods may never be created, although there is room for all its pods."""
        workload = self._model.workloads[name]
        if not workload.is_ordered:
            return False
        is_blocked = any(map(is_held, self._state.members[name][0]))
        return is_blocked or (workload.has_stages and may_stay(self._model, name))

    def _may_hold_before_admission(self, name: str) -> bool:
        """A workload with one gang gets no pod until that gang is admitted."""
        workload = self._state.gangs[name].workload
        return bool(self._state.members[workload][0][1:] or self._state.pods_of(workload))

    def _awaits_pods(self, gang: Gang) -> bool:
        """Return whether some of its pods have yet to pass a ResourceQuota."""
        has_more = gang.uncreated or self._model.workloads[gang.workload].late
        return bool(has_more and self._model.admission.quotas_of(gang.name))

    def _may_strand(self, gang: Gang, rivals: Collection[Gang]) -> bool:
        """Return whether the last pods of a Job may find no node after its others have succeeded."""
        model = self._model
        if not (gang.name in self._now.left and model.workloads[gang.workload].ends_by_pod):
            return False
        if gang.definition.is_gang and gang.status.minimum > 1 and not model.scheduler.counts_succeeded_pods:
            return gang.status.minimum < sum(group.max_pods for group in gang.definition.task_groups)
        return gang.has_started and not self.can_grow(gang.name, {each.workload for each in rivals})

    def _refused(self, entries: Collection[_Entry], blocked: Collection[str]) -> set[str]:
        """Return the gangs whose pods a ResourceQuota may refuse for ever."""
        state, admission, workloads = self._state, self._model.admission, self._model.workloads
        own = [state.gangs[each.claim.name] for each in entries]
        if not (waiting := [gang for gang in own if self._awaits_pods(gang)]):
            return set()
        keeping = {gang.workload for gang in own if gang.name in blocked or workloads[gang.workload].is_interdependent}
        keeping.update(name for name in state.members if may_stay(self._model, name))
        keeping.update(gang.workload for gang in state.gangs.values() if is_held(gang) or self._may_strand(gang, own))
        found = set()
        for gang in waiting:
            last = state.without_workloads(state.members.keys() - keeping - {gang.workload})
            room, is_whole = admission.room(last), workloads[gang.workload].is_interdependent
            others = (g for g in last.gangs.values() if g is not gang or is_whole)
            wanted = [(g.name, group, count) for g in others for group, count in g.uncreated.items()]
            wanted += [] if is_whole or gang.waiting else [(gang.name, next(iter(gang.uncreated)), 1)]
            shared = set(admission.quotas_of(gang.name))
            if any(
                admission.take(room, *each) < each[2] for each in wanted if shared & {*admission.quotas_of(each[0])}
            ):
                found.add(gang.name)
        return found

    def _entries(self, workload: Workload) -> list[_Entry]:
        state, found = self._state, list[_Entry]()
        pods = [pod for pod in state.pods_of(workload.name) if pod.name not in self._fixed and not is_spare(pod)]
        own = demands(self._rules, state, workload)
        for each in own:
            whole = replace(self._claim(each.gang, each.needed), bound=() if found else pods)
            lacking, holding = whole, None
            if each.held == each.needed and not each.has_two_steps:
                holding = replace(whole, asks=[], held=whole.asks) if own[1:] else whole
            elif each.has_two_steps:
                first = self._claim(each.gang, each.held).asks
                holding = replace(whole, asks=[], held=first)
                lacking = replace(whole, asks=self._claim(each.gang, each.needed - each.held).asks, held=first)
            elif pods:
                holding = replace(whole, asks=[])
            found.append(_Entry(workload.name, whole, holding, lacking))
        return found

    def _claim(self, gang: str, counts: Counter[str]) -> Claim:
        return self._room.claim(gang, lambda group: counts[group.name])
