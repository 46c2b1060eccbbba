"""Finds the PersistentVolumeClaims that a pod mounts, including those that a controller has yet to create."""

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Final

from reference.manifests.core.index import Index
from reference.manifests.core.objects import CORE, Object, whole_number
from reference.manifests.core.pods import Pod
from reference.manifests.core.templates import at, extended, section, text_at
from reference.parsing.document import Field
from reference.parsing.pruning import REMOVED

CLAIM: Final = (CORE, "PersistentVolumeClaim")
_GENERATED: Final = "gangproof.dev/generated-claim"
"""The source of a volume in a pod template whose claim the workload's controller creates."""


@dataclass(frozen=True, slots=True)
class Mount:
    """A claim that a pod mounts."""

    namespace: str
    name: str
    claim: Field | None
    """The object or its template. None if the input has neither."""
    is_per_pod: bool = False
    """Whether it is a template from which each pod gets a claim of its own."""
    is_generated: bool = False
    """Whether a controller creates it if it does not exist."""
    kept: tuple[Object, ...] = ()
    """The claims of earlier pods with the same names, which the new pods get back."""

    @property
    def full_name(self) -> str:
        """``namespace/name``."""
        return f"{self.namespace}/{self.name}"


def with_claim_templates(template: Field, claims: Sequence[Field], prefix: str, ordinals: range | None) -> Field:
    """Return a pod template with a StatefulSet's volumeClaimTemplates. Its pods are ``prefix`` or ``prefix-N``."""
    if not claims:
        return template
    names = ["" if each.value == REMOVED else text_at(each, "metadata", "name") for each in claims]
    spec, numbers = section(template, "spec"), [ordinals.start, ordinals.stop] if ordinals is not None else None
    own = [each for each in spec.mappings_of("volumes") if each.get("name") not in names]
    added = [
        {"name": name, _GENERATED: {"name": f"{name}-{prefix}", "claim": each.value, "ordinals": numbers}}
        for name, each in zip(names, claims, strict=True)
    ]
    return Field(
        template.document, template.path, {**template.mapping(), "spec": {**spec.mapping(), "volumes": own + added}}
    )


def with_shared_claim(template: Field, name: str, claim: object) -> Field:
    """Return a pod template that mounts a claim which its controller creates once for all pods."""
    return extended(template, ("spec", "volumes"), [{"name": name, _GENERATED: {"name": name, "claim": claim}}])


def first_ordinal(spec: Field) -> int:
    """Return the number of a StatefulSet's first pod."""
    return 0 if spec.peek("ordinals") == REMOVED else whole_number(at(spec, "ordinals", "start"), 0)


def read_mounts(pods: Sequence[Pod], index: Index) -> dict[Pod, list[Mount]]:
    """Return the mounts of the waiting and bound pods that have any."""
    found = {pod: own for pod in pods if "volumes" in pod.spec.mapping() and pod.is_active and (own := _stated(pod))}
    named = {pod: [text_at(each, "persistentVolumeClaim", "claimName") for each in own] for pod, own in found.items()}
    in_use = {(pod.namespace, name) for pod, names in named.items() for name in names}
    idle: dict[tuple[str, str], list[tuple[int, Object]]] = {}
    if found:
        for each in index.of(*CLAIM):
            if (each.namespace, each.name) not in in_use and (parts := re.fullmatch(r"(.+)-([0-9]{1,9})", each.name)):
                idle.setdefault((each.namespace, parts[1]), []).append((int(parts[2]), each))
    return {pod: list({m.name: m for m in _mounts(pod, own, index, idle)}.values()) for pod, own in found.items()}


def _stated(pod: Pod) -> list[Field]:
    volumes = pod.spec.mappings_of("volumes")
    wanted = [i for i, v in enumerate(volumes) if "persistentVolumeClaim" in v or "ephemeral" in v or _GENERATED in v]
    return [pod.spec.list_of("volumes")[i] for i in wanted]


def _mounts(
    pod: Pod, volumes: Sequence[Field], index: Index, idle: Mapping[tuple[str, str], list[tuple[int, Object]]]
) -> Iterator[Mount]:
    space = pod.namespace
    for volume in volumes:
        if (source := volume.get("persistentVolumeClaim")) is not None:
            found = index.find(*CLAIM, name := text_at(source, "claimName"), space)
            yield Mount(space, name, found.field if found else None)
        elif (source := volume.get("ephemeral")) is not None:
            name = f"{pod.name}-{text_at(volume, 'name')}"
            found = None if pod.is_template else index.find(*CLAIM, name, space)
            template = None if source.value == REMOVED else source.get("volumeClaimTemplate")
            yield Mount(space, name, found.field if found else _if_complete(template), not found, True)
        elif (source := volume.get(_GENERATED)) is not None:
            stated = source.mapping()
            name, template = str(stated["name"]), _if_complete(source.child("claim", stated["claim"]))
            if isinstance(ordinals := stated.get("ordinals"), list):
                kept = tuple(each for number, each in idle.get((space, name), ()) if number in range(*ordinals))
                yield Mount(space, f"{name}-*", template, True, True, kept)
            else:
                found = index.find(*CLAIM, name, space)
                yield Mount(space, name, found.field if found else template, False, True)


def _if_complete(template: Field | None) -> Field | None:
    """Return the template, or None if it has no spec. Older snapshots keep only the name of a template."""
    return template if template and template.value != REMOVED and template.get("spec") else None
