"""Why Ray's autoscaler finds no node for a placement group or a resource request."""

from __future__ import annotations

from collections import Counter
from dataclasses import replace

from gangproof.analysis.diagnosis import Diagnosis, Outlook
from reference.cluster import Reason, ReasonCode
from reference.errors import sample
from reference.schedulers.ray import SchedulingReply, SchedulingRequest, schedule
from reference.schedulers.ray.arithmetic import Amount
from reference.schedulers.ray.request import GangResourceRequest, NodeKind, NodeTypeConfig, ResourceRequest, Strategy


def diagnose_ray(request: SchedulingRequest, reply: SchedulingReply) -> tuple[Diagnosis, ...]:
    """Diagnose the demand that is infeasible in ``reply``. A plain request is named after its bundle."""
    # Once all other work has ended, the workers are scaled down and only the idle head is left.
    head = (each for each in request.instances if each.kind is NodeKind.HEAD)
    instances = tuple(replace(each, available=each.total, dynamic_labels={}) for each in head)
    idle = replace(request, instances=instances, requests=(), gangs=())
    found = [
        _diagnosis(gang.name, len(gang.requests), _bundles(gang), replace(idle, gangs=(gang,)), request)
        for gang in reply.infeasible_gangs
    ]
    counts: Counter[ResourceRequest] = Counter()
    for each, count in reply.infeasible_requests:
        counts[each] += count
    for each, count in counts.items():
        name = "{" + ", ".join(f"{n}: {reply.arithmetic.shown(amount):g}" for n, amount in each.bundle) + "}"
        found.append(_diagnosis(name, count, [each], replace(idle, requests=((each, 1),)), request))
    if not reply.constraint_is_met:
        reason = Reason("the node types and their limits cannot provide all of its bundles", ReasonCode.QUOTA)
        found.append(Diagnosis("request_resources", reason, Outlook.EXTERNAL, "No. Lower it, or allow more nodes."))
    return tuple(found)


def _bundles(gang: GangResourceRequest) -> list[ResourceRequest]:
    """Return the requests that must each fit one node."""
    if gang.strategy is not Strategy.STRICT_PACK:
        return list(dict.fromkeys(gang.requests))
    summed: dict[str, Amount] = {}
    for name, amount in (pair for each in gang.requests for pair in each.bundle):
        summed[name] = summed.get(name, 0) + amount
    return [replace(each, bundle=tuple(sorted(summed.items()))) for each in dict.fromkeys(gang.requests)]


def _diagnosis(
    name: str, count: int, bundles: list[ResourceRequest], alone: SchedulingRequest, request: SchedulingRequest
) -> Diagnosis:
    reply = schedule(alone)
    fitting: dict[str, NodeTypeConfig] = {}
    for bundle in bundles:
        types = [t for t in _node_types(request) if not bundle.label_selectors or bundle.label_match(t.labels)]
        large = [t for t in types if all(amount <= t.resources.get(n, 0) for n, amount in bundle.bundle)]
        if not large:
            advice = "No. Add a node type that fits, or change the request."
            return Diagnosis(name, _no_type(bundle, types, reply), Outlook.NEVER, advice, minimum=count)
        fitting.update((each.name, each) for each in large)
    limits = sample([f"{each.name} (max_workers {each.max_workers})" for each in fitting.values()])
    overall = "" if request.max_num_nodes is None else f"; the cluster may have {request.max_num_nodes} nodes"
    reason = Reason(f"the autoscaler may not launch enough nodes of {limits}{overall}", ReasonCode.QUOTA)
    # Running nodes can have more than their type declares, so try them too.
    freed = tuple(replace(each, available=each.total, dynamic_labels={}) for each in request.instances)
    if all(r.infeasible_gangs or r.infeasible_requests for r in (reply, schedule(replace(alone, instances=freed)))):
        return Diagnosis(name, reason, Outlook.NEVER, "No. It is infeasible even without other demand.", minimum=count)
    return Diagnosis(name, reason, Outlook.WAIT, "Yes. It fits after other work finishes.", minimum=count)


def _node_types(request: SchedulingRequest) -> list[NodeTypeConfig]:
    """Return the node types as they are declared, and as their running nodes report them."""
    types = request.node_types
    running = ((types[each.node_type], each) for each in request.instances if each.total and each.node_type in types)
    return [*types.values(), *(replace(t, resources=n.total, labels={**t.labels, **n.labels}) for t, n in running)]


def _no_type(bundle: ResourceRequest, types: list[NodeTypeConfig], reply: SchedulingReply) -> Reason:
    if not types:
        return Reason("no node type matches its label selector", ReasonCode.NO_NODE_FITS)
    shown = reply.arithmetic.shown
    for name, amount in bundle.bundle:
        if amount > (most := max(each.resources.get(name, 0) for each in types)):
            text = f"it needs {shown(amount):g} {name} on one node, and the largest node type has {shown(most):g}"
            return Reason(text, ReasonCode.NO_NODE_FITS, resource=name)
    return Reason(f"no single node type has enough of {', '.join(sorted(bundle.asked))}", ReasonCode.NO_NODE_FITS)
