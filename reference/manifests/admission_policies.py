"""Admission policies that apply to pods or workloads. They are not evaluated, so they put every gang in doubt."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Final

from reference.cluster import Caveat, Effect
from reference.manifests.core.index import Index
from reference.manifests.core.templates import section, text_at
from reference.manifests.workloads import ADAPTERS
from reference.parsing.document import Field, ManifestError

_POLICIES: Final = ("ValidatingAdmissionPolicy", "MutatingAdmissionPolicy")
POLICY_KINDS: Final = (*_POLICIES, *(f"{kind}Binding" for kind in _POLICIES))
_OF_BINDINGS: Final = frozenset({"bindings", "pods/binding", "pods/*", "*/binding", "*/*"})
_OF_PODS: Final = _OF_BINDINGS | {"pods", "pods/eviction", "*"}
# Controllers create these kinds for other workloads, so they matter even if the input has none.
_CREATED: Final = (
    ("batch", "Job"),
    ("jobset.x-k8s.io", "JobSet"),
    ("ray.io", "RayCluster"),
    ("kueue.x-k8s.io", "Workload"),
    *((group, "PodGroup") for group in ("scheduling.k8s.io", "scheduling.volcano.sh", "scheduling.x-k8s.io")),
)


def policy_caveats(objects: Sequence[tuple[Field, str]], index: Index) -> Iterator[tuple[Field, Caveat]]:
    """Yield a caveat for each policy that may refuse or change pods or workloads. Each object comes with its kind."""
    kinds = [*_CREATED, *(each for each in index.kinds() if each in ADAPTERS)]
    for policy, kind in objects:
        if kind not in _POLICIES:
            continue
        name = text_at(policy, "metadata", "name")
        try:
            effects = _effects(policy, name, [each for each, other in objects if other == f"{kind}Binding"], kinds)
        except ManifestError:  # for example, a template with variables
            effects = Effect.BLOCKS | Effect.EVICTS
        if effects:
            if kind == "MutatingAdmissionPolicy":
                effects |= Effect.ADMITS
            yield policy, Caveat(kind, f"{kind} {name} may apply to workloads, and is not evaluated", effects=effects)


def _effects(policy: Field, name: str, bindings: Sequence[Field], kinds: Sequence[tuple[str, str]]) -> Effect:
    specs = (section(each, "spec") for each in bindings)
    actions = [_strings(each, "validationActions") for each in specs if text_at(each, "policyName") == name]
    if actions and all(each and "Deny" not in each for each in actions):
        return Effect.NONE  # it only reports
    rules = section(policy, "spec", "matchConstraints").list_of("resourceRules")
    of_core = (rule for rule in rules if _strings(rule, "apiGroups") & {"", "*"})
    resources = {resource for rule in of_core for resource in _strings(rule, "resources")}
    if resources & _OF_BINDINGS:
        return Effect.BLOCKS | Effect.EVICTS  # one refused binding leaves a gang below its minimum
    return Effect.BLOCKS if resources & _OF_PODS or any(_matches(rule, kinds) for rule in rules) else Effect.NONE


def _matches(rule: Field, kinds: Sequence[tuple[str, str]]) -> bool:
    groups, resources = _strings(rule, "apiGroups"), _strings(rule, "resources")
    return any(groups & {group, "*"} and resources & {f"{kind.lower()}s", "*", "*/*"} for group, kind in kinds)


def _strings(parent: Field, key: str) -> set[str]:
    return {each.string() for each in parent.list_of(key)}
