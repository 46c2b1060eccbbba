"""Reads and validates a ``SchedulingRequest`` in JSON. ::

    {"node_types": {"gpu": {"resources": {"CPU": 8, "GPU": 1}, "max": 4, "min": 0, "labels": {"zone": "a"},
                            "priority": 0, "idle_timeout_s": 60, "launch_config_hash": ""}},
     "max_num_nodes": 10, "idle_timeout_s": 300, "pending_idle_timeout_s": 600, "disable_launch_config_check": true,
     "conserve_gpu_nodes": true,
     "instances": [{"id": "i1", "type": "gpu", "status": "RAY_RUNNING", "total": {"CPU": 8, "GPU": 1},
                    "available": {"CPU": 2}, "idle_ms": 0, "head": false, "labels": {}, "dynamic_labels": {},
                    "launch_config_hash": ""}],
     "requests": [{"resources": {"CPU": 1}, "count": 3, "label_selectors": [[["zone", "in", ["a"]]]]}],
     "gangs": [{"id": "pg1", "strategy": "STRICT_SPREAD", "bundles": [{"CPU": 1}, {"CPU": 1}],
                "bundle_selectors": [null, [[["zone", "not_in", ["b"]]]]]}],
     "constraints": [{"resources": {"CPU": 1}, "count": 3}],
     "recoverable_resource_availabilities": {"gpu": 0.5}, "cloud_resource_availabilities": {"gpu": 0.5},
     "prices": {"gpu": 1.2}}

Only ``node_types`` with ``resources`` and ``max`` is required, and unknown fields are errors. Amounts are CPUs, GPUs
and bytes, and may be fractional. By default an instance has the resources of its type, all available. A selector is a
list of ``in`` or ``not_in`` conditions that must all hold. Of several selectors, earlier ones are preferred.
"""

# float: Ray's timeouts and availabilities are doubles, and decide no capacity

from collections.abc import Sequence
from dataclasses import replace
from decimal import Decimal
from pathlib import Path
from typing import Final

from reference.cluster import Caveat
from reference.manifests.quantity import INT64_MAX
from reference.parsing.document import Field, ManifestError, only_keys
from reference.schedulers.ray.amounts import amount_text
from reference.schedulers.ray.arithmetic import DOUBLES, EXACT, Amount, Arithmetic
from reference.schedulers.ray.cluster_files import read_files
from reference.schedulers.ray.documents import REQUEST_KEYS
from reference.schedulers.ray.found_files import RayFiles
from reference.schedulers.ray.gcs_snapshot import is_snapshot, read_snapshot
from reference.schedulers.ray.instance_types import doubt_about_types, with_detected_resources
from reference.schedulers.ray.node_types import RayNodes
from reference.schedulers.ray.prices import PRICES, read_prices
from reference.schedulers.ray.request import (
    PLACEMENT_GROUP_LABEL,
    Counted,
    Export,
    GangResourceRequest,
    Instance,
    InstanceStatus,
    LabelConstraint,
    LabelSelector,
    NodeKind,
    NodeTypeConfig,
    Operator,
    ResourceRequest,
    SchedulingRequest,
    Strategy,
)
from reference.schedulers.ray.state_tables import with_tables
from reference.schedulers.ray.status_text import with_status

Bundle = tuple[tuple[str, Amount], ...]
_MAX_COUNT: Final = 1_000_000
"""A larger number of nodes or equal requests is taken to be a mistake."""


def load_request(
    paths: Sequence[Path | str], arithmetic: Arithmetic = DOUBLES, config: str | None = None
) -> tuple[SchedulingRequest, RayFiles]:
    """Return the request in some files, and the files with their warnings and caveats. Raises ManifestError.

    Node types come from the JSON above, a RayCluster or a cluster YAML (``cluster_files``). Demand comes from that
    JSON, a GCS snapshot (``gcs_snapshot``), ``ray status -v`` (``status_text``) or Ray's tables (``state_tables``).
    The file ``config`` replaces the RayCluster or the cluster YAML.
    """
    files = read_files(paths, arithmetic, config)
    if files.cluster is None and files.request is None and not files.tables.rows:
        raise ManifestError(
            "neither a cluster nor a request", "a RayCluster, a cluster YAML or a request", str(paths[0])
        )
    root, reader = files.request, Reader(arithmetic, files.cluster)
    if root is not None and not is_snapshot(root):
        request, source = with_status(reader.problem(root), root, reader.bundle), "status"
        if files.tables.rows and not request.export.is_status:
            raise root.error("Ray's tables beside the GCS state or `ray status -v`", "a request beside them")
    elif files.cluster is None:
        found = "Ray's tables alone" if root is None else "a snapshot of the GCS alone"
        raise ManifestError(found, "a RayCluster or cluster YAML beside it", str(paths[0]))
    else:
        request, source = reader.problem(Field(files.cluster.source.document, (), {})), ""
        if root is not None:
            request, source = read_snapshot(root, request, reader.bundle), "gcs"
    request = replace(request, release=files.release)
    if files.tables.rows:
        request = with_tables(request, files.tables, reader.asked, source)
    if files.cluster is not None and files.cluster.instance_types:
        has_real_nodes = request.instances != files.cluster.instances
        request = with_detected_resources(
            request, files.cluster.instance_types, files.cluster.source, has_real_nodes=has_real_nodes
        )
        if doubt := doubt_about_types(request):
            files.diagnostics.caveat(files.cluster.source, Caveat("resources", doubt, is_about_input=True))
    if files.mistakes:
        request = replace(request, export=replace(request.export, mistake=files.mistakes[0].text))
    if files.prices is not None:
        request = replace(request, export=replace(request.export, prices=read_prices(files.prices, request)))
    return request, files


def read_problem(root: Field, arithmetic: Arithmetic = DOUBLES) -> SchedulingRequest:
    """Read and validate the request in a document. Raises ManifestError."""
    return Reader(arithmetic).problem(root)


class Reader:
    """Reads the parts of a request. Every method may raise ManifestError."""

    def __init__(self, arithmetic: Arithmetic, cluster: RayNodes | None = None) -> None:
        self.arithmetic, self.cluster = arithmetic, cluster

    def problem(self, root: Field) -> SchedulingRequest:
        """Read a whole request."""
        only_keys(root, *REQUEST_KEYS, PRICES)
        node_types = self.node_types(root)
        cluster = self.cluster
        unchecked = root.optional("disable_launch_config_check", Field.boolean, True)
        request = SchedulingRequest(
            node_types=node_types,
            instances=cluster.instances
            if cluster is not None and root.get("instances") is None
            else tuple(
                self.instance(field, place, node_types, unchecked)
                for place, field in enumerate(root.list_of("instances"))
            ),
            requests=tuple(self.counted(field) for field in root.list_of("requests")),
            gangs=tuple(self.gang(field, place) for place, field in enumerate(root.list_of("gangs"))),
            constraints=tuple(self.counted(field) for field in root.list_of("constraints")),
            max_num_nodes=root.optional(
                "max_num_nodes", lambda f: f.integer(0, _MAX_COUNT), cluster.max_num_nodes if cluster else None
            ),
            idle_timeout_s=root.optional("idle_timeout_s", seconds, cluster.idle_timeout_s if cluster else None),
            pending_idle_timeout_s=root.optional("pending_idle_timeout_s", seconds, None),
            disable_launch_config_check=unchecked,
            conserve_gpu_nodes=root.optional("conserve_gpu_nodes", Field.boolean, True),
            recoverable_availabilities=root.optional("recoverable_resource_availabilities", _scores, {}),
            cloud_availabilities=root.optional("cloud_resource_availabilities", _scores, {}),
            arithmetic=self.arithmetic,
            export=Export(
                autoscales=cluster is None or cluster.autoscales,
                hides_node_types=cluster is not None and cluster.is_inferred,
            ),
        )
        _check(root, request)
        marked = {label for kind in node_types.values() for label, value in kind.labels.items() if value}
        if cluster is not None and any(PLACEMENT_GROUP_LABEL + gang.name in marked for gang in request.gangs):
            raise cluster.source.error("labels that Ray does not use itself", "a label of a placement group")
        return request

    def node_types(self, root: Field) -> dict[str, NodeTypeConfig]:
        """Return the node types of the request, or else of the cluster file."""
        stated = root.get("node_types")
        if self.cluster is None:
            stated = root.need("node_types", "the node types")
        elif stated is None:
            return self.cluster.node_types
        else:
            raise stated.error(
                f"none: the cluster at {self.cluster.source.location} has them", "node_types", of_key=True
            )
        return {name: self.node_type(name, field) for name, field in stated.members("a mapping of names to node types")}

    def node_type(self, name: str, field: Field) -> NodeTypeConfig:
        only_keys(field, "resources", "max", "min", "labels", "priority", "idle_timeout_s", "launch_config_hash")
        most = field.need("max", "the maximum number of nodes").integer(0, _MAX_COUNT)
        return NodeTypeConfig(
            name=name,
            resources=dict(self.bundle(field.need("resources", "a mapping of resources to amounts"))),
            max_workers=most,
            min_workers=field.optional("min", lambda f: f.integer(0, most, f"a whole number, at most max ({most})"), 0),
            labels=field.optional("labels", Field.string_map, {}),
            priority=field.optional("priority", lambda f: f.integer(-INT64_MAX, INT64_MAX), 0),
            idle_timeout_s=field.optional("idle_timeout_s", seconds, None),
            launch_config_hash=field.optional("launch_config_hash", Field.string, ""),
        )

    def instance(self, field: Field, place: int, node_types: dict[str, NodeTypeConfig], unchecked: bool) -> Instance:
        """Read an instance. ``unchecked`` is ``disable_launch_config_check``."""
        only_keys(
            field,
            "id",
            "type",
            "status",
            "total",
            "available",
            "idle_ms",
            "head",
            "labels",
            "dynamic_labels",
            "launch_config_hash",
        )
        name = field.need("type", "the name of a node type").name()
        status = field.optional("status", lambda f: f.choice(InstanceStatus), InstanceStatus.RAY_RUNNING)
        is_head = field.optional("head", Field.boolean, False)
        config = node_types.get(name)
        runs = status is InstanceStatus.RAY_RUNNING
        if runs and config is None and (unchecked or is_head):
            raise field.need("type", "").error("one of node_types (Ray raises a KeyError otherwise)")
        reported_total = field.get("total")
        total = dict(self.bundle(reported_total) if reported_total else ())
        if not total and runs:
            if config is None:
                raise field.need("total", "the node's resources, as its type is gone").error("the node's resources")
            total = dict(config.resources)
        reported = field.get("available")
        available = dict(self.bundle(reported)) if reported else total
        for resource, amount in available.items():
            if runs and resource in total and amount > total[resource] and reported:
                shown = amount_text(resource, self.arithmetic.shown(total[resource]))
                raise reported.need(resource, "").error(f"at most the total, {shown}")
        return Instance(
            name=field.optional("id", Field.name, f"i{place}"),
            node_type=name,
            status=status,
            total=total,
            available=available,
            labels=field.optional("labels", Field.string_map, {}),
            dynamic_labels=field.optional("dynamic_labels", Field.string_map, {}),
            idle_ms=field.optional("idle_ms", lambda f: f.integer(0, INT64_MAX), 0),
            kind=NodeKind.HEAD if is_head else NodeKind.WORKER,
            launch_config_hash=field.optional("launch_config_hash", Field.string, ""),
        )

    def counted(self, field: Field) -> Counted:
        """Read a resource request and its count."""
        only_keys(field, "resources", "count", "label_selectors")
        return ResourceRequest(
            bundle=self.asked(field.need("resources", "a mapping of resources to amounts")),
            label_selectors=field.optional("label_selectors", _selectors, ()),
        ), field.optional("count", lambda f: f.integer(0, _MAX_COUNT), 1)

    def gang(self, field: Field, place: int) -> GangResourceRequest:
        """Read a placement group. Its default name is its index ``place``."""
        only_keys(field, "id", "strategy", "bundles", "bundle_selectors")
        name = field.optional("id", Field.name, str(place))
        strategy = field.need("strategy", "a strategy").choice(Strategy)
        bundles = [self.asked(each) for each in field.need("bundles", "a list of bundles").elements()]
        selectors: list[tuple[LabelSelector, ...]] = [()] * len(bundles)
        if (given := field.get("bundle_selectors")) is not None:
            selectors = [_selectors(each) if each.value is not None else () for each in given.elements()]
            if selectors and len(selectors) != len(bundles):
                raise given.error(f"one for each of the {len(bundles)} bundles", f"a list of {len(selectors)}")
            selectors = selectors or [()] * len(bundles)
        label = PLACEMENT_GROUP_LABEL + name
        packed = label if strategy is Strategy.STRICT_PACK else ""
        spread = label if strategy is Strategy.STRICT_SPREAD else ""
        return GangResourceRequest(
            name,
            strategy,
            tuple(ResourceRequest(b, s, packed, spread) for b, s in zip(bundles, selectors, strict=True)),
        )

    def bundle(self, field: Field) -> Bundle:
        """Read resource amounts, sorted by name."""
        return tuple(sorted((name, self.amount(field.child(name, value))) for name, value in field.mapping().items()))

    def asked(self, field: Field) -> Bundle:
        """Read what work asks for. Ray's core cuts it to ten-thousandths, so six requests of 1/6 fit one GPU."""
        amounts = dict(self.bundle(field))
        for name, value in field.mapping().items():
            if isinstance(value, Decimal) and (whole := int(value * EXACT.unit)) and whole != value * EXACT.unit:
                amounts[name] = whole / EXACT.unit  # float: only doubles accept more decimals
        return tuple(amounts.items())

    def amount(self, field: Field) -> Amount:
        value = field.value
        if (type(value) is not int and not isinstance(value, Decimal)) or not 0 <= value <= INT64_MAX:
            raise field.error(f"a number from 0 to {INT64_MAX}")
        amount = self.arithmetic.amount(value)
        if amount is None:
            raise field.error("at most four decimals")
        return amount


def _check(root: Field, request: SchedulingRequest) -> None:
    """Check that IDs are unique, and that the assertions of Ray's scheduler hold."""
    instances = root.list_of("instances")
    seen: set[str] = set()
    heads = 0
    for field, instance in zip(instances, request.instances if instances else (), strict=True):
        if instance.name in seen:
            raise field.error("a unique id", f"the id {instance.name!r} again")
        seen.add(instance.name)
        heads += instance.kind is NodeKind.HEAD
        if heads > 1:
            raise field.error("one head", "a second head")
    gangs: set[str] = set()
    for field, gang in zip(root.list_of("gangs"), request.gangs, strict=True):
        if gang.name in gangs:
            raise field.error("a unique id", f"the id {gang.name!r} again")
        gangs.add(gang.name)
    spread = {PLACEMENT_GROUP_LABEL + gang.name for gang in request.gangs if gang.strategy is Strategy.STRICT_SPREAD}
    types = root.get("node_types")
    owners = [*instances, *(field for _, field in types.members())] if types else instances
    for labels in (field.get(kind) for field in owners for kind in ("labels", "dynamic_labels")):
        if not labels:
            continue
        for label, value in labels.string_map().items():
            if label in spread and value:
                expected = "an empty text, which is what Ray marks nodes of a placement group with"
                raise labels.child(label, value).error(expected)


def _selectors(field: Field) -> tuple[LabelSelector, ...]:
    return tuple(tuple(_constraint(each) for each in selector.elements()) for selector in field.elements())


def _constraint(field: Field) -> LabelConstraint:
    expected = 'a condition such as ["zone", "in", ["a", "b"]]'
    parts = field.elements(expected)
    if len(parts) != 3:
        raise field.error(expected, f"a list of {len(parts)}")
    values = tuple(sorted(value.string() for value in parts[2].elements()))
    return LabelConstraint(parts[0].name(), parts[1].choice(Operator), values)


def seconds(field: Field) -> float:
    """Read a non-negative duration."""
    return _number(field, "seconds, 0 or more", Decimal(INT64_MAX))


def _scores(field: Field) -> dict[str, float]:
    return {name: _number(each, "a number from 0 to 1", Decimal(1)) for name, each in field.members()}


def _number(field: Field, expected: str, most: Decimal) -> float:
    value = field.value
    if (type(value) is not int and not isinstance(value, Decimal)) or not 0 <= value <= most:
        raise field.error(expected)
    return float(value)
