"""Finds the fields of an object that the model leaves out, and words a caveat for each.

These are the valid fields that ``fields`` lists, and the unknown keys of a *stored* object, one that an API server has
accepted. Those may be newer than our schemas. A caveat that ``is_about_input`` also concerns other policies and the
optimum, and not only the cluster's own scheduler.
"""

import functools
from collections.abc import Iterator, Sequence

from reference.cluster import Caveat, Effect
from reference.manifests.core.objects import CORE, Object, is_stored
from reference.manifests.core.templates import mapping_at, section
from reference.manifests.fields import ANNOTATIONS, NOT_MODELLED
from reference.manifests.schemas.newer_fields import newer_fields
from reference.manifests.workloads.cron import RUN_KINDS
from reference.parsing.document import Field


def pod_caveats(pod: Field) -> Iterator[Caveat]:
    """Yield the caveats of a pod or a pod template. The newer fields of a template are found with its workload."""
    yield from _caveats(pod, CORE, "Pod")
    if is_stored(pod):
        yield from newer_fields(pod, CORE, "Pod")


def template_caveats(template: Field) -> Iterator[Caveat]:
    """Yield a caveat for each rule between pods that depends on a label that only the created pods have."""
    spec, labels = section(template, "spec"), section(template, "metadata", "labels").mapping()
    terms = spec.list_of("topologySpreadConstraints")
    for kind in ("podAffinity", "podAntiAffinity"):
        terms += section(spec, "affinity", kind).list_of("requiredDuringSchedulingIgnoredDuringExecution")
    for member in ("matchLabelKeys", "mismatchLabelKeys"):
        for key in (listed.string() for term in terms for listed in term.list_of(member)):
            if key not in labels:
                text = f"{key} in {member} is ignored: the pod template does not have this label"
                yield Caveat(member, text, is_about_input=True)


def object_caveats(obj: Object, owner: Object | None = None) -> Iterator[Caveat]:
    """Yield the caveats of a workload, a PodGroup or a queue. ``owner`` is the workload that has it as a template."""
    kind = RUN_KINDS.get(obj.kind, obj.kind)
    yield from _caveats(obj.field, obj.group, kind)
    # A template has no uid of its own, so its owner tells whether it is stored.
    if is_stored((owner or obj).field):
        yield from newer_fields(obj.field, obj.group, kind)


def _caveats(obj: Field, group: str, kind: str) -> Iterator[Caveat]:
    """Yield a caveat for each listed annotation and field that an object uses, and for an obsolete label."""
    for key in sorted(ANNOTATIONS.keys() & mapping_at(obj, "metadata", "annotations").keys()):
        consequence = ANNOTATIONS[key]
        text = f"the annotation {key} is not modelled: {consequence.text}"
        yield Caveat(key, text, effects=consequence.effects, is_about_input=not consequence.is_about_scheduler)
    if "pod-group.scheduling.sigs.k8s.io/name" in mapping_at(obj, "metadata", "labels"):
        yield Caveat(
            "pod-group label",
            "the labels pod-group.scheduling.sigs.k8s.io/* are obsolete and form no gang",
            effects=Effect.NONE,
        )
    spec = mapping_at(obj, "spec")
    for rule in _rules_about(group, kind, tuple(spec)):
        path, _, value = rule.partition("=")
        if _is_set(spec, path.split("."), value):
            consequence = NOT_MODELLED[group, kind][rule]
            extent = "applies only to forecasts" if consequence.is_in_forecasts else "is not modelled"
            is_about_input = consequence.effects is Effect.BLOCKS and not consequence.is_about_scheduler
            text = f"spec.{rule} {extent}: {consequence.text}"
            yield Caveat(f"spec.{path}", text, effects=consequence.effects, is_about_input=is_about_input)


@functools.lru_cache(maxsize=1024)  # the pods of a large cluster have few different sets of keys
def _rules_about(group: str, kind: str, keys: tuple[str, ...]) -> list[str]:
    """Return the fields that are not modelled and begin with one of a spec's ``keys``."""
    rules = NOT_MODELLED.get((group, kind), ())
    return [rule for rule in rules if rule.partition("=")[0].partition(".")[0] in keys]


def _is_set(value: object, path: Sequence[str], wanted: str) -> bool:
    """Return whether the value at ``path`` equals ``wanted``, or is set at all if ``wanted`` is empty.

    False, 0 and empty values count as not set. Where the path meets a list, any one element is enough.
    """
    if not path:
        return value == wanted if wanted else bool(value)
    if isinstance(value, list):
        for element in value:
            if isinstance(element, dict) and path[0] in element and _is_set(element, path, wanted):
                return True
    return isinstance(value, dict) and _is_set(value.get(path[0]), path[1:], wanted)
