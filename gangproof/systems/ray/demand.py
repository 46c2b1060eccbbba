"""The cause and the outlook of each placement group, actor and task that waits in a Ray cluster."""

# float: seconds, and amounts in names
import re
from collections import Counter
from collections.abc import Iterable, Iterator
from dataclasses import replace
from functools import cached_property
from typing import Final

from gangproof.analysis.conditions import PLACEMENT_GROUPS_END, provided_that
from gangproof.analysis.diagnosis import Diagnosis, Outlook
from gangproof.analysis.verification.budget import clock
from gangproof.systems.ray.capacity import copies
from gangproof.systems.ray.causes import blocked_shares, is_behind_groups, why_infeasible
from gangproof.systems.ray.forecast import Fate, Forecast, Starts, describe
from gangproof.systems.ray.pins import pin_of, unpinned, without_pins
from gangproof.systems.ray.releases import release_caveats
from reference.cluster import Reason, ReasonCode
from reference.cluster.reasons import CaveatCode, clauses
from reference.errors import sample
from reference.framework.reasons import reworded
from reference.schedulers.ray.amounts import amount_text
from reference.schedulers.ray.as_cluster import request_prefix
from reference.schedulers.ray.dynamics import Demand, Dynamics, evicted_nodes, request_name
from reference.schedulers.ray.holdings import exact, group_of, plain_name
from reference.schedulers.ray.instance_types import doubt_about
from reference.schedulers.ray.node import Source
from reference.schedulers.ray.raylets import expected_reply
from reference.schedulers.ray.request import IMPLICIT_PREFIX, NodeKind, ResourceRequest, SchedulingRequest

CONSTRAINT: Final = "request_resources"
_STARVED: Final = "will wait forever if the placement groups that fill the nodes need the result"
_BYTES: Final = re.compile(r"(\w*memory\w*): ([0-9]+(?:\.[0-9]+)?(?:e\+[0-9]{2})?)(?=[,}])")
_HIDDEN_REPLICAS: Final = "the input does not show how many replicas each node has, which max_replicas_per_node limits"
_HIDDEN_NODE: Final = "the input does not show the node:* resources of the nodes"
_BETTER_EXPORT: Final = "`gangproof snapshot --ray ADDRESS` collects what is missing"


class RayAnalysis:
    """One cluster. The searches behind all answers share ``time_limit``, in seconds."""

    def __init__(self, request: SchedulingRequest, time_limit: float = 10.0) -> None:
        self.export, self._declared, self._deadline = request.export, request, clock() + time_limit
        unknown = self.export.unknown.keys() | self.export.topologies.keys()
        known = tuple(each for each in request.gangs if each.name not in unknown)
        self.request = replace(request if self.export.autoscales else _frozen(request), gangs=known)
        self.dynamics = Dynamics(self.request)
        self.reply = expected_reply(self.dynamics)
        self.forecast = Forecast(self.dynamics, self._deadline)
        owners = {each.owner for each in self.dynamics.initial.holdings}
        self._lasting = owners & {*self.export.lasting_groups, *(name for name, _, _ in self.export.lasting_work)}
        self._lasting |= self.export.lasting_groups & {each.name for each in known}
        self.unknown_holders = sorted(owners & unknown)
        """The groups that hold bundles while they wait, and whose demand is not modelled."""
        self._lasting.update(self.unknown_holders)
        self.caveats = tuple(release_caveats(self.request, self.reply))
        self._blocked = {each.gang: each.text for each in self.caveats[::-1] if each.code is CaveatCode.RELEASE_BLOCKS}
        if self.export.mistake:
            self._blocked = dict.fromkeys((demand.name for demand in self.dynamics.demands), self.export.mistake)
        self._cautious = Forecast(Dynamics(self.request, self._lasting), self._deadline) if self._lasting else None

    @cached_property
    def pending(self) -> tuple[Diagnosis, ...]:
        """The demand that does not start now."""
        infeasible = {each.name for each in self.reply.infeasible_gangs}
        shares, left = blocked_shares(self.dynamics, self.reply), Counter[ResourceRequest]()
        for each, count in self.reply.infeasible_requests:
            left[each] += count
        found: list[Diagnosis] = []
        for i, demand in enumerate(self.dynamics.demands):
            blocked = next((shares[each] for each in demand.bundles if each in shares), None)
            count = left[demand.bundles[0]] + (blocked[0] if blocked else 0) if demand.group is None else 0
            if self._hides_node_of(demand):
                diagnosis = self._of_pinned(demand)
            elif demand.name in infeasible or (count and not blocked):
                diagnosis = self._diagnosis(i, self._cause(demand))
            elif blocked:
                diagnosis = self._diagnosis(i, blocked[1])
            elif demand.name in self._blocked:
                reason = Reason(self._blocked[demand.name], ReasonCode.UNSUPPORTED)
                advice = "Unknown. It starts now in gangproof's model, but the real cluster may differ."
                diagnosis = Diagnosis(demand.name, reason, Outlook.UNKNOWN, advice)
            elif contradiction := self._contradiction(demand):
                predicted, hidden = contradiction
                reason = Reason(f"Ray lists it as pending, although {predicted}", ReasonCode.UNSUPPORTED)
                diagnosis = Diagnosis(demand.name, reason, Outlook.UNKNOWN, f"Unknown: {hidden}. {_BETTER_EXPORT}.")
            else:
                continue
            held = self._held_bundles(demand)
            size = held + len(demand.group.requests) if demand.group else count or demand.count
            found.append(replace(diagnosis, bound=held, minimum=size))
        for name, why in self.export.unknown.items():
            reason = Reason(f"Ray lists it as pending, and {why}", ReasonCode.UNSUPPORTED)
            found.append(
                Diagnosis(
                    name, reason, Outlook.UNKNOWN, f"Unknown, because the input lacks some details. {_BETTER_EXPORT}."
                )
            )
        for name in (each.name for each in self._declared.gangs if each.name not in self.export.unknown):
            if label := self.export.topologies.get(name):
                reason = Reason(f"its topology_strategy for {label} is not modelled", ReasonCode.UNSUPPORTED)
                advice = "Unknown: the autoscaler also ignores it, and may launch no nodes in one domain."
                found.append(Diagnosis(name, reason, Outlook.UNKNOWN, advice))
        found += self._inside_groups({each.gang: each for each in found})
        if doubt := self.doubt_about_constraint:
            found.append(_without_known_room(CONSTRAINT, doubt))
        elif not self.reply.constraint_is_met:
            reason = Reason("the node types and their limits cannot provide all of its bundles", ReasonCode.QUOTA)
            found.append(Diagnosis(CONSTRAINT, reason, Outlook.EXTERNAL, "No. Lower it, or allow more nodes."))
        return tuple(found)

    @property
    def doubt_about_constraint(self) -> str:
        """Why ``request_resources`` may be met although the model says otherwise. Empty if it cannot."""
        if self.reply.constraint_is_met:
            return ""
        return self.export.mistake or self._undeclared(ask for ask, _ in self.request.constraints)

    def _undeclared(self, bundles: Iterable[ResourceRequest]) -> str:
        return doubt_about(self.request, (name for bundle in bundles for name in bundle.asked))

    @property
    def starting(self) -> tuple[str, ...]:
        """The demand that starts now, or on the nodes that the autoscaler launches now."""
        names = [demand.name for demand in self.dynamics.demands]
        for request, count in self.request.requests:
            if count and any(map(group_of, request.asked)):  # it runs in a bundle, and so is no demand for nodes
                names.append(request_name(request, self.dynamics.unit))
        pending = {each.gang for each in self.pending}
        return tuple(name for name in dict.fromkeys(names) if name not in pending)

    @cached_property
    def losing_groups(self) -> dict[str, list[str]]:
        """The placement groups with bundles on nodes that the autoscaler terminates for a limit, with those nodes."""
        nodes, found = set(evicted_nodes(self.reply)), dict[str, list[str]]()
        for node in (each for each in self.request.instances if each.name in nodes):
            for group in sorted({*map(group_of, node.total)} - {""}):
                found.setdefault(self._group_name(group), []).append(node.name)
        return found

    def name_of(self, given: str) -> str:
        """Return the name of the demand that a user means, who may give the ID of a group, or memory in bytes."""

        def with_unit(found: re.Match[str]) -> str:
            return f"{found[1]}: {amount_text(found[1], float(found[2]))}"

        return self.export.names.get(given) or _BYTES.sub(with_unit, given)

    def demand_name(self, gang: str) -> str:
        """Return the name in ``pending`` of a gang of ``as_cluster``, which numbers the tasks and actors."""
        return self._request_names.get(gang.rpartition(".")[0], gang)

    @cached_property
    def _request_names(self) -> dict[str, str]:
        names = {each.bundles[0]: each.name for each in self.dynamics.demands if each.group is None}
        return {
            request_prefix(number): names.get(each) or request_name(each, self.dynamics.unit)
            for number, (each, _) in enumerate(self.request.requests, 1)
        }

    def fate(self, index: int) -> tuple[Fate, str]:
        """Return the fate of a demand. If it is UNKNOWN, also return why."""
        demand, fate, unknown = self.dynamics.demands[index], self.forecast.fate(index), Fate(Starts.UNKNOWN)
        if self.export.mistake:
            return unknown, self.export.mistake
        if fate.starts is not Starts.ALWAYS and (doubt := self._undeclared(demand.bundles)):
            return unknown, doubt
        if fate.starts is Starts.UNKNOWN:
            return fate, "there are too many orders of events to search within the time limit"
        if self.losing_groups and self._is_plausible(demand):
            return unknown, f"{sample(list(self.losing_groups))} will lose bundles and be rescheduled"
        asked = {name for each in demand.bundles for name in each.asked if not name.startswith(IMPLICIT_PREFIX)}
        if self._hides_node_of(demand):
            is_short = self._of_pinned(demand).outlook in (Outlook.NEVER, Outlook.EXTERNAL)
            return (fate, "") if is_short else (unknown, f"{_HIDDEN_NODE}; {_BETTER_EXPORT}")
        if self.export.hides_nodes and self._is_plausible(demand):
            return unknown, f"the input does not show the nodes and what they hold; {_BETTER_EXPORT}"
        if fate.starts is Starts.NEVER:
            return fate, ""
        if self._hides_replicas(demand):
            return unknown, f"{_HIDDEN_REPLICAS}; {_BETTER_EXPORT}"
        if demand.name in self._blocked:
            return unknown, self._blocked[demand.name]
        if self._may_select(demand):
            return unknown, f"it may select labels that no node has, which the input does not show; {_BETTER_EXPORT}"
        if short := self._smaller_than_declared(asked):
            return unknown, short
        if self._cautious and fate.starts is Starts.ALWAYS and self._cautious.fate(index).starts is not Starts.ALWAYS:
            return unknown, f"it starts only if work ends that may also stay: {sample(sorted(self._lasting))}"
        return fate, ""

    def _diagnosis(self, index: int, reason: Reason) -> Diagnosis:
        demand, (fate, doubt) = self.dynamics.demands[index], self.fate(index)
        if fate.starts is Starts.UNKNOWN and self._undeclared(demand.bundles):
            return _without_known_room(demand.name, doubt)
        answer = Diagnosis(demand.name, reason, Outlook.UNKNOWN, f"Unknown: {doubt}.")
        if fate.starts is Starts.ALWAYS:
            if nodes := self.forecast.expiring_nodes(index):
                advice = (
                    f"Yes. It starts once idle nodes have timed out, after {self._idle_seconds(nodes)} s of idleness."
                )
                return replace(answer, outlook=Outlook.WAIT, advice=advice, after_timeouts=tuple(nodes))
            if is_behind_groups(self.dynamics, demand):
                provided = (PLACEMENT_GROUPS_END,)
                advice = f"It starts, {provided_that(provided)}."
                return replace(answer, outlook=Outlook.WAIT, advice=advice, provided=provided, risk=_STARVED)
            return replace(answer, outlook=Outlook.WAIT, advice="Yes. It fits after other work finishes.")
        if fate.starts is Starts.SOMETIMES:
            good, bad = (", ".join(map(describe, each)) for each in (fate.good, fate.bad))
            advice = f"It depends on the order. It starts if: {good}. It never starts after: {bad}."
            return replace(answer, advice=advice, depends_on_order=True)
        if fate.starts is Starts.UNKNOWN:
            return answer
        if not self.export.autoscales and self._starts_with_autoscaler(index):
            return replace(answer, outlook=Outlook.EXTERNAL, advice="Only if you add workers or enable the autoscaler.")
        others = sorted(self.dynamics.holders(self.dynamics.initial) - {demand.name})
        if self.forecast.alone(index).fate(index).starts in (Starts.ALWAYS, Starts.SOMETIMES):
            cause = f"groups that have lost a node and cannot be completed keep their bundles: {sample(others)}"
            advice = f"No. It would start alone, but {cause if others else 'other demand takes the nodes first'}."
            return replace(answer, outlook=Outlook.STUCK, advice=advice)
        advice = "No. It does not fit even without other demand."
        if reason.code is ReasonCode.NO_NODE_FITS:
            advice = "No. Add a node type that fits, or change the request."
        return replace(answer, outlook=Outlook.NEVER, advice=advice)

    def _hides_node_of(self, demand: Demand) -> bool:
        return (self.export.is_status or self.export.hides_nodes) and any(map(pin_of, demand.bundles))

    def _of_pinned(self, demand: Demand) -> Diagnosis:
        """Demand that lacks room with a free choice of the node lacks it on the node that it names."""
        name = demand.name if demand.group else request_name(unpinned(demand.bundles)[0], self.dynamics.unit)
        found = self._pending_without_pins.get(name)
        if found and found.outlook in (Outlook.NEVER, Outlook.EXTERNAL):
            return replace(found, gang=demand.name)
        reason = Reason("it is pinned to a node that the input does not identify", ReasonCode.UNSUPPORTED)
        if found and not self.dynamics.demands[1:]:  # no rival has taken the room
            reason = found.reason
        return Diagnosis(demand.name, reason, Outlook.UNKNOWN, f"Unknown: {_HIDDEN_NODE}. {_BETTER_EXPORT}.")

    @cached_property
    def _pending_without_pins(self) -> dict[str, Diagnosis]:
        relaxed = RayAnalysis(without_pins(self._declared), self._deadline - clock())
        return {each.gang: each for each in relaxed.pending}

    def _cause(self, demand: Demand) -> Reason:
        reason = why_infeasible(self.dynamics, self.reply, demand)
        if self.export.autoscales or self.export.hides_node_types or reason.code is not ReasonCode.QUOTA:
            return reason
        return reworded(reason, clauses(reason, "enableInTreeAutoscaling is off"))

    def _starts_with_autoscaler(self, index: int) -> bool:
        dynamics = Dynamics(replace(self._declared, gangs=self.request.gangs))
        return Forecast(dynamics, self._deadline).fate(index).starts is not Starts.NEVER

    def _is_plausible(self, demand: Demand) -> bool:
        """Return whether each bundle fits some type of node."""
        return why_infeasible(self.dynamics, self.reply, demand).code is not ReasonCode.NO_NODE_FITS

    def _may_select(self, demand: Demand) -> bool:
        """Hidden selectors are likely only in a cluster whose node types have labels of their own."""
        keys = (key for each in self.request.node_types.values() for key in each.labels)
        return self._hides_selectors(demand) and any(not key.startswith("ray.io/") for key in keys)

    def _hides_replicas(self, demand: Demand) -> bool:
        """Serve limits its replicas on a node by an implicit resource, of which every node has 1."""
        is_limited = any(name.startswith(IMPLICIT_PREFIX) for bundle in demand.bundles for name in bundle.asked)
        return is_limited and self.export.is_status

    def _hides_selectors(self, demand: Demand) -> bool:
        return demand.name in self.export.hidden_selectors if demand.group else self.export.is_status

    def _contradiction(self, demand: Demand) -> tuple[str, str] | None:
        """Return what we predict and what the input may hide, for demand that should have started by now."""
        nodes = [
            n for n in self.reply.nodes if any(each in demand.bundles for each, _ in n.scheduled[Source.PENDING_DEMAND])
        ]
        has_room = all(each.runs_ray for each in nodes)
        seen = "the running nodes have room for it" if has_room else "the autoscaler could launch nodes for it"
        if self.export.hides_nodes or (self.export.hides_usage and has_room):
            return seen, "the input may not show all the work that uses the nodes"
        if self._hides_replicas(demand):
            return seen, _HIDDEN_REPLICAS
        is_launching = all(each.instance for each in nodes) and not has_room
        if (self._may_select(demand) and not is_launching) or (
            self._hides_selectors(demand) and demand.group and has_room
        ):
            return seen, "it probably has a label selector, which the input does not show"
        return None

    def _smaller_than_declared(self, asked: set[str]) -> str:
        """The autoscaler trusts the declaration, so it may launch such nodes for ever. Memory is never exact."""
        if not self.export.is_live:
            return ""
        for node in self.request.instances:
            config = self.request.node_types.get(node.node_type)
            if not config or not node.total:
                continue
            for name in sorted(asked - {"memory", "object_store_memory"}):
                if node.kind is not NodeKind.HEAD and node.total.get(name, 0) < config.resources.get(name, 0):
                    return f"node {node.name} has less {name} than its type {config.name} declares"
        return ""

    def _idle_seconds(self, nodes: list[str]) -> str:
        types = (self.request.node_types.get(self.dynamics.instances[name].node_type) for name in nodes)
        own = [each.idle_timeout_s if each else None for each in types]
        return f"{max(self.request.idle_timeout_s or 0 if each is None else each for each in own):g}"

    def _group_name(self, group: str) -> str:
        return next(
            (each.name for each in self.request.gangs if each.group_id == group), self.export.names.get(group, group)
        )

    def _held_bundles(self, demand: Demand) -> int:
        """Each bundle adds the resource bundle_group_INDEX_ID. The tables show only the nodes."""
        group = demand.group.group_id if demand.group else ""
        own = [[name for name in each.total if group_of(name) == group] for each in self.request.instances if group]
        return sum(max(sum(plain_name(n) == "bundle" for n in names) - 1, 1) for names in own if names)

    def _inside_groups(self, pending: dict[str, Diagnosis]) -> Iterator[Diagnosis]:
        """Yield the tasks and actors that wait for a bundle. No launch helps them."""
        unit = self.request.arithmetic.unit
        for each, count in self.export.in_groups:
            reason = Reason(
                "it waits inside a placement group, and `ray status` does not say which", ReasonCode.UNSUPPORTED
            )
            name = f"{request_name(each, unit)} in a placement group"
            yield Diagnosis(
                name,
                reason,
                Outlook.UNKNOWN,
                f"Unknown, because the input lacks some details. {_BETTER_EXPORT}.",
                minimum=count,
            )
        for each, count in self.request.requests:
            if not (group := max(map(group_of, each.asked), default="")) or not count:
                continue
            ask, owner, name = exact(each.bundle, unit), self._group_name(group), request_name(each, unit)
            nodes = self.request.instances
            free = sum(copies(ask, exact(node.available.items(), unit), count) for node in nodes)
            fits = any(copies(ask, exact(node.total.items(), unit), 1) for node in nodes)
            if free >= count or (not fits and owner in {gang.name for gang in self.request.gangs} - pending.keys()):
                continue
            needs = ", ".join(sorted({*map(plain_name, ask)} - {"bundle"})) or "resources"
            if fits:
                text = f"its bundles in placement group {owner} have no free {needs}; more nodes cannot help"
                outlook, advice = Outlook.WAIT, "Yes. It starts when a task or actor in that group ends."
                if any(group_of(name) == group for _, _, own in self.export.lasting_work for name, _ in own):
                    outlook, advice = Outlook.UNKNOWN, "Only if a detached actor in that group ends."
                reason = Reason(text, ReasonCode.QUOTA_HELD, holder=owner)
            elif owner in pending:
                reason = Reason(f"its placement group {owner} is pending", ReasonCode.QUEUE_ORDER, blocker=owner)
                yield replace(pending[owner], gang=name, reason=reason, bound=0, minimum=count)
                continue
            elif self.export.hides_usage or not any(group in map(group_of, node.total) for node in nodes):
                reason = Reason(f"it waits for placement group {owner}", ReasonCode.UNSUPPORTED)
                outlook, advice = Outlook.UNKNOWN, "Unknown: the input does not show the bundles of that group."
            else:
                reason = Reason(f"no bundle of placement group {owner} has enough {needs}", ReasonCode.NO_NODE_FITS)
                outlook, advice = Outlook.NEVER, "No. Enlarge the bundles, or change the request."
            yield Diagnosis(name, reason, outlook, advice, minimum=count - free)


def _without_known_room(name: str, doubt: str) -> Diagnosis:
    reason = Reason("the input does not say whether the node types have room for it", ReasonCode.UNSUPPORTED)
    return Diagnosis(name, reason, Outlook.UNKNOWN, f"Unknown: {doubt}.")


def _frozen(request: SchedulingRequest) -> SchedulingRequest:
    """Without an autoscaler, the nodes stay as they are."""
    counts = Counter(each.node_type for each in request.instances if each.status.may_run_ray)
    types = {n: replace(t, min_workers=counts[n], max_workers=counts[n]) for n, t in request.node_types.items()}
    return replace(request, node_types=types, max_num_nodes=None)
