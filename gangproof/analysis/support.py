"""Decides whether the model supports an answer about a gang. Every command asks here.

Whatever is not modelled arrives as a caveat. Its effects say which answers it puts in doubt, for the gang that it
names, or for every gang if it names none.
"""

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from functools import cached_property
from typing import Final

from gangproof.analysis.doubt_kinds import DoubtCode, doubt_from
from gangproof.runtime.diagnostic import Diagnostic
from reference.cluster import Caveat, Cluster, Effect, GangStatus, Reason, ReasonCode, RunningPod, TaintEffect
from reference.cluster.empty_nodes import may_hold_minimum
from reference.cluster.node import NODE_LOSS
from reference.cluster.reasons import MAY_EXIST, CaveatCode
from reference.cluster.status import Lifetime
from reference.framework.neighbourhood import selects

PATIENCE_MINUTES: Final = 5
"""A scheduler that leaves a gang pending for longer does not think that it fits."""

EXPECTED_RIVAL: Final = "expected rival"
"""The subject of a caveat about a gang that may lose its room to ``Cluster.expected``, unless it starts at once."""
EXPECTED_PREEMPTOR: Final = "expected preemptor"
OVERDUE_EVICTION: Final = "overdue eviction"
CONTRADICTION: Final = "contradiction"

_BLOCKING: Final = Effect.BLOCKS | Effect.BLOCKS_LATER | Effect.TERMINATES
_DEFAULTED: Final = Effect.ASSUMES | Effect.HIDES_USAGE
_SHARED_DEVICES: Final = ("volcano.sh/", "huawei.com/")
_VGPU: Final = "volcano.sh/vgpu-number"
_OF_A_VGPU: Final = ("volcano.sh/vgpu-memory", "volcano.sh/vgpu-cores")
"""Some releases of Volcano leave these to the vGPU plugin, which reads the cards from an annotation of the node."""
_VGPU_RULES: Final = "Volcano's vGPU plugin is not modelled"
_REFUSALS: Final = frozenset({ReasonCode.MISSING_QUEUE, ReasonCode.QUEUE_CLOSED, ReasonCode.REJECTED})
ON_PURPOSE: Final = (ReasonCode.SUSPENDED, ReasonCode.GATED)
_BEHIND_OTHERS: Final = (ReasonCode.QUOTA_HELD, ReasonCode.QUEUE_ORDER)
_QUOTA_IN_USE: Final = (ReasonCode.QUOTA, ReasonCode.QUOTA_HELD, ReasonCode.FAIR_SHARE)
_NOT_ENQUEUED: Final = (ReasonCode.OVERCOMMIT, ReasonCode.QUOTA_HELD)
NODE_CONDITIONS: Final = frozenset(
    {
        *NODE_LOSS,
        *(
            f"node.kubernetes.io/{n}"
            for n in ("disk-pressure", "memory-pressure", "network-unavailable", "pid-pressure")
        ),
    }
)
"""The taints that Kubernetes removes when a node recovers."""


class Support:
    """The doubts about one cluster. The text of each is a sentence without its full stop. None means no doubt."""

    def __init__(self, cluster: Cluster, caveats: Iterable[Caveat]) -> None:
        self._cluster, self._gangs = cluster, cluster.gangs()
        self._caveats: dict[str, list[Caveat]] = {}
        for each in caveats:
            self._caveats.setdefault(each.gang, []).append(each)

    def without(self, code: CaveatCode, *others: CaveatCode) -> Support:
        """Return the doubts that remain if the caveats with these codes do not apply."""
        caveats = (caveat for own in self._caveats.values() for caveat in own)
        return Support(self._cluster, (caveat for caveat in caveats if caveat.code not in (code, *others)))

    def _caveats_of(self, gang: str) -> list[Caveat]:
        return [*self._caveats.get(gang, ()), *self._caveats.get("", ())]

    @cached_property
    def _waiting(self) -> set[str]:
        real = {pod.application for pod in self._cluster.running if not pod.is_placeholder}
        reserving = {pod.application for pod in self._cluster.running if pod.is_placeholder} - real
        return {*(app.name for app in self._cluster.applications), *self._cluster.on_hold(), *reserving}

    def is_waiting(self, gang: str) -> bool:
        """Return whether a gang has pods that need a node, or only placeholders."""
        return gang in self._waiting or any(Effect.ADDS_PODS in each.effects for each in self._caveats.get(gang, ()))

    def against_start(self, gang: str, *, at_once: bool = False) -> Diagnostic | None:
        """Return why we cannot say that the gang starts, which it does in the model either ``at_once`` or later."""
        return next(map(doubt_from, self.blocking(gang, at_once=at_once)), None)

    def blocking(self, gang: str, *, at_once: bool = False) -> Iterator[Caveat]:
        """Yield all the caveats that ``against_start`` could name."""
        ignored = Effect.BLOCKS_LATER if at_once else Effect.NONE
        return (caveat for caveat in self._caveats_of(gang) if self._blocks(caveat.effects & ~ignored, gang))

    def may_stay_pending(self, gang: str) -> bool:
        """Return whether something may block the gang without ending it. A terminated Job gives up what it holds."""
        return any(self._blocks(each.effects & ~Effect.TERMINATES, gang) for each in self._caveats_of(gang))

    def may_block(self, caveat: Caveat, name: str) -> bool:
        """Return whether what a caveat describes could keep the gang from starting."""
        return self._blocks(caveat.effects, name)

    def _blocks(self, effects: Effect, name: str) -> bool:
        return any(self._blocks_by(effect, self._gangs[name]) for effect in effects)

    def _blocks_by(self, effect: Effect, gang: GangStatus) -> bool:
        match effect:
            case Effect.BLOCKS_WITHOUT_CONTROLLER:
                return gang.controller is None
            case Effect.BLOCKS_SHARED_DEVICES:
                groups = gang.definition.task_groups
                return any(key.startswith(_SHARED_DEVICES) for group in groups for key in group.min_resource)
            case Effect.PROTECTS_VICTIMS:
                return any(self._may_be_victim(pod, gang) for pod in (*self._cluster.running, *self._cluster.foreign))
            case Effect.SKIPS_ADMISSION:
                return len(self._waiting) > 1
            case Effect.BLOCKS_ADMISSION:
                return not gang.holds_quota
            case Effect.BLOCKS_PLACEHOLDERS:
                yunikorn = self._cluster.settings.yunikorn
                return not (yunikorn and gang.name in yunikorn.without_placeholders)
        return effect in _BLOCKING

    def _may_be_victim(self, pod: RunningPod, gang: GangStatus) -> bool:
        app, volcano = gang.definition, self._cluster.settings.volcano
        if volcano is None:
            return pod.priority < app.priority
        return bool(pod.queue) and pod.application != app.name and bool({"preempt", "reclaim"} & {*volcano.actions})

    def against_starting_now(self, name: str) -> Diagnostic | None:
        """Return why we cannot say that the gang starts at once, although it does in the model."""
        delays = (doubt_from(each) for each in self._caveats_of(name) if each.code is CaveatCode.WAITING_RIVAL)
        return self.against_start(name, at_once=True) or self._contradiction(name) or next(delays, None)

    def against_waiting_now(self, name: str, reason: Reason) -> Diagnostic | None:
        """Return why we cannot say that the gang does not start at once, although it does not in the model."""
        if MAY_EXIST in reason.details:
            return Diagnostic(
                DoubtCode.MISSING_OBJECT, f"the cluster may have the {reason.details['kind']} that the input lacks"
            )
        if is_permanent(reason) or is_deliberate(reason):
            return next(
                (doubt_from(each) for each in self._caveats_of(name) if Effect.LIFTS_HOLD in each.effects), None
            )
        return next((doubt_from(each) for each in self._caveats_of(name) if self._may_admit(each, name, reason)), None)

    def _may_admit(self, caveat: Caveat, name: str, reason: Reason) -> bool:
        may_get_quota = Effect.FREES_QUOTA in caveat.effects and reason.code in _QUOTA_IN_USE
        if (may_get_quota or Effect.ADMITS_IF_POSSIBLE in caveat.effects) and not exceeds_limit(reason):
            return may_hold_minimum(self._cluster.nodes, self._gangs[name].definition)
        return Effect.ADMITS in caveat.effects

    def against_pending_now(self, name: str, reason: Reason, *, is_hopeless: bool = False) -> Diagnostic | None:
        """Return why we cannot say that the present cycle leaves the gang pending for this reason.

        Work that may end some day, as at a deadline, changes its outlook but not this cycle. Room does not lift a hold.
        """
        doubt = self.against_waiting_now(name, reason)
        if doubt or name in self._holds:
            return doubt
        if is_permanent(reason):  # the limit may not apply to this gang, as under another configuration
            return next(
                (doubt_from(each) for each in self._caveats.get(name, ()) if Effect.ADMITS in each.effects), None
            )
        return self._before_work_ends._against_cause(name, reason, is_hopeless=is_hopeless)

    @cached_property
    def _holds(self) -> Mapping[str, Reason]:
        return self._cluster.on_hold()

    @cached_property
    def _before_work_ends(self) -> Support:
        caveats = (caveat for own in self._caveats.values() for caveat in own)
        return Support(self._cluster, (caveat for caveat in caveats if caveat.effects != Effect.FREES_ROOM))

    def contradictions(self, starting: Callable[[], Collection[str]]) -> tuple[Caveat, ...]:
        """Name the gangs that start at once in the model, although the cluster has left them pending.

        Something that we do not know blocks them. ``starting`` is called only if some gang has waited.
        """
        doubts = {name: text for name in self._waiting & self._gangs.keys() if (text := self._contradiction(name))}
        names = sorted(doubts.keys() & starting()) if doubts else ()
        return tuple(Caveat(CONTRADICTION, doubts[name].message, name) for name in names)

    def _contradiction(self, name: str) -> Diagnostic | None:
        gang, now = self._gangs[name], self._cluster.taken_at
        report = f", and reports: {gang.message}" if gang.message else ""
        created = gang.definition.created
        if (
            now
            and created
            and (minutes := (now - created) // 60_000_000) >= PATIENCE_MINUTES
            and self._has_waited(name)
        ):
            return _contradicted(name, f" for {minutes} minutes{report}")
        for each in self._caveats_of(name):
            explains_refusal = each.effects & (_DEFAULTED if each.gang else Effect.HIDES_USAGE)
            if Effect.STALE in each.effects or (gang.message and explains_refusal):
                return _contradicted(name, f"{report} ({each.text})")
        if gang.message and self._uses_vgpus(name):
            return _contradicted(name, f"{report} ({_VGPU_RULES})")
        return None

    def _uses_vgpus(self, name: str) -> bool:
        asks = any(_VGPU in group.min_resource for group in self._gangs[name].definition.task_groups)
        return asks and any(node.capacity.amount(_VGPU) for node in self._cluster.nodes)

    def _may_lack_vgpu_share(self, name: str, reason: Reason) -> bool:
        """If the reason names no resource, it is enough that a node could hold the rest of the pod's request."""
        if "resource" in reason.details or reason.code is not ReasonCode.NO_NODE_FITS or name not in self._gangs:
            return reason.details.get("resource") in _OF_A_VGPU
        return any(
            all(key in _OF_A_VGPU or asked <= node.capacity.amount(key) for key, asked in group.min_resource.items())
            for group in self._gangs[name].definition.task_groups
            if any(map(group.min_resource.amount, _OF_A_VGPU))
            for node in self._cluster.nodes
            if node.admits(group.constraints)
        )

    def _has_waited(self, name: str) -> bool:
        """The remainder of an old gang may be new, unless the scheduler has refused it."""
        gang = self._gangs[name]
        return bool(gang.message) or not (name in self._bound or _awaits_earlier_jobs(gang))

    @cached_property
    def _bound(self) -> set[str]:
        return {pod.application for pod in self._cluster.running}

    def against_refusal(self, name: str, reason: Reason, *, is_hopeless: bool = False) -> Diagnostic | None:
        """Return why we cannot say that the gang stays pending for this reason. If hopeless, it does so alone too."""
        if reason.code is ReasonCode.UNSUPPORTED:
            return Diagnostic(DoubtCode.UNSUPPORTED_GANG, f"gangproof does not model {name}: {reason}")
        return self._held_blocker(name, reason) or self._against_cause(name, reason, is_hopeless=is_hopeless)

    def _against_cause(self, name: str, reason: Reason, *, is_hopeless: bool) -> Diagnostic | None:
        if self._may_lack_vgpu_share(name, reason) and self._uses_vgpus(name):
            text = f"{_VGPU_RULES}, and may count the memory and cores of cards that nodes do not list as resources"
            return Diagnostic(DoubtCode.VGPU, text)
        return self._lifting_caveat(name, reason, is_hopeless=is_hopeless) or self._affinity_to_other_work(name)

    def _held_blocker(self, name: str, reason: Reason) -> Diagnostic | None:
        if reason.code in _BEHIND_OTHERS:
            for other, hold in self._holds.items():
                if "check" in hold.details and self._gangs[other].holds_quota:
                    text = f"{other} keeps its quota only until admission check {hold.details['check']} is answered"
                    return Diagnostic(DoubtCode.BEHIND_HOLD, text)
        if "after" in reason.details:
            for other, hold in self._holds.items():
                if not is_permanent(hold) and _are_jobs_of_one_set(self._gangs[name], self._gangs[other]):
                    text = f"its pods are created only after those of {other}, which is on hold: {hold}"
                    return Diagnostic(DoubtCode.BEHIND_HOLD, text)
        return None

    @cached_property
    def _freeing(self) -> list[Caveat]:
        """The caveats of one gang that can leave room for any other."""
        effects = Effect.SKIPS_EVICTION | Effect.FREES_ROOM
        return [caveat for own in self._caveats.values() for caveat in own if caveat.effects & effects]

    def _lifting_caveat(self, name: str, reason: Reason, *, is_hopeless: bool) -> Diagnostic | None:
        for each in self._freeing:
            may_not_evict = Effect.SKIPS_EVICTION in each.effects and reason.code is ReasonCode.PREEMPTED
            if may_not_evict or (Effect.FREES_ROOM in each.effects and (each.gang == name or not is_hopeless)):
                return doubt_from(each)
        for each in self._caveats_of(name):
            is_unfiltered = Effect.SKIPS_FILTERS in each.effects and reason.code is ReasonCode.NO_NODE_FITS
            may_pass = Effect.SKIPS_ADMISSION in each.effects and reason.code in _NOT_ENQUEUED
            is_misplaced = Effect.MOVES_PODS in each.effects and not is_hopeless
            if is_unfiltered or may_pass or is_misplaced or self._may_admit(each, name, reason):
                return doubt_from(each)
        return None

    def _affinity_to_other_work(self, name: str) -> Diagnostic | None:
        groups, cluster = self._gangs[name].definition.task_groups, self._cluster
        if not (selectors := [term.selector for group in groups for term in group.neighbours.affinity]):
            return None
        others = [p.neighbours for p in cluster.running if p.application != name and p.lifetime is not Lifetime.SERVICE]
        others += [g.neighbours for app in cluster.applications if app.name != name for g in app.task_groups]
        if not any(selects(selector, other) for selector in selectors for other in others):
            return None
        return Diagnostic(DoubtCode.AFFINITY, f"{name} has pod affinity to other work, so the answer depends on timing")

    def eviction_doubts(self) -> Iterator[Diagnostic]:
        """Yield why we cannot say that every gang keeps its minimum."""
        shrinking = Effect.EVICTS | Effect.SPLITS_GANG
        yield from (doubt_from(each) for own in self._caveats.values() for each in own if each.effects & shrinking)
        volcano = self._cluster.settings.volcano
        has_gangs = any(each.definition.is_gang and each.minimum > 1 for each in self._gangs.values())
        if has_gangs and self._waiting and (volcano is None or {"preempt", "reclaim"} & {*volcano.actions}):
            choosing = (each for each in self._caveats_of("") if Effect.CHOOSES_VICTIMS in each.effects)
            yield from (doubt_from(each, f"{each.text}, and may choose victims") for each in choosing)
        yield from self._lost_node_doubts()

    def _lost_node_doubts(self) -> Iterator[Diagnostic]:
        """Pods tolerate an unreachable node for five minutes by default."""
        nodes = self._cluster.nodes
        lost = {n.name: t for n in nodes for t in n.taints if t.effect is TaintEffect.NO_EXECUTE and t.key in NODE_LOSS}
        if not lost:
            return
        for pod in self._cluster.running:
            gang = self._gangs.get(pod.application)
            if pod.node in lost and gang and gang.definition.is_gang and gang.minimum > 1 and not pod.is_terminating:
                text = f"{gang.name} has a pod on {pod.node}, whose taint {lost[pod.node].key} may evict it"
                yield Diagnostic(DoubtCode.LOST_NODE, text)

    def unread_work_doubts(self) -> Iterator[Diagnostic]:
        """Yield why there may be waiting gangs that the model does not have."""
        return (doubt_from(each) for each in self._caveats.get("", ()) if each.subject in self._cluster.unread_work)

    def uncompared_release(self) -> Diagnostic | None:
        """Return why no violation that follows from the scheduler's rules is certain."""
        general = self._caveats.get("", ())
        return next((doubt_from(each) for each in general if each.code is CaveatCode.RELEASE_UNCOMPARED), None)

    def started_by_release(self, name: str) -> Diagnostic | None:
        """Return why the user's release may start a gang that stays pending in the model."""
        caveats = self._caveats.get(name, ())
        return next((doubt_from(each) for each in caveats if each.code is CaveatCode.RELEASE_ADMITS), None)

    def quota_doubts(self) -> Iterator[Diagnostic]:
        """Yield why we cannot say that every quota is honoured."""
        return (doubt_from(each) for each in self._caveats.get("", ()) if Effect.EXCEEDS_QUOTA in each.effects)


def _contradicted(gang: str, evidence: str) -> Diagnostic:
    text = f"{gang} fits in gangproof's model, but the cluster has left it pending{evidence}"
    return Diagnostic(DoubtCode.CONTRADICTION, text)


def _awaits_earlier_jobs(gang: GangStatus) -> bool:
    """Return whether its JobSet has yet to create the pods that it lacks. No scheduler has seen those."""
    controller = gang.controller
    if controller is None or not (controller.creation.depends_on and controller.creation.late):
        return False
    return gang.succeeded > 0 or all(group.name in controller.creation.late for group in gang.definition.task_groups)


def _are_jobs_of_one_set(*gangs: GangStatus) -> bool:
    return len({each.controller and each.controller.creation.job_set for each in gangs}) == 1


def victim_races(caveats: Iterable[Caveat]) -> dict[str, str]:
    """Return the gangs whose start depends on the order in which victims stop, each with such an order in words."""
    return {each.gang: each.text for each in caveats if each.code is CaveatCode.VICTIM_ORDER}


def exceeds_limit(hold: Reason) -> bool:
    """Return whether the hold is for a limit that the gang would exceed even on its own."""
    return {"limit", "needed"} <= hold.details.keys() and int(hold.details["needed"]) > int(hold.details["limit"])


def is_permanent(hold: Reason) -> bool:
    """Return whether the gang cannot start unless someone changes it or its queue."""
    return (hold.code in _REFUSALS and MAY_EXIST not in hold.details) or exceeds_limit(hold)


def is_deliberate(hold: Reason) -> bool:
    """Return whether a user or a controller keeps the gang back on purpose."""
    return hold.code in ON_PURPOSE and "check" not in hold.details


def unhealthy_nodes(cluster: Cluster) -> list[str]:
    """Return the nodes with a taint that Kubernetes removes when the node recovers."""
    return [node.name for node in cluster.nodes if any(taint.key in NODE_CONDITIONS for taint in node.taints)]
