"""Remedies for the limits of a namespace: ResourceQuota, LimitRange and ElasticQuota."""

from collections.abc import Collection, Iterator, Mapping, Sequence

from gangproof.analysis.editing.edits import assign, remove
from gangproof.systems.remedies.scope import Scope
from gangproof.systems.remedies.setting import Risk, Setting, number, one_of, quantity, switch
from reference.cluster import PODS, ReasonCode
from reference.manifests.core.amounts import amount_of
from reference.manifests.core.neighbours import NAMESPACE_NAME
from reference.manifests.core.objects import CORE, Object
from reference.manifests.core.templates import section
from reference.manifests.quantity import base_name
from reference.parsing.document import Field

_LIMITS_PER_REQUEST = 8
"""Limits are not in the cluster model. The search lowers this guess to what is needed."""


def namespace_quotas(scope: Scope, has_placeholders: bool = False) -> Iterator[Setting]:
    """Yield the quotas of the gangs' namespaces."""
    namespaces = {gang.namespace for gang in scope.gangs}
    counts_placeholders = has_placeholders and any(each.definition.is_gang for each in scope.statuses.values())
    for quota in scope.index.of(CORE, "ResourceQuota"):
        if quota.namespace in namespaces:
            for key, stated in section(quota.spec, "hard").members():
                yield from _raised_quota(scope, quota, key, stated, counts_placeholders)
    for quota in scope.index.of("scheduling.x-k8s.io", "ElasticQuota"):
        if quota.namespace in namespaces:
            for key in ("min", "max"):
                yield from scope.all_raised(f"spec.{key} of ElasticQuota {quota.full_name}", section(quota.spec, key))


def _raised_quota(scope: Scope, quota: Object, key: str, stated: Field, counts_placeholders: bool) -> Iterator[Setting]:
    """Yield a higher value for one key of a ResourceQuota, if the gangs use its resource."""
    plain, is_limit = (
        key.removeprefix("requests.").removeprefix("limits.").removeprefix("count/"),
        key.startswith("limits."),
    )
    name = base_name(plain)
    if not (need := scope.need.amount(name) * (_LIMITS_PER_REQUEST if is_limit else 1)):
        return
    old, what = amount_of(stated, plain), f"{key} in ResourceQuota {quota.full_name}"
    # Other schedulers' pods count too, and so do YuniKorn's placeholders.
    most, write = old + need + 2 * scope.demand.amount(name), quantity(section(quota.spec, "hard"), key, name)
    if counts_placeholders and not is_limit:
        # Controllers that have backed off return at any time, and a refused placeholder is not made again.
        own = (each.definition for each in scope.statuses.values() if each.definition.namespace == quota.namespace)
        both = 2 * sum(group.pod_resource.amount(name) * group.max_pods for gang in own for group in gang.task_groups)
        if both > old:
            found = number(what, old, both, max(most, both), write, name)
            yield from (one_of(*map(each.at, dict.fromkeys((each.guess, each.steps)))) for each in found)
            return
    yield from number(what, old, old + 2 * need, most, write, name)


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
    yield from _limit_ranges(scope, causes)


def _limit_ranges(scope: Scope, causes: Sequence[Mapping[str, object]]) -> Iterator[Setting]:
    """Yield the removal of each bound that the details of these rejections name."""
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
