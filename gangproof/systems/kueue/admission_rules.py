"""The rules of Kueue's webhooks and CRDs that a change of quotas or policies can break.

Source: kubernetes-sigs/kueue 0.17.8, pkg/webhooks/clusterqueue_webhook.go and apis/kueue/v1beta2.
"""

from collections.abc import Iterator

from gangproof.systems.remedies.base import Objects
from reference.manifests.core.amounts import amount_of
from reference.manifests.core.templates import section, text_at
from reference.parsing.roots import value_field


def refusals(objects: Objects, key: tuple[str, str]) -> Iterator[str]:
    """Yield the name of each rule that the object ``key`` violates."""
    if key[0] not in ("ClusterQueue", "Cohort"):
        return
    spec = section(value_field(objects[key]), "spec")
    has_parent = any(text_at(spec, link) for link in ("cohortName", "cohort", "parentName", "parent"))
    groups = spec.list_of("resourceGroups")
    covered = [each.string() for group in groups for each in group.list_of("coveredResources")]
    flavors = [text_at(each, "name") for group in groups for each in group.list_of("flavors")]
    if len(set(covered)) < len(covered) or len(set(flavors)) < len(flavors):
        yield "a resource or a flavor is in two groups"
    for group in groups:
        for flavor in group.list_of("flavors"):
            quotas = flavor.list_of("resources")
            if [text_at(each, "name") for each in quotas] != group.mapping().get("coveredResources"):
                yield "the resources of a flavor differ from coveredResources"
            for each in quotas:
                name, lent, nominal = text_at(each, "name"), each.get("lendingLimit"), each.get("nominalQuota")
                if not has_parent and (lent or each.get("borrowingLimit")):
                    yield "a borrowing or lending limit without a cohort"
                if lent and nominal and amount_of(lent, name) > amount_of(nominal, name):
                    yield f"lendingLimit above nominalQuota: {name}"
    policies = (
        text_at(spec, "preemption", *path) or "Never"
        for path in (["reclaimWithinCohort"], ["borrowWithinCohort", "policy"])
    )
    if [each == "Never" for each in policies] == [True, False]:
        yield "borrowWithinCohort without reclaimWithinCohort"
