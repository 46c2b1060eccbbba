"""Admission policies that apply to pods. Their expressions are not evaluated, so they put every gang in doubt."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Final

from reference.cluster import Caveat, Effect
from reference.manifests.core.templates import section, text_at
from reference.parsing.document import Field

_POLICIES: Final = ("ValidatingAdmissionPolicy", "MutatingAdmissionPolicy")
POLICY_KINDS: Final = (*_POLICIES, *(f"{kind}Binding" for kind in _POLICIES))
_OF_BINDINGS: Final = frozenset({"bindings", "pods/binding", "pods/*", "*/binding", "*/*"})
_OF_PODS: Final = _OF_BINDINGS | {"pods", "pods/eviction", "*"}


def policy_caveats(objects: Sequence[tuple[Field, str]]) -> Iterator[tuple[Field, Caveat]]:
    """Yield a caveat for each policy that may refuse or change requests about pods. Each object comes with its kind."""
    for policy, kind in objects:
        if kind not in _POLICIES:
            continue
        name = text_at(policy, "metadata", "name")
        bindings = (section(each, "spec") for each, other in objects if other == f"{kind}Binding")
        actions = [_strings(each, "validationActions") for each in bindings if text_at(each, "policyName") == name]
        only_reports = bool(actions) and all(each and "Deny" not in each for each in actions)
        rules = section(policy, "spec", "matchConstraints").list_of("resourceRules")
        of_core = (rule for rule in rules if _strings(rule, "apiGroups") & {"", "*"})
        resources = {resource for rule in of_core for resource in _strings(rule, "resources")}
        if resources & _OF_PODS and not only_reports:
            effects = Effect.BLOCKS
            if resources & _OF_BINDINGS:
                effects |= Effect.EVICTS  # one refused binding leaves a gang below its minimum
            if kind == "MutatingAdmissionPolicy":
                effects |= Effect.ADMITS
            yield policy, Caveat(kind, f"{kind} {name} applies to pods, and is not evaluated", effects=effects)


def _strings(parent: Field, key: str) -> set[str]:
    return {each.string() for each in parent.list_of(key)}
