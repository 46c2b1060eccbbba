"""Reports what the model leaves out of a gang's objects and pods."""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from reference.cluster import (
    Caveat,
    Effect,
)
from reference.manifests.assembly.gangs import Part
from reference.manifests.core.admission import admission_caveats, manifest_caveats, namespace_caveats
from reference.manifests.core.index import Index
from reference.manifests.core.objects import Object, is_stored
from reference.manifests.core.pod_security import pod_security_caveats
from reference.manifests.core.pods import Pod
from reference.manifests.diagnostics import Diagnostics, PlaceOf
from reference.manifests.field_caveats import object_caveats, pod_caveats, template_caveats
from reference.manifests.validation import pod_refusals, workload_refusals
from reference.parsing.document import Field


def note_added_pods(diagnostics: Diagnostics, field: Field, gang: str, pods: Sequence[Pod]) -> None:
    """Add the caveats that still matter for a running gang: those about pods that its workload may add."""
    workload = pods[0].workload if pods else None
    if workload:
        for each in workload.caveats:
            if Effect.ADDS_PODS in each.effects:
                diagnostics.caveat(field, replace(each, gang=gang))


def note_last_pods(diagnostics: Diagnostics, field: Field, gang: str, pods: Sequence[Pod], minimum: int) -> None:
    """Where succeeded pods do not count, a Job's last pods may be too few, because pods do not end together."""
    workloads = {id(pod.workload): pod.workload for pod in pods if pod.workload and not pod.workload.finished}
    jobs = [own for own in workloads.values() if any(each.count and each.runs_in_waves for each in own.pod_sets)]
    is_last_wave = all(job.succeeded and not job.later for job in jobs)
    is_partly_bound = any(pod.is_bound for pod in pods) and any(pod.is_waiting for pod in pods)
    if minimum > 1 and jobs and (is_partly_bound or not is_last_wave):
        text = f"the last of its completions can be fewer than its minimum of {minimum} and may never start"
        diagnostics.caveat(field, Caveat("spec.completions", text, gang, effects=Effect.BLOCKS | Effect.ADDS_PODS))


def note_caveats(index: Index, source: Object | Pod, gang: str, parts: Sequence[Part], pods: Sequence[Pod]) -> None:
    """Add the caveats of a gang that is not running."""
    found: list[tuple[Field, Caveat]] = []
    refusals: list[tuple[Field, Caveat]] = []
    objects, last = {source.number: source} if isinstance(source, Object) else {}, None
    for pod in (pod for pod in pods if pod.is_waiting):
        found += [(pod.source, each) for each in _of_pod(pod, index)]
        if not is_stored(pod.source):
            refusals += [(pod.source, caveat) for caveat in pod_refusals(pod.source)]
        if pod.workload is not None and pod.workload is not last:
            last = pod.workload
            found += [(obj.field, each) for obj in last.embedded for each in object_caveats(obj, last.source)]
            objects[last.source.number] = last.source
            found += [(last.source.field, each) for each in last.caveats]
            refusals += [(last.source.field, caveat) for caveat in workload_refusals(last)]
    found += [(obj.field, each) for obj in objects.values() for each in object_caveats(obj)]
    if not pods and isinstance(source, Object) and source.status.mapping().get("running"):
        text = f"{source.kind} {source.full_name} reports running pods that are not in the input"
        found.append((source.field, Caveat("status", text, effects=Effect.ASSUMES)))
    found += _of_mixed_roles(parts, index.diagnostics)
    for field, caveat in refusals:
        index.diagnostics.refusal(field, replace(caveat, gang=gang))
    for field, caveat in found:
        index.diagnostics.caveat(field, replace(caveat, gang=gang))


def _of_pod(pod: Pod, index: Index) -> Iterator[Caveat]:
    yield from pod_caveats(pod.source)
    yield from pod.claimed.caveats
    if pod.troubles.rollout:  # the lifetime of its old pods already puts the answer in doubt
        yield Caveat("rollout", pod.troubles.rollout, effects=Effect.NONE)
    if not is_stored(pod.source):
        yield from admission_caveats(pod.spec, index)
        yield from namespace_caveats(pod.namespace, {**pod.annotations.raw, **pod.labels.raw}, index)
        if _is_from_manifest(pod):
            yield from manifest_caveats(pod.spec, index)
        if pod.is_template or _is_from_manifest(pod):  # a pod with a status exists, so it has passed
            yield from pod_security_caveats(pod.spec, pod.annotations.raw, pod.namespace, index)
    if pod.is_template:
        yield from template_caveats(pod.source)


def _is_from_manifest(pod: Pod) -> bool:
    """Return whether the pod, or the workload that creates it, is neither stored nor has a status."""
    owner = pod.workload.source.field if pod.workload else pod.source
    return not is_stored(owner) and not owner.peek("status")


def _of_mixed_roles(parts: Sequence[Part], diagnostics: Diagnostics) -> Iterator[tuple[Field, Caveat]]:
    for role in dict.fromkeys(part.role for part in parts if part.role):
        own = [p for p in parts if p.role == role and any(pod.is_waiting and not pod.hold for pod in p.pods)]
        if len(own) > 1:
            diagnostics.place(PlaceOf.PODS_THAT_DIFFER, role, own[0].pods[0].source)
            if 0 < sum(part.least for part in own) < sum(part.size for part in own):
                text = f"the pods of {role!r} differ: those that must run are taken in file order"
                yield own[0].pods[0].source, Caveat("role minimum", text, effects=Effect.NONE)
