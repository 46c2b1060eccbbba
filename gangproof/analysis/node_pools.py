"""Decides whether a node autoscaler may end a refusal, and otherwise says what stops each pool.

No launch is simulated. A pool that may add a fitting node only makes the answer unknown.
"""

import contextlib
from collections.abc import Collection, Iterator
from typing import Final

from gangproof.analysis.doubt_kinds import DoubtCode
from gangproof.analysis.slots import room
from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.budget import Budget, Exhausted
from gangproof.analysis.verification.results import Violation
from gangproof.analysis.verification.runs import DefaultRuns, cause_of
from gangproof.runtime.diagnostic import Diagnostic
from reference.cluster import Application, Cluster, Operator, Reason, ReasonCode, Requirement, TaskGroup
from reference.cluster.amounts import resource_name, show
from reference.cluster.node import taint_text
from reference.cluster.node_pool import NODES, NodePool
from reference.cluster.status import Lifetime, required_pods
from reference.dynamics import State, variants

_FOR_NODES: Final = frozenset(
    {
        ReasonCode.NO_NODE_FITS,
        ReasonCode.NO_TOPOLOGY_DOMAIN,
        ReasonCode.NODE_RESERVED,
        ReasonCode.PREDICATE_CACHE,
        ReasonCode.FAIR_SHARE,
        ReasonCode.OVERCOMMIT,
    }
)
_SHOWN: Final = 2


def is_for_nodes(cluster: Cluster, cause: Reason) -> bool:
    """Return whether more nodes may lift a refusal. A quota that no queue states is derived from the nodes."""
    is_timeout = cause.code is ReasonCode.PLACEHOLDER_TIMEOUT and "cause" in cause.details
    code = ReasonCode(cause.details["cause"]) if is_timeout else cause.code
    if code not in (ReasonCode.QUOTA, ReasonCode.QUOTA_HELD):
        return code in _FOR_NODES
    queue, resource = str(cause.details.get("queue", "")), str(cause.details.get("resource"))
    if cluster.settings.kueue or not queue or "limit" not in cause.details:
        return False
    return all(each.maximum.get(resource) != cause.details["limit"] for each in cluster.queues.path(queue))


def requirement_text(rule: Requirement) -> str:
    """Format a requirement like a label selector."""
    if rule.operator is Operator.IN and len(rule.values) == 1:
        return f"{rule.key}={rule.values[0]}"
    if rule.operator is Operator.EXISTS:
        return rule.key
    return f"{rule.key} {rule.operator.value}" + (f" ({', '.join(rule.values)})" if rule.values else "")


class _Supply:
    """What the pools can do for the pods that a gang lacks in one state."""

    def __init__(self, pools: Collection[NodePool], gang: Application, state: State) -> None:
        self._pools, self._gang, nodes = pools, gang, state.base.nodes
        self._room = {group.name: room(nodes, group) for group in gang.task_groups}
        pods = (*state.pods.values(), *state.base.foreign)
        busy = {pod.node for pod in pods if not (pod.is_pinned and pod.lifetime is Lifetime.SERVICE)}
        members = {name for pool in pools if pool.limits for name in pool.members}
        own = (node for node in nodes if node.name in members)
        kept = {n.name for n in own if n.name in busy or any(room([n], group) for group in gang.task_groups)}
        self._idle = members - kept
        """The nodes that an autoscaler may replace, or that are drained already."""

    def _obstacles(self, pool: NodePool, group: TaskGroup) -> Iterator[str]:
        if pool.is_stopped:
            yield pool.remark
        yield from (f"makes no node with the label {requirement_text(each)}" for each in pool.unmet(group.constraints))
        yield from (f"makes no node with enough {resource_name(each)}" for each in pool.too_small(group.pod_resource))
        yield from (f"has the taint {taint_text(each)}" for each in pool.untolerated(group.constraints))

    def _short(self, *, with_pools: bool) -> list[TaskGroup]:
        """Return the groups that lack room, unless the gang can do without their missing pods."""
        gang, fit = self._gang, dict(self._room)
        if with_pools:
            for group in gang.task_groups:
                fit[group.name] += sum(pool.slots(group, self._idle) for pool in self._pools)
        if sum(min(fit[group.name], group.max_pods) for group in gang.task_groups) < required_pods(gang):
            return [group for group in gang.task_groups if fit[group.name] < group.max_pods]
        return [group for group in gang.task_groups if fit[group.name] < group.min_member and not gang.composites]

    def helpful(self) -> list[NodePool]:
        """Return the pools that may add a node for the gang, if all pools together may be enough."""
        groups = () if self._short(with_pools=True) else self._short(with_pools=False) or self._gang.task_groups
        found = (pool for pool in self._pools if any(pool.slots(group, self._idle) for group in groups))
        return sorted(found, key=lambda pool: (pool.requirements is None, not pool.is_launching))

    def obstacles(self) -> list[str]:
        """Say what stops each pool. Those that come closest are first."""
        found = []
        for group in (self._short(with_pools=True) or self._gang.task_groups)[:1]:
            for pool in (each for each in self._pools if each.kind != "NodeClaim"):
                own = list(self._obstacles(pool, group))
                limit = "" if own else pool.within_limits(group.pod_resource, self._idle)[1]
                if own or (limit and not (pool.is_launching and pool.kind == "node group")):
                    rank = len(own) + bool(pool.too_small(group.pod_resource)), pool.requirements is None
                    found.append((rank, f"{pool.title} {' and '.join(own) or _limit_text(pool, limit)}"))
        return list(dict.fromkeys(text for _, text in sorted(found, key=lambda pair: pair[0])))


def _limit_text(pool: NodePool, name: str) -> str:
    if name == NODES:
        return f"has {pool.used.amount(name)} of at most {pool.limits[name]} nodes"
    used, limit = (show(name, each.amount(name)) for each in (pool.used, pool.limits))
    return f"uses {used} of its limit of {limit} {resource_name(name)}"


def _in_words(pools: list[NodePool], gang: str) -> str:
    first = pools[0]
    if not first.kind:
        return f"{first.autoscaler} may add nodes for {gang}: {first.remark}"
    named = list(dict.fromkeys(each.title for each in pools if each.kind and each.autoscaler == first.autoscaler))
    titles = " or ".join(named[:_SHOWN])
    if len(named) > _SHOWN:
        titles += f" or {len(named) - _SHOWN} more"
    if first.is_launching:
        text = f"{first.autoscaler} is launching nodes that may fit {gang}, from {first.title}"
    else:
        text = f"{first.autoscaler} may add nodes for {gang}, from {titles}"
    if first.remark:
        return f"{text} ({first.title} {first.remark})"
    if first.requirements is None:
        return f"{text} (the input does not show what nodes they have)"
    return text


class NodePools:
    """The questions about one snapshot. A gang that is ``alone`` stays pending even as the only one."""

    def __init__(self, analysis: Analysis, budget: Budget) -> None:
        self._analysis, self._budget, self._pools = analysis, budget, analysis.cluster.node_pools
        kueue = analysis.cluster.settings.kueue
        self._checks = {each.name: each.admission_checks for each in kueue.queues} if kueue else {}
        self.may_grow = bool(self._pools) or any(self._checks.values())
        self._runs: dict[int, tuple[dict[str, str], list[State]]] = {}

    def awaited(self, name: str, *, alone: bool) -> str:
        """Return why new nodes may start a gang that stays pending in the model, or "". Raises Exhausted."""
        if not self.may_grow:
            return ""
        state = self._end(name, alone)
        if own := self._doubt(name, state, cause_of(state, name)):
            return own
        if alone or name not in state.gangs:
            return ""
        doubts, ends = self._without_awaiting(state)
        if state.gangs[name].workload in doubts or any(each.has_started(name) for each in ends):
            return f"{next(iter(doubts.values()))}, and {name} waits behind such work"
        return ""

    def _without_awaiting(self, state: State) -> tuple[dict[str, str], list[State]]:
        """Return the workloads that may get new nodes, and a run without them. Many gangs share one state."""
        if id(state) not in self._runs:
            doubts = {}
            for gang in (each for each in state.gangs.values() if each.lacks_pods):
                if text := self._doubt(gang.name, state, cause_of(state, gang.name)):
                    doubts[gang.workload] = text
            run = (
                DefaultRuns(self._analysis.model, self._budget).play(variants.without(state, doubts)) if doubts else ()
            )
            self._runs[id(state)] = doubts, list(run)
        return self._runs[id(state)]

    def against(self, violation: Violation) -> Diagnostic | None:
        """Return why new nodes may complete one of the gangs that each have a part of their pods."""
        state, reasons = self._analysis.model.snapshot, violation.reasons.items() if self._pools else ()
        doubts = (self._doubt(name, state, why, has_pods=True) for name, why in reasons)
        return next((Diagnostic(DoubtCode.NEW_NODES, doubt) for doubt in doubts if doubt), None)

    def explained(self, name: str, reason: Reason, *, alone: bool) -> Reason:
        """Add to the reason of a gang that stays pending why no pool helps."""
        with contextlib.suppress(Exhausted):
            state = self._end(name, alone) if self._pools else None
            if state and (supply := self._supply(name, state, cause_of(state, name))) and (why := supply.obstacles()):
                more = f"; {len(why) - _SHOWN} more" if len(why) > _SHOWN else ""
                text = f"{reason}; no node pool can help: {'; '.join(why[:_SHOWN])}{more}"
                longer = Reason(text, reason.code, **reason.details)
                return longer.with_gang_subject() if reason.has_gang_subject else longer
        return reason

    def _end(self, name: str, alone: bool) -> State:
        analysis = self._analysis
        if alone:
            return analysis.alone(name, self._budget)
        bad = analysis.starts.bad.get(name) or analysis.starts_in_any_order.bad.get(name)
        return bad.state if bad else analysis.present()

    def _doubt(self, name: str, state: State, cause: Reason, *, has_pods: bool = False) -> str:
        if check := self._provisioning(name, state, cause):
            return f"admission check {check} may provide nodes for {name} before Kueue looks for a topology domain"
        supply = self._supply(name, state, cause, has_pods=has_pods)
        return _in_words(pools, name) if supply and (pools := supply.helpful()) else ""

    def _provisioning(self, name: str, state: State, cause: Reason) -> str:
        """With a ProvisioningRequest, Kueue reserves quota without nodes. Which check makes one is not read."""
        if name not in state.gangs or "flavor" not in cause.details or cause.code not in _FOR_NODES:
            return ""
        checks = self._checks.get(state.gangs[name].definition.queue, ())
        return next((each.name for each in checks if not each.flavors or cause.details["flavor"] in each.flavors), "")

    def _supply(self, name: str, state: State, cause: Reason, *, has_pods: bool = False) -> _Supply | None:
        """An autoscaler reacts only to pods that exist, and that the scheduler finds no node for."""
        model = self._analysis.model
        gang = state.gangs.get(name) or model.snapshot.gangs.get(name)
        if gang is None or not is_for_nodes(self._analysis.cluster, cause):
            return None
        is_seen = has_pods or name not in state.gangs or model.scheduler.may_create(state, gang)
        pools = [each for each in self._pools if is_seen or each.is_launching]
        return _Supply(pools, gang.left or gang.definition, state) if pools else None
