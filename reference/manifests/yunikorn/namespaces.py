"""The annotations of a Namespace that YuniKorn applies to dynamic queues.

Source: apache/yunikorn-k8shim at 23b6b47f, pkg/cache/context.go (updateApplicationTags) and pkg/common/utils.
"""

import re
from dataclasses import dataclass

from reference.cluster import MEMORY, NOTHING, VCORE, Resources
from reference.manifests.core.amounts import amount_of, kubernetes_resources
from reference.manifests.core.index import Index
from reference.manifests.core.objects import CORE, Texts
from reference.manifests.yunikorn.labels import DOMAIN
from reference.parsing.document import ManifestError
from reference.parsing.roots import embedded_json


@dataclass(frozen=True, slots=True)
class Namespace:
    """``is_known`` is False if the input does not have the Namespace object."""

    name: str
    is_known: bool = False
    parent_queue: str = ""
    maximum: Resources = NOTHING
    guaranteed: Resources = NOTHING
    max_applications: int = 0


def read_namespace(name: str, index: Index) -> Namespace:
    """Read a namespace. Like the shim, ignore an annotation that cannot be parsed."""
    obj = index.find(CORE, "Namespace", name)
    if obj is None:
        return Namespace(name)
    annotations = obj.annotations()
    amounts: list[Resources] = []
    for key in ("namespace.quota", "namespace.guaranteed"):
        try:
            found = _resources(annotations, key)
        except ManifestError as error:
            text = f"YuniKorn ignores the {key} of {name}: {error.cause}"
            index.diagnostics.finding(annotations.first(DOMAIN + key) or obj.field, text)
            found = NOTHING
        amounts.append(NOTHING if found.is_zero() else found)
    count = annotations.raw.get(DOMAIN + "namespace.maxApps", "")
    limit = int(count) if re.fullmatch("[0-9]{1,18}", count) else 0
    return Namespace(name, True, annotations.raw.get(DOMAIN + "parentqueue", ""), amounts[0], amounts[1], limit)


def _resources(annotations: Texts, key: str) -> Resources:
    if stated := annotations.first(DOMAIN + key):
        quantities = embedded_json(stated)
        for _, quantity in quantities.members():
            quantity.string("a quantity in quotes")
        return kubernetes_resources(quantities)
    deprecated = {VCORE: "cpu", MEMORY: "memory"} if key == "namespace.quota" else {}
    fields = {name: annotations.first(f"{DOMAIN}namespace.max.{own}") for name, own in deprecated.items()}
    return Resources({name: amount_of(field, deprecated[name]) for name, field in fields.items() if field})
