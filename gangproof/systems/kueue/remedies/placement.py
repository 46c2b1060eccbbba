"""Remedies for Workloads that have quota but no nodes: topologies, and the labels and taints of flavors."""

from collections.abc import Iterator, Sequence
from typing import Final

from gangproof.analysis.editing.edits import END, Edit, assign, remove
from gangproof.analysis.editing.steps import ApplyPhase, create, kubectl, merge, target
from gangproof.analysis.slots import slots
from gangproof.runtime.english import plural
from gangproof.systems.kueue.remedies.objects import KueueObjects, has_flavor
from gangproof.systems.remedies.nodes import HOSTNAME
from gangproof.systems.remedies.pods import blocking_taints, closest, toleration
from gangproof.systems.remedies.setting import Risk, Setting, SettingChange, one_of, switch
from reference.cluster import Application, Node, ReasonCode, TaskGroup
from reference.errors import sample
from reference.manifests.core.objects import Object
from reference.manifests.core.templates import section, text_at
from reference.manifests.kueue import GROUP
from reference.manifests.kueue.submitters import SUBMITTER_TEMPLATE
from reference.manifests.workloads.ray import SUBMITTER

_BY_HOST: Final = "by-host"
_OS: Final = "kubernetes.io/os"
_REQUIRED: Final = "kueue.x-k8s.io/podset-required-topology"
_PREFERRED: Final = "kueue.x-k8s.io/podset-preferred-topology"


def topology_awareness(kueue: KueueObjects) -> Iterator[Setting]:
    """With a Topology, Kueue admits a Workload only if its pods fit the nodes, and not by quota alone."""
    scope, index, spec = kueue.scope, kueue.scope.index, {"levels": [{"nodeLabel": HOSTNAME}]}
    flavors = _flavors_without_topology(kueue)
    known = next((each.name for each in index.of(GROUP, "Topology") if each.spec.value == spec), "")
    is_name_taken = not known and index.find(GROUP, "Topology", _BY_HOST)
    if is_name_taken or not (edits := _with_topology(flavors, known or _BY_HOST, scope.cluster.nodes)):
        return
    shown = f"{plural('ResourceFlavor', len(flavors))} {sample([each.name for each in flavors])}"
    topology = f"Topology {known}" if known else f"a new Topology {_BY_HOST}"
    text = f"turn on topology-aware scheduling in {shown} with {topology} (you cannot turn it off again in that flavor)"
    new = () if known else (kueue.manifest("Topology", _BY_HOST, spec=spec),)
    added, steps = tuple(map(scope.source.addition, new)), tuple(create(ApplyPhase.CREATE, each) for each in new)
    yield one_of(SettingChange(text, Risk.SCHEDULER, tuple(edits), added, steps))


def lacking_for_topology(kueue: KueueObjects) -> str:
    """Return what keeps ``topology_awareness`` from being tried, or "" if nothing does."""
    flavors = _flavors_without_topology(kueue)
    return _lacking_labels(flavors, kueue.scope.cluster.nodes) if flavors else ""


def _lacking_labels(flavors: Sequence[Object], nodes: Sequence[Node]) -> str:
    if any(HOSTNAME not in node.labels for node in nodes):
        return f"every node needs the label {HOSTNAME}"
    unlabelled = [flavor.name for flavor in flavors if not section(flavor.spec, "nodeLabels").mapping()]
    if unlabelled and any(node.labels.get(_OS) != "linux" for node in nodes):
        return f"ResourceFlavor {unlabelled[0]} needs nodeLabels, or every node the label {_OS}=linux"
    return ""


def _flavors_without_topology(kueue: KueueObjects) -> list[Object]:
    scope = kueue.scope
    gangs = scope.gangs if scope.is_present else scope.cluster.applications
    names = {each.name for gang in gangs for each in kueue.flavors(gang) if not each.levels}
    return [each for each in scope.index.of(GROUP, "ResourceFlavor") if each.name in names]


def _with_topology(flavors: Sequence[Object], topology: str, nodes: Sequence[Node]) -> list[Edit]:
    """Return the edits that give the flavors a Topology of hosts, or none if a node lacks a label for that."""
    if _lacking_labels(flavors, nodes):
        return []
    edits = []
    for each in flavors:
        edits.append(assign(each.spec, "topologyName", topology))
        if not section(each.spec, "nodeLabels").mapping():  # a flavor with a Topology needs a label
            edits.append(assign(each.spec, ("nodeLabels", _OS), "linux"))
    return edits


def host_levels(kueue: KueueObjects) -> Iterator[Setting]:
    """Kueue sees taints and the room of single nodes only if a Topology ends with the hostname."""
    scope, names = kueue.scope, {each.name for gang in kueue.scope.gangs for each in kueue.flavors(gang)}
    flavors = (each for each in scope.index.of(GROUP, "ResourceFlavor") if each.name in names)
    used = {text_at(each.spec, "topologyName") for each in flavors}
    for each in (each for each in scope.index.of(GROUP, "Topology") if each.name in used):
        levels = [{"nodeLabel": text_at(level, "nodeLabel")} for level in each.spec.list_of("levels")]
        if {"nodeLabel": HOSTNAME} in levels or any(HOSTNAME not in node.labels for node in scope.cluster.nodes):
            continue
        spec = {"levels": [*levels, {"nodeLabel": HOSTNAME}]}
        manifest = kueue.manifest("Topology", each.name, spec=spec)
        # Its levels are immutable, and a finalizer keeps it while a flavor names it.
        steps = (
            kubectl(ApplyPhase.CREATE, "delete", *target(each), "--wait=false"),
            merge(ApplyPhase.CREATE, each, {"metadata": {"finalizers": None}}),
            create(ApplyPhase.CREATE, manifest),
        )
        text = f"replace Topology {each.name} with one that ends with {HOSTNAME}"
        yield one_of(SettingChange(text, Risk.SCHEDULER, steps=steps, effects=(assign(each.field, "spec", spec),)))


def preferred_topologies(kueue: KueueObjects) -> Iterator[Setting]:
    """Yield a preferred topology for each gang whose required one has no domain with room."""
    for gang, _ in kueue.scope.with_cause(ReasonCode.NO_TOPOLOGY_DOMAIN):
        work, edits = kueue.scope.work(gang.name), list[Edit]()
        for each in work.templates():
            if level := text_at(each.metadata, "annotations", _REQUIRED):
                edits += [
                    remove(each.metadata, "annotations", _REQUIRED),
                    assign(each.metadata, ("annotations", _PREFERRED), level),
                ]
        if edits:
            yield one_of(
                kueue.scope.resubmit(
                    work,
                    f"make the required topology of {work.title} a preferred one",
                    Risk.WORKLOAD,
                    edits,
                    "its pods can be spread over several domains",
                )
            )


def requested_levels(kueue: KueueObjects) -> list[str]:
    """Return the topology levels that the gangs' annotations ask for."""
    templates = (each for gang in kueue.scope.gangs for each in kueue.scope.work(gang.name).templates())
    return [
        text for t in templates for key in (_REQUIRED, _PREFERRED) if (text := text_at(t.metadata, "annotations", key))
    ]


def flavor_tolerations(kueue: KueueObjects, short_groups: Sequence[tuple[Application, TaskGroup]]) -> Iterator[Setting]:
    """Let each flavor tolerate the taints that keep the task groups from its nodes."""
    nodes = kueue.scope.cluster.nodes
    found = {
        (flavor.name, taint): None
        for gang, group in short_groups
        for flavor in kueue.flavors(gang)
        for taint in blocking_taints([n for n in nodes if has_flavor(n, flavor)], group)
    }
    for name, taint in found:
        text = f"let ResourceFlavor {name} tolerate the taint {taint.key}"
        yield from _flavor_change(kueue, name, text, (("tolerations", END), toleration(taint)))


def flavor_labels(kueue: KueueObjects, short_groups: Sequence[tuple[Application, TaskGroup]]) -> Iterator[Setting]:
    """Correct each label of a flavor whose value no node has."""
    nodes, seen = kueue.scope.cluster.nodes, set[tuple[str, str]]()
    for gang, group in short_groups:
        for flavor in kueue.flavors(gang):
            for key, old in flavor.node_labels:
                values = [n.labels[key] for n in nodes if key in n.labels and slots(n, group)]
                if values and not any(n.labels.get(key) == old for n in nodes) and (flavor.name, key) not in seen:
                    seen.add((flavor.name, key))
                    new = closest(old, values)
                    text = f"set the node label {key} of ResourceFlavor {flavor.name} to {new} instead of {old}"
                    yield from _flavor_change(kueue, flavor.name, text, (("nodeLabels", key), new))


def _flavor_change(
    kueue: KueueObjects, flavor: str, text: str, *edits: tuple[tuple[str, ...], object]
) -> Iterator[Setting]:
    """The labels and tolerations of a flavor with a topology are immutable."""
    obj = kueue.scope.index.find(GROUP, "ResourceFlavor", flavor)
    if obj is not None and not text_at(obj.spec, "topologyName"):
        yield switch(text, Risk.CAUSE, *(assign(obj.spec, keys, value) for keys, value in edits))


def submitter_templates(kueue: KueueObjects) -> Iterator[Setting]:
    """Give a RayJob the submitter that KubeRay would create, so that an old Kueue has a template to add a flavor to."""
    affected = {caveat.gang for caveat in kueue.scope.cluster.caveats if caveat.subject == SUBMITTER_TEMPLATE}
    for work in (kueue.scope.work(gang.name) for gang in kueue.scope.gangs if gang.name in affected):
        for job in (owner for owner in work.owners if owner.kind == "RayJob"):
            head = section(job.spec, "rayClusterSpec", "headGroupSpec", "template", "spec").list_of("containers")
            if image := text_at(head[0], "image") if head else "":
                template = {"spec": {"restartPolicy": "Never", "containers": [{**SUBMITTER, "image": image}]}}
                edit = assign(job.spec, SUBMITTER_TEMPLATE, template)
                yield one_of(
                    kueue.scope.resubmit(work, f"give {work.title} a {SUBMITTER_TEMPLATE}", Risk.CAUSE, [edit])
                )


def job_tolerations(kueue: KueueObjects) -> Iterator[Setting]:
    """The taints of a flavor are there to be tolerated by the workloads that it is meant for."""
    for gang, _ in kueue.scope.with_cause(ReasonCode.REJECTED, ReasonCode.QUOTA):
        work, own = kueue.scope.work(gang.name), [t for g in gang.task_groups for t in g.constraints.tolerations]
        for taint in dict.fromkeys(taint for flavor in kueue.flavors(gang) for taint in flavor.node_taints):
            edits = [assign(each.spec, ("tolerations", END), toleration(taint)) for each in work.templates()]
            if edits and not any(each.tolerates(taint) for each in own):
                yield one_of(
                    kueue.scope.resubmit(work, f"let {work.title} tolerate the taint {taint.key}", Risk.CAUSE, edits)
                )
