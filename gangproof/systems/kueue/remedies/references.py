"""Remedies for names of queues, flavors, topologies and priority classes that do not exist."""

from collections.abc import Iterator
from typing import Final

from gangproof.analysis.editing.edits import Edit, assign
from gangproof.analysis.editing.steps import ApplyPhase, create, kubectl, target
from gangproof.analysis.editing.work import mappings
from gangproof.systems.kueue.configuration import with_retry
from gangproof.systems.kueue.remedies.objects import KueueObjects, activated, quotas_of, requested_resources
from gangproof.systems.kueue.remedies.placement import requested_levels
from gangproof.systems.remedies.nodes import HOSTNAME
from gangproof.systems.remedies.pods import closest, intended
from gangproof.systems.remedies.references import creation, missing_names, renamed
from gangproof.systems.remedies.setting import Risk, Setting, SettingChange, one_of
from reference.cluster import ReasonCode, total
from reference.cluster.amounts import exact, resource_name
from reference.cluster.settings.kueue import ResourceFlavor
from reference.manifests.core.objects import Object
from reference.manifests.core.templates import text_at
from reference.manifests.kueue import GROUP, PRIORITY_CLASS, WORKLOAD_CLASS
from reference.manifests.kueue.management import QUEUE_NAME

_DEFAULT_QUEUE: Final = "default"


def corrected_labels(kueue: KueueObjects) -> Iterator[Setting]:
    """The labels of a suspended job may be changed, and Kueue passes them on to its Workload."""
    index = kueue.scope.index
    for gang, why in kueue.scope.with_cause(ReasonCode.MISSING_QUEUE):
        work, old = kueue.scope.work(gang.name), str(why.details.get("queue", ""))
        known = [each.name for each in index.in_namespace(GROUP, "LocalQueue", gang.namespace)]
        new = intended(old, known) if old else closest(old, known) or _DEFAULT_QUEUE
        if old in known or not (work.owners and new):
            continue
        edits = tuple(assign(each.metadata, ("labels", QUEUE_NAME), new) for each in work.owners)
        effects = (assign(work.group.spec, "queueName", new),) if work.group else ()
        yield one_of(
            SettingChange(f"set the label {QUEUE_NAME} of {work.title} to {new}", Risk.CAUSE, edits, effects=effects)
        )
    classes = [each.name for each in index.of(GROUP, WORKLOAD_CLASS)]
    for gang, why in kueue.scope.with_cause(ReasonCode.MISSING_OBJECT):
        work, old = kueue.scope.work(gang.name), str(why.details.get("name", ""))
        if (new := intended(old, classes)) and (changed := renamed(work, [PRIORITY_CLASS], old, new)):
            yield one_of(
                kueue.scope.resubmit(
                    work, f"set the label {PRIORITY_CLASS} of {work.title} to {new}", Risk.CAUSE, changed
                )
            )


def missing_objects(kueue: KueueObjects) -> Iterator[Setting]:
    """Yield the creation of each object that the gangs or their queues refer to."""
    scope = kueue.scope
    yield from _missing_queues(kueue)
    for name in missing_names(scope, WORKLOAD_CLASS):
        text, manifest = (
            f"create {WORKLOAD_CLASS} {name} with the value 0",
            kueue.manifest(WORKLOAD_CLASS, name, value=0),
        )
        yield with_retry(scope, ReasonCode.MISSING_OBJECT, creation(scope, text, manifest))
    if any(scope.with_cause(ReasonCode.MISSING_OBJECT, ReasonCode.QUEUE_CLOSED)):
        yield from _missing_flavors(kueue)


def _missing_queues(kueue: KueueObjects) -> Iterator[Setting]:
    scope = kueue.scope
    queues = [each.name for each in scope.index.of(GROUP, "ClusterQueue")]
    causes = scope.with_cause(ReasonCode.MISSING_QUEUE)
    kinds = {(gang.namespace, str(why.details["queue"])): why.details.get("kind") for gang, why in causes}
    if kinds and not queues:
        queues = [next((name for (_, name), kind in kinds.items() if kind == "ClusterQueue"), "cluster-queue")]
        yield from _first_cluster_queue(kueue, queues[0])
    for (namespace, stated), kind in kinds.items():
        name, existing = stated or _DEFAULT_QUEUE, scope.index.in_namespace(GROUP, "LocalQueue", namespace)
        cluster_queue = closest(name, queues)
        if kind == "LocalQueue" or not (stated or existing):
            manifest = kueue.manifest("LocalQueue", name, namespace, spec={"clusterQueue": cluster_queue})
            yield creation(scope, f"create LocalQueue {namespace}/{name} for ClusterQueue {cluster_queue}", manifest)
        if kind == "ClusterQueue" and name != cluster_queue:
            dangling = (each for each in existing if text_at(each.spec, "clusterQueue") == name)
            yield from (_recreated(kueue, each, cluster_queue) for each in dangling)


def _first_cluster_queue(kueue: KueueObjects, name: str) -> Iterator[Setting]:
    """Yield a ClusterQueue for all nodes, after a flavor without labels if there is none."""
    scope = kueue.scope
    plain = (each.name for each in kueue.settings.flavors if each == ResourceFlavor(each.name))
    if not scope.index.find(GROUP, "ResourceFlavor", flavor := next(plain, "default-flavor")):
        yield creation(scope, f"create ResourceFlavor {flavor}", kueue.manifest("ResourceFlavor", flavor))
    offered = total(node.available for node in scope.cluster.nodes)
    amounts = {resource_name(r): exact(r, offered.amount(r)) for r in requested_resources(scope.with_rivals)}
    quotas = [{"name": resource, "nominalQuota": amounts[resource]} for resource in sorted(amounts)]
    group = {"coveredResources": sorted(amounts), "flavors": [{"name": flavor, "resources": quotas}]}
    manifest = kueue.manifest("ClusterQueue", name, spec={"namespaceSelector": {}, "resourceGroups": [group]})
    yield creation(scope, f"create ClusterQueue {name} with as much quota as the nodes offer", manifest)


def _recreated(kueue: KueueObjects, local: Object, cluster_queue: str) -> Setting:
    """The ClusterQueue of a LocalQueue is immutable."""
    manifest = kueue.manifest("LocalQueue", local.name, local.namespace, spec={"clusterQueue": cluster_queue})
    steps = (kubectl(ApplyPhase.CREATE, "delete", *target(local)), create(ApplyPhase.CREATE, manifest))
    text = f"recreate LocalQueue {local.full_name} for ClusterQueue {cluster_queue}"
    return one_of(
        SettingChange(text, Risk.CAUSE, steps=steps, effects=(assign(local.spec, "clusterQueue", cluster_queue),))
    )


def _missing_flavors(kueue: KueueObjects) -> Iterator[Setting]:
    """Yield the flavors to rename, and then the flavors and topologies to create. Either activates its queues."""
    index, missing = kueue.scope.index, dict[tuple[str, str], list[Edit]]()
    for queue in kueue.cluster_queues:
        for name in dict.fromkeys(flavor for flavor, _ in quotas_of(queue)):
            flavor = index.find(GROUP, "ResourceFlavor", name)
            if flavor is None and (meant := _meant_flavor(kueue, queue, name)):
                entries = (m for m in mappings(queue.spec) if "resources" in m.mapping())
                edits = tuple(assign(m, "name", meant) for m in entries if text_at(m, "name") == name)
                text = f"replace flavor {name} with {meant} in ClusterQueue {queue.name}"
                yield one_of(SettingChange(text, Risk.CAUSE, edits, effects=(activated(queue),)))
            elif flavor is None:
                missing.setdefault(("ResourceFlavor", name), []).append(activated(queue))
            elif (topology := text_at(flavor.spec, "topologyName")) and not index.find(GROUP, "Topology", topology):
                missing.setdefault(("Topology", topology), []).append(activated(queue))
    for (kind, name), effects in missing.items():
        levels = dict.fromkeys([*requested_levels(kueue), HOSTNAME])
        spec = {"levels": [{"nodeLabel": each} for each in levels]} if kind == "Topology" else {}
        yield creation(kueue.scope, f"create {kind} {name}", kueue.manifest(kind, name, spec=spec), effects)


def _meant_flavor(kueue: KueueObjects, queue: Object, name: str) -> str:
    """Return the existing flavor that a missing one's name probably means. A new one would lack its labels."""
    flavors = {each.name for each in kueue.scope.index.of(GROUP, "ResourceFlavor")} - {f for f, _ in quotas_of(queue)}
    users = kueue.scope.index.of(GROUP, "ClusterQueue", "Cohort")
    unused = sorted(flavors - {flavor for each in users for flavor, _ in quotas_of(each)})
    related = [each for each in unused if f"-{name}-" in f"-{each}-" or f"-{each}-" in f"-{name}-"]
    return related[0] if len(related) == 1 else intended(name, unused)
