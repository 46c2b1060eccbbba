"""Remedies for the limits of a namespace: ResourceQuota, LimitRange and ElasticQuota."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from gangproof.editing.edits import assign, remove
from gangproof.remedies.scope import Scope
from gangproof.remedies.setting import Risk, Setting, number, one_of, quantity, switch
from reference.cluster import PODS, ReasonCode
from reference.manifests.core.amounts import amount_of
from reference.manifests.core.neighbours import NAMESPACE_NAME
from reference.manifests.core.objects import CORE
from reference.manifests.core.templates import section
from reference.manifests.quantity import base_name
from reference.parsing.document import Field

_LIMITS_PER_REQUEST = 8
"""Limits are not in the cluster model. The search lowers this guess to what is needed."""


def namespace_quotas(scope: Scope, has_placeholders: bool = False) -> Iterator[Setting]:
    """Yield the quotas of the gangs' namespaces."""
    namespaces = {gang.namespace for gang in scope.gangs}
    for quota in (each for each in scope.index.of(CORE, "ResourceQuota") if each.namespace in namespaces):
        hard = section(quota.spec, "hard")
        for key, each in hard.members():
            plain = key.removeprefix("requests.").removeprefix("limits.").removeprefix("count/")
            name = base_name(plain)
            if need := scope.need.amount(name) * (_LIMITS_PER_REQUEST if key.startswith("limits.") else 1):
                # Other schedulers' pods count too, and so do YuniKorn's placeholders.
                old, what = amount_of(each, plain), f"{key} in ResourceQuota {quota.full_name}"
                most = old + need + 2 * scope.demand.amount(name)
                write = quantity(hard, key, name)
                if has_placeholders and any(each.definition.is_gang for each in scope.statuses.values()):
                    # Controllers that have backed off return at any time, and a refused placeholder is not made again.
                    own = (g for g in scope.statuses.values() if g.definition.namespace == quota.namespace)
                    groups = [group for gang in own for group in gang.definition.task_groups]
                    both = 2 * sum(group.pod_resource.amount(name) * group.max_pods for group in groups)
                    if both > old and not key.startswith("limits."):
                        found = number(what, old, both, max(most, both), write, name)
                        yield from (one_of(*map(s.at, dict.fromkeys((s.guess, s.steps)))) for s in found)
                        continue
                yield from number(what, old, old + 2 * need, most, write, name)
    for quota in (
        each for each in scope.index.of("scheduling.x-k8s.io", "ElasticQuota") if each.namespace in namespaces
    ):
        for key in ("min", "max"):
            yield from scope.all_raised(f"spec.{key} of ElasticQuota {quota.full_name}", section(quota.spec, key))


def namespace_rules(scope: Scope) -> Iterator[Setting]:
    """Yield the changes to each rule for which the API server rejects the pods, or the workload."""
    rejections = [why.details for _, why in scope.with_cause(ReasonCode.REJECTED)]
    causes = [each for each in rejections if "resource" in each]
    for quota in scope.index.of(CORE, "ResourceQuota"):
        hard, own = section(quota.spec, "hard"), [each for each in rejections if each.get("name") == quota.full_name]
        for key, count in {str(each["key"]): int(each["objects"]) for each in own if "objects" in each}.items():
            old, what = amount_of(hard.need(key, "a limit"), PODS), f"{key} in ResourceQuota {quota.full_name}"
            yield from number(what, old, count, count, quantity(hard, key, PODS), PODS)
        for key in dict.fromkeys(str(each["resource"]) for each in causes if each.get("quota") == quota.full_name):
            text = f"remove {key} from ResourceQuota {quota.full_name}, as the pods do not state it"
            yield switch(text, Risk.LIMIT, remove(quota.spec, "hard", key))
    for limits in scope.index.of(CORE, "LimitRange"):
        names = {base_name(str(each["resource"])) for each in causes if each.get("name") == limits.full_name}
        for rule in limits.spec.list_of("limits"):
            for bound in ("max", "min", "maxLimitRequestRatio"):
                for key in (key for key in section(rule, bound).mapping() if base_name(key) in names):
                    text = f"remove the {bound} of {key} from LimitRange {limits.full_name}"
                    yield switch(text, Risk.LIMIT, remove(rule, bound, key))


def selected_by(scope: Scope, selector: Field, names: Collection[str]) -> Iterator[Setting]:
    """Yield the labels that make a selector match each namespace, if it has none of them yet."""
    wanted = section(selector, "matchLabels").string_map()
    for space in filter(None, (scope.index.find(CORE, "Namespace", name) for name in sorted(names))):
        if wanted and wanted.keys().isdisjoint((*space.labels().raw, NAMESPACE_NAME)):
            shown = ", ".join(f"{key}={value}" for key, value in wanted.items())
            edits = (assign(space.metadata, ("labels", key), value) for key, value in wanted.items())
            yield switch(f"label namespace {space.name} with {shown}", Risk.CAUSE, *edits)
