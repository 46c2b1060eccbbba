"""Remedies that change the quotas of ClusterQueues, and how they share them."""

import itertools
from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from functools import partial
from typing import NamedTuple

from gangproof.analysis.editing.edits import END, assign
from gangproof.runtime.english import plural
from gangproof.systems.kueue.remedies.objects import KueueObjects, cohort_of, has_flavor, quotas_of, requested_resources
from gangproof.systems.remedies.setting import (
    MORE_EVICTIONS,
    Risk,
    Setting,
    SettingChange,
    guarantee_price,
    number,
    one_of,
    priced,
    quantity,
    switch,
    unit_of,
)
from reference.cluster import MEMORY, VCORE, Cluster, Resources, total
from reference.cluster.amounts import exact, resource_name
from reference.cluster.edits import is_expected_to_finish
from reference.cluster.settings.kueue import ResourceFlavor
from reference.cluster.unstated import is_unstated
from reference.errors import series
from reference.manifests.core.amounts import amount_of
from reference.manifests.core.templates import text_at
from reference.manifests.kueue import GROUP
from reference.manifests.quantity import base_name
from reference.parsing.document import Field

_LENDING = "a ClusterQueue may have to wait for quota that it has lent"


class _Quota(NamedTuple):
    """The nominalQuota of one ClusterQueue for a resource in a flavor."""

    queue: str
    entry: Field
    amount: int


def raised_limits(kueue: KueueObjects, flavors: Collection[str]) -> Iterator[Setting]:
    """Yield the quotas and borrowing limits of the gangs' own ClusterQueues."""
    for queue in kueue.cluster_queues:
        for flavor, each in quotas_of(queue):
            key = text_at(each, "name")
            if flavor not in flavors:
                continue
            for field in ("nominalQuota", "borrowingLimit"):
                if (stated := each.get(field)) is not None:
                    what = f"the {field} for {key} in flavor {flavor} of ClusterQueue {queue.name}"
                    for own in kueue.scope.raised(what, each, field, base_name(key), amount_of(stated, key)):
                        yield replace(own, at=partial(_after_nodes, own))


def _after_nodes(setting: Setting, step: int) -> SettingChange:
    return replace(setting.at(step), needs_nodes=True)


def lending_limits(kueue: KueueObjects) -> Iterator[Setting]:
    """Yield higher lending limits for the other ClusterQueues of the gangs' cohorts."""
    for queue in {each.name: each for own in kueue.cluster_queues for each in kueue.cohort(own)}.values():
        for flavor, each in quotas_of(queue):
            key, lent, nominal = text_at(each, "name"), each.get("lendingLimit"), each.get("nominalQuota")
            if lent and nominal:
                what = f"the lendingLimit for {key} in flavor {flavor} of ClusterQueue {queue.name}"
                most, write = (
                    amount_of(nominal, key),
                    quantity(each, "lendingLimit", base_name(key), Risk.GUARANTEE),
                )
                for setting in number(what, amount_of(lent, key), most, most, write, base_name(key)):
                    yield priced(setting, _LENDING)


def quotas_within_nodes(kueue: KueueObjects) -> Iterator[Setting]:
    """Kueue admits by quota alone, so a quota above the nodes admits more than can run."""
    scope, flavors = kueue.scope, {each.name: each for each in kueue.settings.flavors}
    sharing: dict[tuple[str, str], list[_Quota]] = {}
    for queue in scope.index.of(GROUP, "ClusterQueue"):
        for flavor, each in quotas_of(queue):
            if old := amount_of(each.need("nominalQuota", "a quantity"), key := text_at(each, "name")):
                sharing.setdefault((flavor, key), []).append(_Quota(queue.name, each, old))
    own = {(flavor, text_at(each, "name")) for queue in kueue.cluster_queues for flavor, each in quotas_of(queue)}
    for (flavor, key), quotas in sharing.items():
        if (flavor, key) in own and flavor in flavors:
            offered = _offered(scope.cluster, flavors[flavor]).amount(base_name(key))
            if 0 < offered < min(sum(each.amount for each in quotas), scope.demand.amount(base_name(key))):
                yield _lowered(flavor, key, quotas, offered)


def _offered(cluster: Cluster, flavor: ResourceFlavor) -> Resources:
    """Return what a flavor's nodes have for Kueue's pods once other batch work has ended."""
    nodes = {node.name: node for node in cluster.nodes if node.schedulable and has_flavor(node, flavor)}
    ending = (pod.resources for pod in cluster.foreign if pod.node in nodes and is_expected_to_finish(pod))
    return total([*(node.available for node in nodes.values()), *ending])


def _lowered(flavor: str, key: str, quotas: Sequence[_Quota], offered: int) -> Setting:
    """Lower the quotas in proportion, so that they add up to ``offered``."""
    name, is_shared = base_name(key), len(quotas) > 1
    unit = unit_of(name) if is_shared else 1
    shares = _apportioned(offered // unit, [each.amount for each in quotas])
    new = [(each, exact(name, share * unit)) for each, share in zip(quotas, shares, strict=True)]
    parts = " and ".join(f"of ClusterQueue {each.queue} to {amount}" for each, amount in new)
    text = f"lower the nominalQuota for {key} in flavor {flavor} {parts}, which its nodes offer"
    edits = (assign(each.entry, "nominalQuota", amount) for each, amount in new)
    if is_shared:
        return switch(text, Risk.GUARANTEE, *edits, price=guarantee_price(min(shares)))
    return switch(text, Risk.LIMIT, *edits)


def _apportioned(whole: int, weights: Sequence[int]) -> list[int]:
    """Split a number in proportion to the weights. The parts add up to it."""
    ends = [0, *(whole * each // sum(weights) for each in itertools.accumulate(weights))]
    return [end - start for start, end in itertools.pairwise(ends)]


def covered_resources(kueue: KueueObjects) -> Iterator[Setting]:
    """Cover each resource that the gangs request, with as much as the nodes of each flavor offer."""
    flavors = {each.name: dict(each.node_labels).items() for each in kueue.settings.flavors}
    for queue in kueue.cluster_queues:
        groups = queue.spec.list_of("resourceGroups")
        covered = {base_name(each.string()) for group in groups for each in group.list_of("coveredResources")}
        own = (gang for gang in kueue.scope.gangs if gang.queue.rpartition(".")[2] == queue.name.replace(".", "_"))
        if not groups:
            continue
        for name in sorted(requested_resources(own) - covered):
            if name.startswith(kueue.settings.excluded_prefixes):
                continue
            group = next(
                (g for g in groups if {VCORE, MEMORY} & {base_name(r.string()) for r in g.list_of("coveredResources")}),
                groups[0],
            )
            edits = [assign(group, ("coveredResources", END), resource_name(name))]
            for flavor in group.list_of("flavors"):
                labels = flavors.get(text_at(flavor, "name"), {}.items())
                offered = sum(n.available.amount(name) for n in kueue.scope.cluster.nodes if labels <= n.labels.items())
                quota = {"name": resource_name(name), "nominalQuota": exact(name, offered)}
                edits.append(assign(flavor, ("resources", END), quota))
            text = f"cover {resource_name(name)} in ClusterQueue {queue.name}, with as much quota as its nodes offer"
            yield switch(text, Risk.CAUSE, *edits)


def all_covered(kueue: KueueObjects) -> Iterator[SettingChange]:
    """Join all of ``covered_resources``. Nodes that do not state a resource give no amount for its quota."""
    names = requested_resources(kueue.scope.gangs)
    if any(is_unstated(node, name) for node in kueue.scope.cluster.nodes for name in names):
        return
    if edits := tuple(edit for setting in covered_resources(kueue) for edit in setting.at(1).edits):
        queues = sorted(queue.name for queue in kueue.cluster_queues)
        shown = f"{plural('ClusterQueue', len(queues))} {series(queues)}"
        yield SettingChange(
            f"cover cpu and memory in {shown}, with as much quota as the nodes offer", Risk.CAUSE, edits
        )


def shared_cohort(kueue: KueueObjects, *, lends: bool) -> Iterator[Setting]:
    """Put the ClusterQueues that have the same flavors, and no cohort, into one. Without ``lends`` none borrows."""
    flavors = {flavor for queue in kueue.cluster_queues for flavor, _ in quotas_of(queue)}
    queues = [q for q in kueue.scope.index.of(GROUP, "ClusterQueue") if flavors & {f for f, _ in quotas_of(q)}]
    name = next(filter(None, map(cohort_of, (*kueue.cluster_queues, *queues))), "shared")
    if len(queues) > 1 and (alone := [each for each in queues if not cohort_of(each)]):
        key = "cohort" if kueue.api_version.endswith("/v1beta1") else "cohortName"
        edits = [assign(each.spec, key, name) for each in alone]
        text = f"put {plural('ClusterQueue', len(alone))} {series([q.name for q in alone])} into cohort {name}"
        if lends:
            yield switch(f"{text}, to share unused quota", Risk.GUARANTEE, *edits, price=_LENDING)
            return
        limits = ("borrowingLimit", "lendingLimit")
        edits += [assign(each, limit, "0") for q in alone for _, each in quotas_of(q) for limit in limits]
        text += ", with borrowing and lending limits of 0, so that Kueue retries their Workloads together"
        yield switch(text, Risk.LIMIT, *edits)


def borrowed_flavors(kueue: KueueObjects) -> Iterator[Setting]:
    """A ClusterQueue can borrow only the flavors that it lists."""
    for queue in kueue.cluster_queues:
        own = {flavor for flavor, _ in quotas_of(queue)}
        lent = {(flavor, text_at(each, "name")) for other in kueue.cohort(queue) for flavor, each in quotas_of(other)}
        for group in queue.spec.list_of("resourceGroups"):
            names = [each.string() for each in group.list_of("coveredResources")]
            for flavor in sorted({f for f, _ in lent if all((f, name) in lent for name in names)} - own):
                entry = {"name": flavor, "resources": [{"name": name, "nominalQuota": "0"} for name in names]}
                text = f"add flavor {flavor} to ClusterQueue {queue.name} with a quota of 0, so that it can borrow it"
                yield switch(text, Risk.LIMIT, assign(group, ("flavors", END), entry))


def queue_policy(kueue: KueueObjects, path: str, default: str, risk: Risk, values: Sequence[str]) -> list[Setting]:
    """Return, for each of the gangs' ClusterQueues, those ``values`` that come after its own."""
    keys, found = path.split("."), []
    price = MORE_EVICTIONS if risk is Risk.EVICTION else "small Workloads can keep overtaking a large one"
    for queue in kueue.cluster_queues:
        old = text_at(queue.spec, *keys) or default
        changes = [
            SettingChange(
                f"set {path} of ClusterQueue {queue.name} to {new}", risk, (assign(queue.spec, keys, new),), price=price
            )
            for new in (values[values.index(old) + 1 :] if old in values else values)
        ]
        found += [one_of(*changes)] if changes else []
    return found
