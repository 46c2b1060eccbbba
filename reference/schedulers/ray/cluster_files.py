"""Reads node types from KubeRay's RayCluster (ray.io/v1) and from the cluster launcher's YAML.

``read.load_request`` combines one of these with an optional JSON request that has no ``node_types``. If that lists
no ``instances``, the head and each worker group's ``replicas`` are running and idle. The defaults:

- RayCluster: the bounds are ``minReplicas`` and ``maxReplicas`` times ``numOfHosts``, and the maxima add up to the
  cluster's. The idle timeout is 60 s. A group's resources are its ``resources``, else ``rayStartParams``, else the
  first container's limits or requests, with cores rounded up. Of several GPU resources Ray takes the first positive
  one: limits before requests, then by name, as the API server returns them.
- Cluster YAML: ``max_workers`` is 2, and is also each type's default. The idle timeout is 5 minutes.
"""

# float: Ray's timeouts are doubles, and decide no capacity

from __future__ import annotations

import math
import re
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace
from decimal import Decimal
from pathlib import Path
from typing import Final

from reference.cluster import Caveat
from reference.cluster.reasons import CaveatCode
from reference.errors import InputWarning
from reference.manifests.core.objects import is_stored, texts, unread
from reference.manifests.core.templates import at, text_at
from reference.manifests.notices import Notices
from reference.manifests.quantity import INT64_MAX, QuantityError, parse_quantity
from reference.manifests.schemas.mistakes import Mistake, object_mistakes
from reference.parsing.document import Field, ManifestError, embedded_json, yaml_fields
from reference.parsing.files import EmptyFileError, find_files, format_of, has_input_suffix, read_text
from reference.parsing.reading import read_documents
from reference.schedulers.ray.arithmetic import DOUBLES, Amount, Arithmetic
from reference.schedulers.ray.gcs_snapshot import is_snapshot
from reference.schedulers.ray.instance_types import instance_type
from reference.schedulers.ray.prices import PRICES
from reference.schedulers.ray.request import Instance, NodeKind, NodeTypeConfig
from reference.schedulers.ray.state_tables import Tables, refuse_text_table
from reference.schedulers.ray.status_text import is_status, read_status

HEAD: Final = "headgroup"
"""KubeRay's name for the head's node type."""
SNAPSHOT: Final = "gangproof_ray_snapshot"
"""The key that marks the output of ``gangproof snapshot --ray``, and has the version of its format."""
REQUEST_KEYS: Final = (
    "node_types",
    "instances",
    "requests",
    "gangs",
    "constraints",
    "max_num_nodes",
    "idle_timeout_s",
    "pending_idle_timeout_s",
    "disable_launch_config_check",
    "conserve_gpu_nodes",
    "recoverable_resource_availabilities",
    "cloud_resource_availabilities",
)
_MAX_COUNT: Final = 1_000_000
_FINEST: Final = 10_000
_DEFAULT_HEADS: Final = {"aws": "ray.head.default", "azure": "ray.head.default", "gcp": "ray_head_default"}
"""From the defaults.yaml of each provider."""
_WORKERS: Final = 2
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
_EMBEDDED: Final = {"RayJob": "rayClusterSpec", "RayService": "rayClusterConfig"}
_LOCAL_NEEDS_STATUS: Final = (
    "the local provider does not state the resources of its machines: "
    "run `ray status -v > status.txt` on the head node, and pass status.txt too"
)
_EXPECTED: Final = "a RayCluster (kind), a cluster YAML (available_node_types) or the JSON of a request"


@dataclass(frozen=True, slots=True)
class RayNodes:
    """The node types of a cluster file in file order, and its initial nodes."""

    node_types: dict[str, NodeTypeConfig]
    max_num_nodes: int
    idle_timeout_s: float
    instances: tuple[Instance, ...]
    source: Field
    autoscales: bool = True
    is_inferred: bool = False
    """Whether the types and their limits only describe the nodes of ``ray status``."""
    instance_types: dict[str, str] = field(default_factory=dict)
    """By node type, the instance type from which the provider takes the resources that it does not declare."""


@dataclass(slots=True)
class RayFiles:
    """The documents of the input: at most one cluster and one request."""

    cluster: RayNodes | None = None
    request: Field | None = None
    notices: Notices = field(default_factory=Notices)
    embedded: Field | None = None
    """The cluster spec of a RayJob or RayService. It is used if there is no other cluster."""
    tables: Tables = field(default_factory=Tables)
    collected: Field | None = None
    """The cluster YAML inside a snapshot. It too gives way to another cluster."""
    autoscales: bool = True
    ray_version: str = ""
    """The version that a snapshot reports."""
    prices: Field | None = None
    is_cluster_replaced: bool = False
    """Whether ``cluster`` takes the place of the one in the other files."""
    local: Field | None = None
    """A cluster YAML with the local provider. It lists machines, whose resources only a running Ray knows."""
    mistakes: list[Mistake] = field(default_factory=list)
    """Those in the manifests of KubeRay that were never applied."""

    @property
    def release(self) -> str:
        """The version of Ray that runs, or else the one that the cluster's spec names."""
        stated = self.cluster and at(self.cluster.source, "spec", "rayVersion")
        return self.ray_version or (stated.scalar() if stated else "")

    @property
    def parts(self) -> frozenset[str]:
        """What the files state: a cluster, a request, and each kind of table. One input has each part once."""
        parts = set(self.tables.rows)
        if self.request is not None:
            parts.add("request")
        has_node_types = self.request is not None and self.request.get("node_types") is not None
        has_cluster_file = self.cluster and not self.cluster.is_inferred and self.cluster.source is not self.collected
        if has_node_types or has_cluster_file:
            parts.add("cluster")
        return frozenset(parts)

    @property
    def warnings(self) -> tuple[InputWarning, ...]:
        """The fields that were ignored, and the assumptions made."""
        return self.notices.result()

    @property
    def caveats(self) -> tuple[Caveat, ...]:
        """The assumptions that could change the answer."""
        return tuple(self.notices.caveats)


def read_files(paths: Sequence[Path | str], arithmetic: Arithmetic = DOUBLES, config: str | None = None) -> RayFiles:
    """Classify the documents in ``paths``. Raises ManifestError for a second cluster or request, or a bad one.

    The cluster in the file ``config`` replaces that of ``paths``.
    """
    found = RayFiles()
    if config is not None:
        found = replace(read_files([config], arithmetic), is_cluster_replaced=True)
        if found.parts != {"cluster"}:
            raise ManifestError("no settings of ray alone", "a RayCluster or a cluster YAML, without demand", config)
    statuses = []
    for path, is_named in find_files(paths, with_output=True):
        try:
            text = read_text(path)
        except EmptyFileError:
            if is_named:
                raise
            text = ""
        if is_status(text):
            statuses.append((text, str(path)))
        elif is_named or (text and has_input_suffix(path.name) and format_of(path, text) != "csv"):
            _take_file(path, text, found, arithmetic, is_named=is_named)
        else:
            found.notices.add_general(f"skipping {path.name}, which is no input for Ray's autoscaler", str(path))
    for each in found.tables.full_pages:
        text = "`ray list` stops at 100 rows, so some may be missing: raise its --limit"
        found.notices.caveat(each, Caveat.of(CaveatCode.PARTIAL_RAY_LIST, text))
    if found.cluster is None and found.collected is not None:
        cluster = _Reader(arithmetic, found.notices).cluster_yaml(found.collected)
        found.cluster = replace(cluster, autoscales=found.autoscales)
    if found.cluster is None and found.embedded is not None:
        found.cluster = _Reader(arithmetic, found.notices).ray_cluster(found.embedded, found.embedded)
    for text, file in statuses:
        if found.cluster is None:
            status = read_status(text, file, None, "", found.notices)
            found.cluster = _Reader(arithmetic, found.notices).fixed_cluster(status, found.local)
            _take(status, found, arithmetic)
            continue
        head = found.cluster.instances[0].node_type
        _take(read_status(text, file, found.cluster.node_types, head, found.notices), found, arithmetic)
    if found.local and not _knows_nodes(found):
        raise found.local.need("provider", "a provider").invalid(_LOCAL_NEEDS_STATUS)
    return found


def _knows_nodes(found: RayFiles) -> bool:
    return bool(
        "cluster" in found.parts or found.cluster or found.tables.rows or (found.request and is_snapshot(found.request))
    )


def _is_local(root: Field) -> bool:
    provider = root.mapping().get("provider")
    return isinstance(provider, dict) and provider.get("type") == "local" and not root.peek("available_node_types")


def _head_node_type(root: Field, kinds: Field) -> Field:
    """Ray fills in its provider's default, which must then be one of the file's own node types."""
    default = _DEFAULT_HEADS.get(str(root.peek("provider", "type")))
    if root.get("head_node_type") is None and default in kinds.mapping():
        return root.child("head_node_type", default)
    return root.need("head_node_type", "the name of the head's node type")


def _local_size(local: Field) -> int:
    """Return how many nodes the local provider may use. With a coordinator, it has no list of machines."""
    provider = local.need("provider", "a provider")
    if provider.get("coordinator_address") is not None:
        return 1 + _count(local.need("max_workers", "the number of workers"))
    machines = len(provider.list_of("worker_ips"))
    return 1 + min(local.optional("max_workers", _count, machines), machines)


def _take_file(path: Path, text: str, found: RayFiles, arithmetic: Arithmetic, *, is_named: bool) -> None:
    refuse_text_table(text, str(path))
    is_json = format_of(path, text) == "json"
    for root in read_documents(path, text.encode()) if is_json else yaml_fields(text, str(path)):
        if found.tables.take(root):
            continue
        if is_named or _is_input(root):
            for item in _items(root):
                _take(item, found, arithmetic)
        else:
            found.notices.add(root, f"skipping a document of {path.name} that is no input for Ray's autoscaler")


def _is_input(root: Field) -> bool:
    """A directory may also hold other documents, such as the values of a Helm chart."""
    if not isinstance(root.value, dict):
        return False
    marks = {SNAPSHOT, "kind", "available_node_types", PRICES, *REQUEST_KEYS}
    return not marks.isdisjoint(root.value) or is_snapshot(root) or _is_local(root)


def _items(root: Field) -> list[Field]:
    members = root.mapping(_EXPECTED)
    kind = members.get("kind")
    return root.list_of("items") if isinstance(kind, str) and kind.endswith("List") else [root]


def _take(root: Field, found: RayFiles, arithmetic: Arithmetic) -> None:
    members = root.mapping(_EXPECTED)
    reader = _Reader(arithmetic, found.notices)
    if members.get("kind") in ("RayCluster", "RayJob", "RayService") and not found.is_cluster_replaced:
        _check_manifest(root, found)
    if PRICES in members:
        if found.prices is not None:
            raise root.error("one table of prices", f"a second one (first at {found.prices.location})")
        found.prices = root.need(PRICES, "a mapping of node types to prices")
        if len(members) == 1:
            return
    if SNAPSHOT in members:
        root.need(SNAPSHOT, "the version of the format").integer(1, 1, "version 1; a later one needs a newer gangproof")
        found.collected, found.autoscales = root.get("cluster"), root.optional("autoscales", Field.boolean, True)
        found.ray_version = root.optional("ray_version", Field.scalar, "")
        for table in filter(None, map(root.get, ("placement_groups", "actors"))):
            if not found.tables.take(table):
                raise table.error("rows with an ID and a state")
        _take(root.need("status", "the state of the GCS"), found, arithmetic)
    elif _is_local(root):
        found.local = root
    elif members.get("kind") == "RayCluster" or "available_node_types" in members:
        if found.is_cluster_replaced:
            return
        if found.cluster is not None:
            raise root.error("one cluster", f"a second one (first at {found.cluster.source.location})")
        if "kind" in members:
            found.cluster = reader.ray_cluster(root, root.need("spec", "the cluster's spec"))
        else:
            found.cluster = reader.cluster_yaml(root)
    elif (key := _EMBEDDED.get(str(members.get("kind")))) and (spec := at(root, "spec", key)):
        found.embedded = spec
    elif members.get("kind") == "Node":
        found.notices.add(root, "skipping a Kubernetes Node: Ray's autoscaler uses only its node types", "Node")
    elif "kind" in members:
        found.notices.add(root, f"skipping unsupported kind {members['kind']!r}", "other kind")
    elif found.request is not None:
        raise root.error("one request", f"a second one (first at {found.request.location})")
    else:
        found.request = root


def _check_manifest(root: Field, found: RayFiles) -> None:
    if not is_stored(root):
        for mistake in object_mistakes(root, "ray.io", text_at(root, "kind")):
            found.mistakes.append(mistake)
            found.notices.caveat(mistake.field, mistake.caveat())


class _Reader:
    def __init__(self, arithmetic: Arithmetic, notices: Notices) -> None:
        self._arithmetic, self._notices = arithmetic, notices

    def fixed_cluster(self, status: Field, local: Field | None = None) -> RayNodes:
        """Return the nodes of ``ray status -v`` as a cluster that cannot grow."""
        listed = status.list_of("instances")
        if not listed:
            raise ManifestError(
                "a status without nodes", "a RayCluster or cluster YAML beside it", status.document.file
            )
        types: dict[str, NodeTypeConfig] = {}
        for each in listed:
            name = each.need("type", "a node type").string()
            if (total := each.get("total")) is None:
                wanted = "a status after the node has joined" if local else "a RayCluster or cluster YAML beside it"
                raise each.error(wanted, "a pending node, whose resources are not shown")
            count, amounts = 1, self._amounts(total)
            if known := types.get(name):
                # The local provider gives unlike machines one type, so a type has only what all its nodes have.
                count += known.max_workers
                amounts = {key: min(amount, amounts[key]) for key, amount in known.resources.items() if key in amounts}
            types[name] = NodeTypeConfig(name, amounts, count, count)
        text = "the cluster is taken to have a fixed size: if it has an autoscaler, add its RayCluster or cluster YAML"
        if local and len(listed) < (size := _local_size(local)):
            raise local.need("provider", "a provider").invalid(
                f"the status shows the resources of only {len(listed)} of these {size} machines: pass the status alone "
                "to ask about those, or a copy of this file with available_node_types and head_node_type"
            )
        if local is None:
            self._notices.general_caveat(Caveat("fixed size", text), status.document.file)
        instances = tuple(self._node(kind, number) for kind in types.values() for number in range(kind.max_workers))
        return RayNodes(types, len(listed), 300.0, instances, status, autoscales=False, is_inferred=True)

    # KubeRay

    def ray_cluster(self, root: Field, spec: Field) -> RayNodes:
        unread(spec, self._notices, "a RayCluster", "headGroupSpec", "workerGroupSpecs", "autoscalerOptions",
               "enableInTreeAutoscaling", "rayVersion")  # fmt: skip
        if not (autoscales := spec.optional("enableInTreeAutoscaling", Field.boolean, False)):
            text = "enableInTreeAutoscaling is off: no node is launched or terminated until you turn it on"
            self._notices.caveat(spec, Caveat("enableInTreeAutoscaling", text))
        options = spec.get("autoscalerOptions")
        unread(options, self._notices, "autoscalerOptions", "idleTimeoutSeconds", "version")
        if options and options.optional("version", Field.scalar, "") == "v1":
            text = "autoscaler v1 is not modelled: the answers are those of v2"
            self._notices.caveat(options, Caveat("autoscalerOptions.version", text))
        idle = float(options.optional("idleTimeoutSeconds", _count, 60)) if options else 60.0
        head = spec.need("headGroupSpec", "the head's group")
        unread(head, self._notices, "headGroupSpec", "rayStartParams", "template", "resources", "labels")
        types = {HEAD: NodeTypeConfig(HEAD, self._resources(head), 1, labels=self._type_labels(head))}
        instances = [self._node(replace(types[HEAD], labels=_labels(head)), 0, is_head=True)]
        for group in spec.list_of("workerGroupSpecs"):
            unread(group, self._notices, "a worker group", "groupName", "replicas", "minReplicas", "maxReplicas",
                   "numOfHosts", "idleTimeoutSeconds", "priority", "resources", "labels", "rayStartParams", "template",
                   "suspend")  # fmt: skip
            name = group.need("groupName", "the group's name")
            if name.name() in types:
                raise name.error("each group once", f"the group {name.value!r} a second time")
            if group.optional("suspend", Field.boolean, False):
                self._notices.add(group, "a worker group that is suspended has no nodes", "suspended")
                continue
            hosts = group.optional("numOfHosts", lambda f: f.integer(1, _MAX_COUNT), 1)
            least = group.optional("minReplicas", _count, 0)
            limit = group.optional("maxReplicas", _at_least(least, "minReplicas"), _MAX_COUNT // hosts)
            there = group.optional("replicas", _count, least)
            kind = NodeTypeConfig(
                name.name(),
                self._resources(group),
                min(limit * hosts, _MAX_COUNT),
                min(least * hosts, _MAX_COUNT),
                self._type_labels(group),
                group.optional("priority", lambda f: f.integer(-INT64_MAX, INT64_MAX), 0),
                group.optional("idleTimeoutSeconds", lambda f: float(_count(f)), None),
            )
            types[kind.name] = kind
            started = replace(kind, labels=_labels(group))
            instances += [self._node(started, number) for number in range(min(there * hosts, _MAX_COUNT))]
        most = sum(kind.max_workers for kind in types.values() if kind.name != HEAD)
        return RayNodes(types, most + 1, idle, tuple(instances), root, autoscales)

    def _type_labels(self, group: Field) -> dict[str, str]:
        if group.get("labels") is None and _labels(group):
            text = "the autoscaler ignores the labels in rayStartParams: use the group's top-level labels"
            self._notices.add(group, text, text)
        return group.optional("labels", Field.string_map, {})

    def _node(self, kind: NodeTypeConfig, number: int, is_head: bool = False) -> Instance:
        name = "head" if is_head else f"{kind.name}-{number}"
        total = dict(kind.resources)
        role = NodeKind.HEAD if is_head else NodeKind.WORKER
        return Instance(name, kind.name, total=total, available=total, labels=kind.labels, kind=role)

    def _resources(self, group: Field) -> dict[str, Amount]:
        found = self._container(group)
        params = group.get("rayStartParams")
        for key, name in (("num-cpus", "CPU"), ("num-gpus", "GPU"), ("memory", "memory")):
            stated = params.get(key) if params else None
            if stated is not None:
                found[name] = self._quantity(stated)
        custom = params.get("resources") if params else None
        if custom is not None:
            # A JSON object, often quoted a second time for the shell.
            text = custom.string("resources as JSON text")
            inner = embedded_json(custom)
            if isinstance(inner.value, str):
                inner = embedded_json(inner)
            found.update(self._amounts(inner) if text else {})
        stated = group.get("resources")
        if stated is not None:
            found.update((name, self._quantity(each)) for name, each in stated.members())
        if "CPU" not in found:
            raise group.invalid("the autoscaler fails for a group without CPUs: set num-cpus or a cpu limit")
        return {name: amount for name, amount in found.items() if amount}

    def _container(self, group: Field) -> dict[str, Amount]:
        """Return the resources of the first container."""
        template = group.need("template", "a pod template")
        containers = template.need("spec", "the pods' spec").need("containers", "a list of containers")
        listed = containers.elements()
        if not listed:
            raise containers.error("at least one container")
        resources = listed[0].get("resources")
        stated: list[tuple[str, Field]] = []
        for part in ("limits", "requests"):
            each = resources.get(part) if resources else None
            stated += sorted(each.members() if each else (), key=lambda member: member[0])
        found: dict[str, Amount] = {}
        gpu = ""
        for key, quantity in stated:
            if key in _NAMES:
                found.setdefault(_NAMES[key], self._quantity(quantity, units=1))
            elif key.endswith("gpu") and (amount := self._quantity(quantity, units=1)):
                if not gpu:
                    gpu, found["GPU"] = key, amount
                elif key != gpu:
                    text = f"Ray counts one kind of GPU in a container, here {gpu}: {key} is ignored"
                    self._notices.add(quantity, text, f"second GPU {key}")
        if "TPU" in found and (head := _tpu_head(texts(template.get("spec"), "nodeSelector").raw)):
            found[head] = 1
        return found

    # The cluster launcher

    def cluster_yaml(self, root: Field) -> RayNodes:
        unread(root, self._notices, "a cluster YAML", "cluster_name", "max_workers", "idle_timeout_minutes",
               "head_node_type", "available_node_types")  # fmt: skip
        workers = root.optional("max_workers", _count, _WORKERS)
        minutes = root.get("idle_timeout_minutes")
        idle = 300.0 if minutes is None else float(self._number(minutes, "minutes, 0 or more")) * 60
        types: dict[str, NodeTypeConfig] = {}
        instance_types: dict[str, str] = {}
        kinds = root.need("available_node_types", "node types")
        head = _head_node_type(root, kinds)
        for name, each in kinds.members("a mapping of names to node types"):
            unread(each, self._notices, "a node type", "resources", "min_workers", "max_workers", "idle_timeout_s",
                   "priority", "labels")  # fmt: skip
            is_head = name == head.value
            least = each.optional("min_workers", _count, 0)
            default = max(0 if is_head else workers, least)
            most = each.optional("max_workers", _at_least(least, "min_workers"), default)
            if instance := instance_type(root, each):
                instance_types[name] = instance
            declared = (
                each.get("resources") if instance else each.need("resources", "a mapping of resources to amounts")
            )
            types[name] = NodeTypeConfig(
                name,
                self._amounts(declared) if declared else {},
                most + is_head,
                least,
                each.optional("labels", Field.string_map, {}),
                each.optional("priority", lambda f: f.integer(-INT64_MAX, INT64_MAX), 0),
                each.optional("idle_timeout_s", lambda f: float(self._number(f, "seconds, 0 or more")), None),
            )
        if head.string() not in types:
            raise head.error(f"one of available_node_types ({', '.join(types) or 'there is none'})")
        first = self._node(types[head.string()], 0, is_head=True)
        return RayNodes(types, workers + 1, idle, (first,), root, instance_types=instance_types)

    # Amounts

    def _amounts(self, resources: Field) -> dict[str, Amount]:
        return {name: self._counted(each, self._number(each, "0 or more")) for name, each in resources.members()}

    def _number(self, each: Field, expected: str) -> int | Decimal:
        value = each.value
        if (type(value) is not int and not isinstance(value, Decimal)) or not 0 <= value <= INT64_MAX:
            raise each.error(expected)
        return value

    def _quantity(self, each: Field, units: int = _FINEST) -> Amount:
        try:
            return self._counted(each, Decimal(parse_quantity(each.scalar("a quantity"), units)) / units)
        except QuantityError as error:
            raise each.error(error.expected, error.problem) from None

    def _counted(self, each: Field, value: int | Decimal) -> Amount:
        amount = self._arithmetic.amount(value)
        if amount is None:
            raise each.error("at most four decimals")
        return amount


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


def _count(each: Field) -> int:
    return each.integer(0, _MAX_COUNT)


def _at_least(least: int, what: str) -> Callable[[Field], int]:
    return lambda each: each.integer(least, _MAX_COUNT, f"a whole number, at least {what} ({least})")


def _tpu_head(selector: dict[str, str]) -> str:
    """Return the resource that Ray derives from GKE's node selectors, such as TPU-v4-32-head."""
    accelerator, topology = (selector.get(f"cloud.google.com/gke-tpu-{key}", "") for key in ("accelerator", "topology"))
    if accelerator not in _TPUS or not re.fullmatch("[0-9]{1,4}(x[0-9]{1,4}){0,2}", topology):
        return ""
    generation, cores = _TPUS[accelerator]
    return f"TPU-{generation}-{cores * math.prod(map(int, topology.split('x')))}-head"
