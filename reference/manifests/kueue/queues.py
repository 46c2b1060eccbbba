"""Kueue's queues (kueue.x-k8s.io): Cohort, ClusterQueue, LocalQueue and ResourceFlavor.

A ClusterQueue is a leaf below its Cohort. ``QueueSpec`` has the exact quota of each flavor. The queue tree has their
sums, for reports and for policies without flavors: what a queue does not lend is reserved for it.
"""

from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, field, replace
from typing import Final

from reference.cluster import Caveat, Reason, ReasonCode, Topology
from reference.cluster.node import ANYWHERE, Constraints
from reference.cluster.queue import Queue
from reference.cluster.resources import Resources
from reference.cluster.settings.kueue import QueueSpec, ResourceFlavor
from reference.manifests.assembly.queue_tree import Declared, NamedQueues, plant
from reference.manifests.core.objects import Object, by_name
from reference.manifests.diagnostics import Diagnostics
from reference.manifests.field_caveats import object_caveats
from reference.manifests.kueue.queue_specs import read_flavor, read_queue_spec, stop_policy
from reference.manifests.quantity import INT64_MAX, QuantityError, parse_quantity
from reference.manifests.yunikorn.queues import ROOT
from reference.parsing.document import Field

_COHORT: Final = "cohort "
"""The prefix of a Cohort's key, because a ClusterQueue may have the same name."""


@dataclass(frozen=True, slots=True)
class Flavor:
    """The constraints that all eligible flavors add to a pod set, and the name of their Topology."""

    constraints: Constraints = ANYWHERE
    topology: str | None = None


@dataclass(slots=True)
class Quotas:
    """Quotas by resource, summed over flavors. A resource without a borrowing or lending limit is absent."""

    nominal: dict[str, int] = field(default_factory=dict)
    borrow: dict[str, int] = field(default_factory=dict)
    lend: dict[str, int] = field(default_factory=dict)
    flavors: dict[str, list[str]] = field(default_factory=dict)


@dataclass(slots=True)
class KueueQueues:
    """The tree and the flavors. ``quotas`` and ``closed`` are by ClusterQueue, ``local`` is by LocalQueue."""

    queues: NamedQueues
    quotas: Mapping[str, Quotas]
    flavors: Mapping[str, ResourceFlavor]
    local: Mapping[str, Field]
    specs: tuple[QueueSpec, ...] = ()
    closed: Mapping[str, Reason] = field(default_factory=dict)

    def resolve(self, name: str, namespace: str) -> str | Reason:
        """Return the ClusterQueue of a LocalQueue, or why there is none."""
        target = self.local.get(f"{namespace}/{name}")
        if target is None:
            text = f"LocalQueue {namespace}/{name} does not exist"
            return Reason(text, ReasonCode.MISSING_QUEUE, kind="LocalQueue", queue=name)
        if (queue := target.string()) not in self.quotas:
            return Reason(
                f"ClusterQueue {queue} does not exist", ReasonCode.MISSING_QUEUE, kind="ClusterQueue", queue=queue
            )
        return queue


def read_kueue_queues(
    cohorts: Iterable[Object],
    cluster_queues: Iterable[Object],
    local_queues: Iterable[Object],
    flavors: Iterable[Object],
    diagnostics: Diagnostics,
    topologies: Iterable[Topology] = (),
    *,
    partial_kinds: Collection[str] = (),
) -> KueueQueues:
    """Read the queues and flavors. The cluster may have more objects of ``partial_kinds``. Raises ManifestError."""
    levels = {each.name: each.levels for each in topologies}
    given, local = by_name(flavors, namespaced=False), by_name(local_queues)
    leaves = by_name(cluster_queues, namespaced=False)
    objects = leaves | {_COHORT + name: each for name, each in by_name(cohorts, namespaced=False).items()}
    for each in (*objects.values(), *local.values(), *given.values()):
        for caveat in object_caveats(each):
            diagnostics.caveat(each.spec, replace(caveat, text=f"{each.kind} {each.name}: {caveat.text}"))
    declared: dict[str, Declared] = {}
    for key, each in objects.items():
        link = "cohort" if key in leaves else "parent"
        above = each.spec.get(link + "Name") or each.spec.get(link)
        _declare(declared, key, each, above, Queue(each.name, is_parent=key not in leaves), set(leaves))
    weights = _weights({key: objects[key].spec if key in objects else None for key in declared})
    paths = plant(declared, Queue(ROOT), diagnostics).paths  # rejects cycles before the quotas are summed
    specs: dict[str, QueueSpec] = {}
    closed: dict[str, Reason] = {}
    for key, node in declared.items():
        node.settings = replace(node.settings, weight=weights[key])
        names = paths[key], paths.get(node.parent or "", "")
        specs[key] = read_queue_spec(objects[key].spec, *names) if key in objects else QueueSpec(*names)
        if key in leaves and (
            reason := _why_inactive(leaves[key], specs[key], given, levels, partial_kinds, diagnostics)
        ):
            specs[key], closed[key] = replace(specs[key], active=False), reason
    quotas = {key: _summed(spec, specs.values()) for key, spec in specs.items()}
    _Limits(declared, quotas).apply()
    return KueueQueues(
        plant(declared, Queue(ROOT), diagnostics),
        {name: quotas[name] for name in leaves},
        {name: read_flavor(each, levels) for name, each in sorted(given.items())},
        {name: each.spec.need("clusterQueue", "the name of a ClusterQueue") for name, each in local.items()},
        tuple(sorted(specs.values(), key=lambda spec: spec.name)),
        closed,
    )


def _why_inactive(
    queue: Object,
    spec: QueueSpec,
    flavors: Mapping[str, Object],
    topologies: Mapping[str, object],
    partial_kinds: Collection[str],
    diagnostics: Diagnostics,
) -> Reason | None:
    """An object counts as missing if the input has all others of its kind, or some others and the status agrees."""
    if policy := stop_policy(queue):
        return Reason(f"ClusterQueue {queue.name} has stopPolicy {policy}", ReasonCode.QUEUE_CLOSED, queue=spec.name)
    condition = queue.condition("Active")
    is_inactive = condition is not None and condition.mapping().get("status") == "False"
    names = [quota.flavor for group in spec.resource_groups for quota in group.flavors]
    named = [flavors[name].spec.optional("topologyName", Field.string, "") for name in names if name in flavors]
    for kind, wanted, given in (("ResourceFlavor", names, flavors), ("Topology", named, topologies)):
        for name in (name for name in wanted if name and name not in given):
            if given and (is_inactive or kind not in partial_kinds):
                text = f"ClusterQueue {queue.name} is inactive: {kind} {name} does not exist"
                diagnostics.finding(queue.spec, text)
                return Reason(text, ReasonCode.MISSING_OBJECT, queue=spec.name)
            text = f"the {kind} {name!r} is not in the input, so it is assumed to exist and to allow every node"
            diagnostics.caveat(queue.spec, Caveat(kind, text))
    if condition and is_inactive:
        text = f"ClusterQueue {queue.name} is inactive: {condition.optional('message', Field.string, 'see its status')}"
        return Reason(text, ReasonCode.QUEUE_CLOSED, queue=spec.name)
    return None


def _declare(
    declared: dict[str, Declared], key: str, each: Object, above: Field | None, settings: Queue, leaves: set[str]
) -> None:
    """Add a queue and its Cohort, which exists implicitly once it is named."""

    def shown(cohort: str) -> str:
        return f"{cohort}_cohort" if cohort in leaves else cohort

    parent = above.string() if above else ""
    name = shown(each.name) if settings.is_parent else each.name
    declared[key] = Declared(name, settings, _COHORT + parent if parent else None, each.field, above)
    if parent:
        cohort = Declared(shown(parent), Queue(parent, is_parent=True), None, each.field)
        declared.setdefault(_COHORT + parent, cohort)


def _summed(spec: QueueSpec, others: Iterable[QueueSpec]) -> Quotas:
    own = [quota for group in spec.resource_groups for quota in group.flavors]
    below = [each for each in others if each.name.startswith(spec.name + ".")]
    used = [*own, *(quota for each in below for group in each.resource_groups for quota in group.flavors)]
    found = Quotas()
    for name in sorted({name for quota in own for name in quota.nominal}):
        quotas = [quota for quota in own if name in quota.nominal]
        found.flavors[name] = [quota.flavor for quota in quotas]
        found.nominal[name] = sum(quota.nominal[name] for quota in quotas)
        flavors = {quota.flavor for quota in used if name in quota.nominal}
        if flavors <= {quota.flavor for quota in quotas if name in quota.borrowing_limit}:
            found.borrow[name] = sum(quota.borrowing_limit[name] for quota in quotas)
        if limits := {quota.flavor: quota.lending_limit[name] for quota in quotas if name in quota.lending_limit}:
            found.lend[name] = sum(limits.values()) + sum(
                q.nominal.amount(name) for q in used if q.flavor not in limits
            )
    return found


@dataclass(slots=True)
class _Limits:
    """Turns quotas into maxima and reserved amounts, from the leaves up."""

    declared: dict[str, Declared]
    quotas: Mapping[str, Quotas]

    def apply(self) -> None:
        for key, each in self.declared.items():
            if each.parent is None:
                self._limit(key)

    def _limit(self, key: str) -> tuple[dict[str, int], dict[str, int]]:
        """Set the limits of a subtree. Return its total quota and the part that it does not lend."""
        node, own = self.declared[key], self.quotas.get(key, Quotas())
        quota, kept = dict(own.nominal), dict[str, int]()
        for child, below in self.declared.items():
            if below.parent == key:
                inner, inner_kept = self._limit(child)
                _add(quota, inner)
                _add(kept, inner_kept)
        # The lending limit applies to the quota that the children have not reserved.
        _add(kept, {name: max(quota[name] - kept.get(name, 0) - lent, 0) for name, lent in own.lend.items()})
        borrowed = {name: quota.get(name, 0) + more for name, more in own.borrow.items()}
        node.settings = replace(
            node.settings,
            maximum=_capped(quota if node.parent is None else borrowed),
            deserved=_capped(own.nominal),
            reserved=_capped(kept),
        )
        return quota, kept


def _capped(amounts: Mapping[str, int]) -> Resources:
    return Resources({name: min(amount, INT64_MAX) for name, amount in amounts.items()})


def _add(sums: dict[str, int], more: Mapping[str, int]) -> None:
    for name, amount in more.items():
        sums[name] = sums.get(name, 0) + amount


def _weights(specs: Mapping[str, Field | None]) -> dict[str, int]:
    """Return the fair sharing weights, scaled to integers. The default is 1."""
    thousandths: dict[str, int] = {}
    for key, spec in specs.items():
        sharing = spec.get("fairSharing") if spec else None
        weight = sharing.get("weight") if sharing else None
        try:
            thousandths[key] = parse_quantity(weight.scalar("a weight such as 1 or 500m"), 1000) if weight else 1000
        except QuantityError as error:
            assert weight is not None
            raise weight.error(error.expected, error.problem) from None
    if all(weight % 1000 == 0 for weight in thousandths.values()):
        return {key: weight // 1000 for key, weight in thousandths.items()}
    return thousandths
