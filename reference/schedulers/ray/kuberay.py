"""Reads the node types of KubeRay's RayCluster (ray.io/v1), as its autoscaler does.

The head and each worker group are one type. A group with ``minReplicas: 1``, ``maxReplicas: 3`` and ``numOfHosts: 2``
has 2 to 6 nodes, and the maxima add up to the cluster's. The head and each group's ``replicas`` are running and idle.

A group's resources are its ``resources``, else ``rayStartParams``, else the first container's limits or requests, with
cores rounded up. Of several GPU resources Ray takes the first positive one: limits before requests, then by name, as
the API server returns them.
"""

# float: Ray's timeouts are doubles, and decide no capacity

import math
import re
from dataclasses import replace
from typing import Final

from reference.cluster import Caveat
from reference.manifests.core.objects import texts, unread
from reference.manifests.diagnostics import Diagnostics
from reference.parsing.document import Field
from reference.parsing.roots import embedded_json
from reference.schedulers.ray.arithmetic import Amount
from reference.schedulers.ray.node_types import (
    MAX_COUNT,
    Amounts,
    RayNodes,
    at_least,
    idle_node,
    read_count,
    read_priority,
)
from reference.schedulers.ray.request import NodeTypeConfig

HEAD: Final = "headgroup"
"""KubeRay's name for the head's node type."""
_IDLE_SECONDS: Final = 60
"""KubeRay's default for ``idleTimeoutSeconds``."""
_NAMES: Final = {"cpu": "CPU", "memory": "memory", "google.com/tpu": "TPU"}
_TPUS: Final = {
    "tpu-v4-podslice": ("v4", 2),
    "tpu-v5-lite-device": ("v5litepod", 1),
    "tpu-v5-lite-podslice": ("v5litepod", 1),
    "tpu-v5p-slice": ("v5p", 2),
    "tpu-v6e-slice": ("v6e", 1),
    "tpu7x": ("v7x", 2),
}
"""The generation and the cores per chip of each GKE accelerator."""
_SPEC_KEYS: Final = ("headGroupSpec", "workerGroupSpecs", "autoscalerOptions", "enableInTreeAutoscaling", "rayVersion")
_HEAD_KEYS: Final = ("rayStartParams", "template", "resources", "labels")
_WORKER_KEYS: Final = (
    "groupName", "replicas", "minReplicas", "maxReplicas", "numOfHosts", "idleTimeoutSeconds", "priority", "resources",
    "labels", "rayStartParams", "template", "suspend",
)  # fmt: skip


def read_ray_cluster(root: Field, spec: Field, amounts: Amounts, diagnostics: Diagnostics) -> RayNodes:
    """Read the spec of a cluster. ``root`` is the object that has it."""
    unread(spec, diagnostics, "a RayCluster", *_SPEC_KEYS)
    autoscales = spec.optional("enableInTreeAutoscaling", Field.boolean, False)
    if not autoscales:
        text = "enableInTreeAutoscaling is off: no node is launched or terminated until you turn it on"
        diagnostics.caveat(spec, Caveat("enableInTreeAutoscaling", text))
    idle_seconds = _idle_seconds(spec.get("autoscalerOptions"), diagnostics)

    head = spec.need("headGroupSpec", "the head's group")
    unread(head, diagnostics, "headGroupSpec", *_HEAD_KEYS)
    head_type = NodeTypeConfig(HEAD, _resources(head, amounts, diagnostics), 1, labels=_type_labels(head, diagnostics))
    types = {HEAD: head_type}
    instances = [idle_node(replace(head_type, labels=_labels(head)), 0, is_head=True)]

    for group in spec.list_of("workerGroupSpecs"):
        unread(group, diagnostics, "a worker group", *_WORKER_KEYS)
        name = group.need("groupName", "the group's name")
        if name.name() in types:
            raise name.error("each group once", f"the group {name.value!r} a second time")
        if group.optional("suspend", Field.boolean, False):
            diagnostics.add(group, "a worker group that is suspended has no nodes", "suspended")
            continue
        node_type, running = _worker_type(name.name(), group, amounts, diagnostics)
        types[node_type.name] = node_type
        as_started = replace(node_type, labels=_labels(group))
        instances += [idle_node(as_started, number) for number in range(running)]

    return RayNodes(
        node_types=types,
        max_num_nodes=sum(node_type.max_workers for node_type in types.values()),
        idle_timeout_s=float(idle_seconds),
        instances=tuple(instances),
        source=root,
        autoscales=autoscales,
    )


def _idle_seconds(options: Field | None, diagnostics: Diagnostics) -> int:
    """Read ``autoscalerOptions``, of which only the timeout is modelled."""
    unread(options, diagnostics, "autoscalerOptions", "idleTimeoutSeconds", "version")
    if not options:
        return _IDLE_SECONDS
    if options.optional("version", Field.scalar, "") == "v1":
        text = "autoscaler v1 is not modelled: the answers are those of v2"
        diagnostics.caveat(options, Caveat("autoscalerOptions.version", text))
    return options.optional("idleTimeoutSeconds", read_count, _IDLE_SECONDS)


def _worker_type(name: str, group: Field, amounts: Amounts, diagnostics: Diagnostics) -> tuple[NodeTypeConfig, int]:
    """Return the type of a worker group, and how many of its nodes run."""
    hosts = group.optional("numOfHosts", lambda stated: stated.integer(1, MAX_COUNT), 1)
    least = group.optional("minReplicas", read_count, 0)
    most = group.optional("maxReplicas", at_least(least, "minReplicas"), MAX_COUNT // hosts)
    replicas = group.optional("replicas", read_count, least)
    node_type = NodeTypeConfig(
        name=name,
        resources=_resources(group, amounts, diagnostics),
        max_workers=min(most * hosts, MAX_COUNT),
        min_workers=min(least * hosts, MAX_COUNT),
        labels=_type_labels(group, diagnostics),
        priority=group.optional("priority", read_priority, 0),
        idle_timeout_s=group.optional("idleTimeoutSeconds", lambda stated: float(read_count(stated)), None),
    )
    return node_type, min(replicas * hosts, MAX_COUNT)


def _type_labels(group: Field, diagnostics: Diagnostics) -> dict[str, str]:
    if group.get("labels") is None and _labels(group):
        text = "the autoscaler ignores the labels in rayStartParams: use the group's top-level labels"
        diagnostics.add(group, text, text)
    return group.optional("labels", Field.string_map, {})


def _resources(group: Field, amounts: Amounts, diagnostics: Diagnostics) -> dict[str, Amount]:
    found = _container(group, amounts, diagnostics)
    params = group.get("rayStartParams")
    for key, name in (("num-cpus", "CPU"), ("num-gpus", "GPU"), ("memory", "memory")):
        stated = params.get(key) if params else None
        if stated is not None:
            found[name] = amounts.quantity(stated)
    custom = params.get("resources") if params else None
    if custom is not None:
        # A JSON object, often quoted a second time for the shell.
        text = custom.string("resources as JSON text")
        inner = embedded_json(custom)
        if isinstance(inner.value, str):
            inner = embedded_json(inner)
        found.update(amounts.of(inner) if text else {})
    stated = group.get("resources")
    if stated is not None:
        found.update((name, amounts.quantity(quantity)) for name, quantity in stated.members())
    if "CPU" not in found:
        raise group.invalid("the autoscaler fails for a group without CPUs: set num-cpus or a cpu limit")
    return {name: amount for name, amount in found.items() if amount}


def _container(group: Field, amounts: Amounts, diagnostics: Diagnostics) -> dict[str, Amount]:
    """Return the resources of the first container."""
    template = group.need("template", "a pod template")
    containers = template.need("spec", "the pods' spec").need("containers", "a list of containers")
    listed = containers.elements()
    if not listed:
        raise containers.error("at least one container")
    resources = listed[0].get("resources")
    stated: list[tuple[str, Field]] = []
    for part in ("limits", "requests"):
        of_part = resources.get(part) if resources else None
        stated += sorted(of_part.members() if of_part else (), key=lambda member: member[0])
    found: dict[str, Amount] = {}
    gpu = ""
    for key, quantity in stated:
        if key in _NAMES:
            found.setdefault(_NAMES[key], amounts.quantity(quantity, units=1))
        elif key.endswith("gpu"):
            amount = amounts.quantity(quantity, units=1)
            if amount and not gpu:
                gpu = key
                found["GPU"] = amount
            elif amount and key != gpu:
                text = f"Ray counts one kind of GPU in a container, here {gpu}: {key} is ignored"
                diagnostics.add(quantity, text, f"second GPU {key}")
    head = _tpu_head(texts(template.get("spec"), "nodeSelector").raw) if "TPU" in found else ""
    if head:
        found[head] = 1
    return found


def _labels(group: Field) -> dict[str, str]:
    """Return the labels of a group's running nodes: its ``labels``, or else those of its rayStartParams."""
    own = group.get("labels")
    if own is not None:
        return own.string_map()
    params = group.get("rayStartParams")
    text = params.get("labels") if params else None
    found: dict[str, str] = {}
    if not text or not text.string():
        return found
    for pair in text.string().split(","):
        key, equals, value = pair.partition("=")
        if not equals or not key.strip():
            raise text.error("labels such as zone=a,disk=ssd")
        found[key.strip()] = value.strip()
    return found


def _tpu_head(selector: dict[str, str]) -> str:
    """Return the resource that Ray derives from GKE's node selectors, such as TPU-v4-32-head."""
    accelerator, topology = (selector.get(f"cloud.google.com/gke-tpu-{key}", "") for key in ("accelerator", "topology"))
    if accelerator not in _TPUS or not re.fullmatch("[0-9]{1,4}(x[0-9]{1,4}){0,2}", topology):
        return ""
    generation, cores = _TPUS[accelerator]
    return f"TPU-{generation}-{cores * math.prod(map(int, topology.split('x')))}-head"
