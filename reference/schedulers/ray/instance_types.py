"""The resources that a node on AWS or GCP has from its instance type, if the cluster YAML leaves them out.

There is no table of instance types here. Ray fills them in on AWS, where a running node of the type shows them. On GCP
it fills in only the head resource of a TPU slice, so its autoscaler may not count on what a running node has.
"""

from collections.abc import Iterable, Mapping
from dataclasses import replace
from typing import Final

from reference.errors import sample
from reference.parsing.document import Field
from reference.schedulers.ray.request import GPU, InstanceStatus, SchedulingRequest

_PROVIDERS: Final = ("aws", "gcp")
_KEYS: Final = ("InstanceType", "machineType", "acceleratorType")
_DETECTED: Final = ("CPU", GPU, "memory", "TPU", "neuron_cores")
_ACCELERATORS: Final = ("accelerator_type:", "TPU-")


def instance_type(cluster: Field, node_type: Field) -> str:
    """Return the instance type of a node type in a cluster YAML, if its provider detects resources. Otherwise ""."""
    provider = cluster.mapping().get("provider")
    config = node_type.mapping().get("node_config")
    if not (isinstance(provider, dict) and provider.get("type") in _PROVIDERS and isinstance(config, dict)):
        return ""
    return next((str(config[key]) for key in _KEYS if config.get(key)), "")


def _is_detected(resource: str) -> bool:
    return resource in _DETECTED or resource.startswith(_ACCELERATORS)


def with_detected_resources(
    request: SchedulingRequest, instance_types: Mapping[str, str], cluster: Field, *, has_real_nodes: bool
) -> SchedulingRequest:
    """Complete the node types from running nodes. What a type declares wins, as in Ray."""
    types = dict(request.node_types)
    unknown = dict(instance_types)
    fills_in = cluster.peek("provider", "type") == "aws"
    if has_real_nodes and fills_in:
        for node in request.instances:
            if node.node_type in unknown and node.status is InstanceStatus.RAY_RUNNING:
                kind = types[node.node_type]
                # A node in a request of our own has the declared resources by default, which shows nothing.
                if request.export.is_live or node.total != kind.resources:
                    detected = {name: amount for name, amount in node.total.items() if _is_detected(name)}
                    types[kind.name] = replace(kind, resources=detected | dict(kind.resources))
                    del unknown[kind.name]
    export = replace(request.export, instance_types=unknown, fills_in_resources=fills_in)
    return replace(request, node_types=types, export=export)


def _undeclared(request: SchedulingRequest, resources: Iterable[str]) -> dict[str, list[str]]:
    """Return by node type those of the ``resources`` of which the input does not say how much it has."""
    asked = sorted({name for name in resources if _is_detected(name)})
    found = {}
    for name in request.export.instance_types:
        kind = request.node_types[name]
        has_no_gpu = kind.resources.get(GPU) == 0
        missing = [resource for resource in asked if resource not in kind.resources]
        missing = [resource for resource in missing if not (has_no_gpu and resource.startswith("accelerator_type:"))]
        if missing and kind.max_workers:
            found[name] = missing
    return found


def doubt_about(request: SchedulingRequest, resources: Iterable[str]) -> str:
    """Say which of the ``resources`` are unknown, and how to state them. The text is empty if all are known."""
    if not (missing := _undeclared(request, resources)):
        return ""
    types = sample([f"{name} ({request.export.instance_types[name]})" for name in missing])
    names = sorted({resource for own in missing.values() for resource in own})
    advice = f"write {', '.join(names)} under `resources`, with 0 for none"
    if not request.export.fills_in_resources:
        return f"the nodes of {types} may have resources that Ray's autoscaler does not know of on GCP: {advice}"
    return (
        f"Ray takes the resources of {types} from the instance type: {advice}, "
        "or add `ray status -v` while such a node runs"
    )


def doubt_about_types(request: SchedulingRequest) -> str:
    """Like ``doubt_about``, for all demand. The CPUs matter for any demand, because they decide what is launched."""
    return doubt_about(request, {"CPU", *request.asked}) if request.asked else ""
