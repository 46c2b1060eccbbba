"""AppWrapper: several components that are admitted together."""

import re
from collections.abc import Iterator, Mapping
from dataclasses import replace
from typing import Final

from reference.manifests.core.index import Index
from reference.manifests.core.objects import Object, whole_number
from reference.manifests.core.templates import (
    merged,
    section,
    text_at,
    with_labels,
)
from reference.manifests.workloads.base import Adapter, PodSet, Workload
from reference.parsing.document import Field

_LABEL: Final = "workload.codeflare.dev/appwrapper"


def app_wrapper(obj: Object, index: Index, adapters: Mapping[tuple[str, str], Adapter]) -> Iterator[Workload]:
    """Read the pod sets of all components as one workload."""
    selector = {_LABEL: obj.name}
    components = obj.spec.list_of("components")
    inner = [each for component in components for each in _component(obj, component, index, adapters)]
    found = [replace(pods, selector={**each.selector, **pods.selector}) for each in inner for pods in each.pod_sets]
    pod_sets = tuple(
        replace(each, name=f"{obj.name}-{i}", template=with_labels(each.template, selector))
        for i, each in enumerate(found)
    )
    suspended = obj.spec.optional("suspend", Field.boolean, False)
    finished = text_at(obj.status, "phase") in ("Succeeded", "Failed")
    yield Workload(
        obj,
        obj.name,
        pod_sets,
        gang=inner[0].gang if len(inner) == 1 else None,
        selector=selector,
        suspended=suspended,
        finished=finished,
        hold=None if finished else next((each.hold for each in inner if each.hold), None),
        caveats=tuple(caveat for each in inner for caveat in each.caveats),
        refusals=tuple(refusal for workload in inner for refusal in workload.refusals),
        embedded=tuple(source for each in inner for source in (each.source, *each.embedded)),
    )


def wrapped_groups(index: Index) -> Iterator[Object]:
    """Yield the PodGroups among the components of AppWrappers that have not ended."""
    for obj in index.of("workload.codeflare.dev", "AppWrapper"):
        match obj.field.value:
            case {"status": {"phase": "Succeeded" | "Failed" | "Terminating"}}:
                continue
            case {"spec": {"components": list()}}:
                yield from _groups(obj)


def _groups(obj: Object) -> Iterator[Object]:
    for component in obj.spec.list_of("components"):
        match component.value:
            case {"template": {"apiVersion": str(version), "kind": str(kind), "metadata": {"name": str()}}}:
                group = version.rpartition("/")[0].replace("scheduling.sigs.", "scheduling.x-")
                if group.startswith("scheduling.") and kind in ("PodGroup", "CompositePodGroup", "Workload"):
                    stamp = obj.metadata.mapping().get("creationTimestamp")
                    metadata = {"namespace": obj.namespace, "creationTimestamp": stamp}
                    yield Object(
                        merged(section(component, "template"), {"metadata": metadata}), kind, group, obj.number
                    )


def _component(
    obj: Object, component: Field, index: Index, adapters: Mapping[tuple[str, str], Adapter]
) -> Iterator[Workload]:
    template = merged(component.need("template", "an object"), {"metadata": {"namespace": obj.namespace}})
    group, kind = text_at(template, "apiVersion").rpartition("/")[0], text_at(template, "kind")
    source = Object(template, kind, group, obj.number)
    if kind == "Pod":
        yield Workload(source, "", (PodSet("", 1, template),))
    elif (adapter := adapters.get((group, kind))) is not None:
        yield from adapter(source, index)
    else:
        for declared in component.list_of("podSets"):
            pod = _follow(component, declared.need("path", "a path"))
            yield Workload(source, "", (PodSet("", whole_number(declared.get("replicas"), 1), pod),))


def _follow(field: Field, path: Field) -> Field:
    """Return the value at a path such as ``template.spec.groups[0].template``."""
    for position, key in re.findall(r"\[([0-9]{1,9})\]|([^.\[]+)", path.string()):
        step = field.get(key) if key else next(iter(field.elements()[int(position) :]), None)
        if step is None:
            raise path.error("the path of a pod template in the component")
        field = step
    return field
