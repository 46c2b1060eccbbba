"""The work that may remain in a state at rest: services, and the workloads that counting does not clear."""

from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass

from gangproof.analysis.proofs.demands import demands
from gangproof.analysis.verification.bounds import Room
from gangproof.analysis.verification.claims import Shape, replacement
from gangproof.analysis.verification.inventory import may_stay
from gangproof.analysis.verification.quotas import Quota
from gangproof.analysis.verification.rules import Rules
from gangproof.analysis.verification.victims import Victims
from reference.cluster import Application, RunningPod, TaskGroup
from reference.cluster.status import Lifetime
from reference.dynamics import Model
from reference.dynamics.pods import is_held
from reference.dynamics.workloads import is_spare


@dataclass(frozen=True, eq=False)
class Pods:
    """Equal pods of one gang whose nodes are not known."""

    gang: str
    group: str
    shape: Shape
    limits: tuple[Quota, ...]
    application: str
    count: int
    needed: int = 0
    """With this many of each of its ``Pods``, the workload lacks none."""
    most: int = 0
    """The most that it holds while it lacks one."""
    prompt: int = 0
    """How many are sure to be requested, whatever happens to its other pods."""


@dataclass(frozen=True, eq=False)
class RemainingWork:
    """One workload. Its ``bound`` pods keep their nodes as long as it remains."""

    name: str
    pods: Sequence[Pods]
    bound: Sequence[RunningPod] = ()
    may_lack: bool = False
    stays: bool = False
    """Whether it may remain although it lacks no pod."""
    is_unsure: bool = False
    """Whether it may lack a pod although nodes and limits have room."""


class Remaining:
    """``suspects`` are the gangs that counting does not clear, and the ``unsure`` ones may wait for any reason.

    If evictions end, victims may have any part of their pods, on any nodes. Otherwise the gangs that evictions can
    reach must be ``unsure``.
    """

    def __init__(
        self, model: Model, rules: Rules, victims: Victims, suspects: Collection[str], unsure: Collection[str]
    ) -> None:
        self._model, self._state, self._now, self._victims = model, model.snapshot, rules.inventory, victims
        self.rules, state, now = rules, model.snapshot, rules.inventory
        self._moved = victims.workloads if rules.evictions_end() else set()
        names = {pod.name for name in self._moved for pod in state.pods_of(name)}
        loose = _displaced_outside(rules, names) if rules.evictions_end() else []
        owners = [n for n, pods in (*now.pods.items(), *now.outside.items()) if any(p.name in names for p in pods)]
        self.room = Room(now, moving=[*owners, *loose])
        self._fixed = {pod.name for pod in (*self.room.fixed, *now.cluster.foreign)} - names
        self._unsure = {*unsure, *self._stopped_otherwise(suspects)}
        waiting = {state.gangs[name].workload for name in suspects}
        found = (self._work(name, is_suspect=name in waiting) for name in state.members)
        self.work = [each for each in found if each.may_lack or (each.stays and (each.pods or each.bound))]
        if loose:
            pods = [now.outside[name][0] for name in loose]
            self.work.append(RemainingWork("", self._replacements(pods), [*filter(self._is_astray, pods)], stays=True))
        self.transient = [pod for pod in (*self.room.fixed, *now.cluster.foreign) if self._may_end(pod)]
        """The pods that ``room`` counts as fixed, although they may be gone."""

    def _may_end(self, pod: RunningPod) -> bool:
        gang = self._state.gangs.get(pod.application)
        name = self._state.others[pod.name][0] if pod.name in self._state.others else gang.workload if gang else ""
        if pod.name in self._victims.evictable or name in self._victims.workloads:
            return True
        if name not in self._state.members:
            return bool(pod.queue)
        gangs, others = self._state.members[name]
        controllers = (*(each.status.controller for each in gangs), *(each.controller for each in others))
        is_limited = any(each and each.limits.active_seconds for each in controllers) or any(
            g.lacks_pods for g in gangs
        )
        return is_limited or self._model.workloads[name].lifetime is not Lifetime.SERVICE

    def _stopped_otherwise(self, suspects: Collection[str]) -> set[str]:
        """Return the suspects that a share may stop, or that may hold pods while they are not admitted."""
        state = self._state
        members = ((name, state.gangs[name].workload) for name in suspects)
        begun = [name for name, own in members if state.members[own][0][1:] or state.pods_of(own)]
        return self.rules.short_of_share(suspects) | self.rules.not_admitted(begun, suspects)

    def _work(self, name: str, *, is_suspect: bool) -> RemainingWork:
        stays, pods = may_stay(self._model, name), self._state.pods_of(name)
        is_victim = name in self._moved and (stays or name in self._victims.stuck or (is_suspect and bool(pods)))
        if not (is_victim or is_suspect or stays):
            return RemainingWork(name, ())
        gangs = [gang for gang in self._state.members[name][0] if gang.name in self._now.left]
        is_rejected = any(self.rules.rejects(gang.name) for gang in gangs)
        if is_rejected and not (pods or gangs[1:] or gangs[0].uncreated or self._model.workloads[name].late):
            return RemainingWork(name, (), may_lack=is_suspect, is_unsure=True)
        bound = [pod for pod in pods if pod.name not in self._fixed and not is_spare(pod)]
        is_unsure = is_rejected or self._is_unsure(name) or (is_victim and self._victims.may_not_return(name))
        if is_victim:
            odd = [pod for pod in bound if self._is_astray(pod)]
            return RemainingWork(name, [*self._all_pods(name)], odd, may_lack=True, stays=stays, is_unsure=is_unsure)
        return RemainingWork(name, [*self._new_pods(name, stays=stays)], bound, is_suspect, stays, is_unsure)

    def _is_unsure(self, name: str) -> bool:
        model, gangs = self._model, self._state.members[name][0]
        if model.workloads[name].is_ordered or any(is_held(g) or g.name in self._unsure for g in gangs):
            return True
        if any(model.admission.quotas_of(gang.name) for gang in gangs):
            return True
        apps = (self._now.gangs[gang.name].definition for gang in gangs)
        return any(app.all_topology or not self.rules.is_regular(app) for app in apps) or any(
            self.rules.may_reserve(gang.name) for gang in gangs if gang.name in self._now.left
        )

    def _is_astray(self, pod: RunningPod) -> bool:
        """Return whether the pod holds other room than its replacement could."""
        gang = self._now.gangs.get(pod.application) if pod.name not in self._state.others else None
        groups = [g for g in gang.definition.task_groups if g.name == pod.task_group] if gang else [replacement(pod)]
        return not any(
            g.pod_resource == pod.resources and pod.node in self.room.filters.eligible(g.constraints) for g in groups
        )

    def _new_pods(self, name: str, *, stays: bool) -> Iterator[Pods]:
        workload = self._model.workloads[name]
        for each in demands(self.rules, self._state, workload):
            app = self._now.left[each.gang]
            for group in app.task_groups:
                needed = each.needed[group.name]
                has_timer = self.rules.has_timer(app.name) and needed == group.min_member and not stays
                count = needed if has_timer else group.max_pods  # it asks for more only once it runs
                prompt = min(needed, group.min_member) if app.is_gang else needed
                prompt *= (app.name, group.name) not in workload.late
                most = each.held[group.name] if workload.is_interdependent else 0
                if count:
                    yield self._pods(app, group, count, needed, most, prompt)

    def _all_pods(self, name: str) -> Iterator[Pods]:
        gangs, others = self._state.members[name]
        for app in (self._now.gangs[gang.name].definition for gang in gangs):
            yield from (self._pods(app, g, g.max_pods, g.max_pods, g.max_pods, 0) for g in app.task_groups)
        yield from self._replacements(others)

    def _replacements(self, pods: Collection[RunningPod]) -> list[Pods]:
        kinds = Counter(
            (self.room.filters.shape(replacement(pod)), self.rules.limits(pod.queue, pod.user)) for pod in pods
        )
        return [
            Pods(gang="", group="", shape=shape, limits=limits, application="", count=count, needed=count, most=count)
            for (shape, limits), count in kinds.items()
        ]

    def _pods(self, app: Application, group: TaskGroup, *counts: int) -> Pods:
        limits = self.rules.limits(app.queue, app.user)
        return Pods(app.name, group.name, self.room.filters.shape(group), limits, app.counts_as, *counts)


def _displaced_outside(rules: Rules, counted: Collection[str]) -> list[str]:
    """Return the owners of the pods outside the queues that may move to another node, and are not ``counted``."""
    outside = rules.inventory.outside
    owners = (name for name in sorted(rules.displaced) if name in outside)
    return [name for name in owners if not any(pod.is_pinned or pod.name in counted for pod in outside[name])]
