"""Applies ResourceQuotas. The API server checks them when a pod is created, so they never stop a pod that exists."""

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Final

from reference.cluster import Application, Caveat, Effect, Reason, ReasonCode, Resources, total
from reference.cluster.amounts import exact, show
from reference.cluster.reasons import CaveatCode
from reference.cluster.resource_quota import Charge, ResourceQuota
from reference.manifests.assembly.builder import ClusterBuilder
from reference.manifests.assembly.gangs import Part, pod_count
from reference.manifests.assembly.object_counts import short_of_objects
from reference.manifests.core.objects import CORE, Object
from reference.manifests.core.pods import Pod
from reference.manifests.core.quota_limits import QuotaLimits, limited_resource, quota_amounts
from reference.manifests.core.templates import section, text_at
from reference.manifests.quantity import base_name
from reference.manifests.workloads.base import Workload

_SCOPES: Final = ("Terminating", "NotTerminating", "BestEffort", "NotBestEffort", "PriorityClass")


def within_quotas(builder: ClusterBuilder, pods: Sequence[Pod]) -> list[Pod]:
    """Return ``pods`` with a hold on the replicas that cannot be created. Older workloads create their pods first."""
    templates = [pod for pod in pods if pod.is_template and _is_created(builder, pod)]
    namespaces = {pod.namespace for pod in templates}
    quotas = [_Quota(builder, each) for each in builder.index.of(CORE, "ResourceQuota") if each.namespace in namespaces]
    absent = _left_out(builder, templates, quotas)
    templates = [pod for pod in templates if pod not in absent]
    split = _split_at_quota(builder, templates, quotas)
    coming = {pod for pod in templates if pod in split or (pod.future.is_overdue and not pod.hold)}
    builder.collection.history.refused_pod_sets.update(map(_pod_set, coming))
    cut = {id(pod.workload) for pod in coming}
    for pod in pods:
        if id(pod.workload) in cut:
            # it comes when the quota has room
            pod.troubles = replace(pod.troubles, has_missing_peer=False, missing_replicas=0)
    return [each for pod in pods if pod in coming or not pod.future.is_overdue for each in split.get(pod, (pod,))]


def _split_at_quota(
    builder: ClusterBuilder, templates: Sequence[Pod], quotas: Sequence[_Quota]
) -> dict[Pod, list[Pod]]:
    """Charge the templates to the quotas. Return the created and the held replicas of each that does not fit."""
    split: dict[Pod, list[Pod]] = {}
    for pod in sorted(templates, key=lambda pod: (pod.created is None, pod.created or 0, pod.number)):
        matching = [quota for quota in quotas if quota.covers(pod)]
        refusals = [refusal for quota in matching for refusal in quota.refusals(pod)]
        count = pod.count
        if refusals:
            count, hold = min(refusals, key=lambda each: each[0])
        if refusals and pod.hold:
            builder.contested_namespaces.add(pod.namespace)
        elif refusals:
            held = replace(pod, count=pod.count - count, hold=hold)
            split[pod] = [replace(pod, count=count), replace(held, name=f"{pod.name}-over-quota")] if count else [held]
        for quota in matching:
            quota.charge(pod, count)
    return split


def _left_out(builder: ClusterBuilder, templates: Sequence[Pod], quotas: Sequence[_Quota]) -> set[Pod]:
    """Return the overdue pods whose absence no quota explains. A controller keeps trying to create all the others."""
    known = builder.collection.history.refused_pod_sets
    unknown = {pod for pod in templates if pod.future.is_overdue and _pod_set(pod) not in known}
    if not unknown:
        return unknown
    for quota in quotas:
        own = list(filter(quota.covers, templates))
        wanted = total(quota.amounts(pod) * pod.count for pod in own)
        is_full = any(amount > max(quota.hard[key] - quota.used[key], 0) for key, amount in wanted.items())
        unknown.difference_update(pod for pod in own if is_full or quota.refusals(pod))
    return unknown


def _pod_set(pod: Pod) -> tuple[str, ...]:
    return (pod.workload.source.kind, pod.workload.full_name, pod.role) if pod.workload else ()


def _is_created(builder: ClusterBuilder, pod: Pod) -> bool:
    """Return whether a template's controller tries to create it. A pod that no scheduler takes counts all the same."""
    if not pod.is_waiting or pod.hold is None or is_over_quota(pod):
        return pod.is_waiting
    is_stopped = pod.workload and (pod.workload.hold or (pod.workload.suspended and builder.setup.system != "kueue"))
    return pod.hold.code in (ReasonCode.GATED, ReasonCode.MISSING_OBJECT) and not is_stopped


def refusing_quotas(builder: ClusterBuilder) -> Iterator[ResourceQuota]:
    """Yield the quotas of the namespaces in which one refuses a pod, with what each gang counts against them."""
    parts = [(gang, part) for gang, own in builder.gangs.parts.items() for part in own if part.pods]
    refused = {pod: gang for gang, part in parts for pod in part.pods if is_over_quota(pod)}
    _note_terminations(builder, parts, refused)
    namespaces = {pod.namespace for pod in refused} | builder.contested_namespaces
    sources = list(builder.index.of(CORE, "ResourceQuota"))
    if sources:
        _note_count_limits(builder, parts, sources)
    namespaces |= {each.namespace for each in sources if _is_exceeded(builder, each)}
    for source in (each for each in sources if each.namespace in namespaces):
        yield _with_charges(builder, source, parts)


def _with_charges(builder: ClusterBuilder, source: Object, parts: Sequence[tuple[str, Part]]) -> ResourceQuota:
    members = {pod for _, part in parts for pod in part.pods}
    quota, charges = _Quota(builder, source), []
    for gang, part in parts:
        if quota.covers(last := part.pods[-1]):
            uncreated = pod_count(pod for pod in part.pods if pod.is_template and _is_created(builder, pod))
            pending = sum(pod.is_waiting and not pod.is_template for pod in part.pods)
            charges.append(Charge(gang, part.name, quota.amounts(last), uncreated, pending))
    others = (pod for pod in builder.pods if pod.is_bound and pod not in members and quota.covers(pod))
    used = Resources({key: quota.used[key] for key in quota.hard})
    pods = tuple((pod.full_name, quota.amounts(pod)) for pod in others)
    return ResourceQuota(quota.name, Resources(quota.hard), used, tuple(charges), pods)


def _note_terminations(builder: ClusterBuilder, parts: Sequence[tuple[str, Part]], refused: Mapping[Pod, str]) -> None:
    """Add a caveat for each gang whose controller gives up if a quota keeps refusing its pods."""
    for pod, gang in refused.items():
        if pod.workload and pod.workload.source.group == "batch.volcano.sh":
            text = "Volcano terminates a Job whose pods a ResourceQuota refuses for about three minutes"
            builder.diagnostics.caveat(pod.source, Caveat("refused pods", text, gang, effects=Effect.TERMINATES))
    for gang, part in parts:
        if (pod := part.pods[-1]).is_template and pod.workload:
            if _may_fail_to_submit(pod, refused):
                text = "the Spark operator fails an application if a ResourceQuota refuses its driver at every attempt"
                builder.diagnostics.caveat(pod.source, Caveat("refused pods", text, gang, effects=Effect.TERMINATES))


def _note_count_limits(builder: ClusterBuilder, parts: Sequence[tuple[str, Part]], sources: Sequence[Object]) -> None:
    templates = [(gang, pod) for gang, part in parts if (pod := part.pods[-1]).is_template]
    for source in sources:
        _note_object_counts(builder, source, [each for each in templates if each[1].namespace == source.namespace])
    jobs = {gang: job for gang, part in parts if (job := part.pods[-1].workload) and job.later}
    for source in (each for each in sources if jobs and "count/pods" in section(each.spec, "hard").mapping()):
        _note_later_pods(builder, source, jobs)


def _may_fail_to_submit(pod: Pod, refused: Iterable[Pod]) -> bool:
    """Return whether it is a Spark driver that may find a quota full, and that is not submitted again without end."""
    if pod.workload is None or pod.role != "driver" or pod.workload.source.group != "sparkoperator.k8s.io":
        return False
    is_contested = any(p is pod or (p.namespace == pod.namespace and p.workload is not pod.workload) for p in refused)
    return is_contested and text_at(pod.workload.source.spec, "restartPolicy", "type") != "Always"


def _is_exceeded(builder: ClusterBuilder, quota: Object) -> bool:
    """Such a quota refuses the replacement of a pod."""
    used = quota_amounts(quota.status.get("used")) or _Quota(builder, quota).used
    return any(used.get(key, 0) > hard for key, hard in quota_amounts(quota.spec.get("hard")).items())


def _note_later_pods(builder: ClusterBuilder, source: Object, jobs: Mapping[str, Workload]) -> None:
    """Add a caveat for each Job that needs more pods in all than a quota allows, which counts finished ones too."""
    quota = _Quota(builder, source)
    room = quota.hard["count/pods"] - max(quota.used["count/pods"], 1)
    text = f"ResourceQuota {quota.name} counts finished pods too, and has no room for all its completions"
    for gang, job in jobs.items():
        if job.source.namespace == source.namespace and job.later > room:
            builder.diagnostics.caveat(
                source.field, Caveat("spec.completions", text, gang, effects=Effect.BLOCKS | Effect.ADDS_PODS)
            )


def _note_object_counts(builder: ClusterBuilder, quota: Object, templates: Sequence[tuple[str, Pod]]) -> None:
    """Add a caveat for a limit on the number of objects, which the end of other work does not free."""
    workloads = {gang: pod.workload for gang, pod in templates if pod.workload and not pod.workload.hold}
    for key, hard in section(quota.spec, "hard").members():
        if key == "count/pods":
            gangs = [gang for gang, pod in templates if is_over_quota(pod)]
            text = "counts finished pods until they are deleted"
        else:
            gangs = [] if limited_resource(key) else short_of_objects(builder.index, quota, key, workloads)
            text = f"has no room in {key} for what its controller may create"
        caveat = Caveat("object count", f"ResourceQuota {quota.full_name} {text}", is_about_input=True)
        for gang in gangs:
            builder.diagnostics.caveat(hard, replace(caveat, gang=gang))


def is_over_quota(pod: Pod) -> bool:
    """Return whether a ResourceQuota has no room for the pod."""
    return pod.hold is not None and pod.hold.code is ReasonCode.QUOTA


def note_placeholder_quota(builder: ClusterBuilder, gang: Application, pods: Sequence[Pod]) -> bool:
    """Return whether a quota has no room for the placeholders of a YuniKorn gang beside its pods, and add caveats.

    The shim then deletes the placeholders that it has created. If the core has seen the request of one and not placed
    it, the core goes on counting that placeholder, and skips the pods that would replace it (``canReplace``).
    Late pods, such as Spark's executors, come after the others have replaced their placeholders.
    """
    refusals, admits_one = [], True
    first = next((group.pod_resource for group in gang.task_groups if group.min_member), Resources())
    for source in builder.index.in_namespace(CORE, "ResourceQuota", pods[0].namespace):
        quota = _Quota(builder, source)
        is_later = all(map(is_over_quota, pods))  # its pods come when other work has left the quota
        late = [pod for pod in pods if pod.comes_later and quota.covers(pod)]
        own = _to_be_charged(quota, (pod for pod in pods if pod not in late))
        if not quota.covers(pods[0]):
            continue
        for key, hard in quota.hard.items():
            resource, left = base_name(limited_resource(key)), hard - quota.used[key] - own[key]
            if gang.placeholder_ask.amount(resource) > max(left, 0):
                refusals.append((source, key))
                admits_one &= first.amount(resource) <= max(hard - own[key] if is_later else left, 0)
            elif ask := gang.placeholder_ask.amount(resource):
                replaced = sum(quota.usage(pod, key) * pod.count for pod in pods if pod not in late)
                if any(quota.usage(pod, key) > left - ask + replaced for pod in late):
                    text = f"ResourceQuota {quota.name} has no room for its later pods beside their placeholders"
                    builder.diagnostics.caveat(source.field, Caveat("late pods", text, gang.name))
    if refusals:
        _note_refused_placeholders(builder, gang, *refusals[0], admits_one=admits_one)
    return bool(refusals)


def _to_be_charged(quota: _Quota, pods: Iterable[Pod]) -> Counter[str]:
    """Return what those of the pods that do not exist yet will add to the quota's usage."""
    amounts = Counter[str]()
    for pod in pods:
        if pod.is_template and quota.covers(pod):
            amounts.update(quota.amounts(pod) * pod.count)
    return amounts


def _note_refused_placeholders(
    builder: ClusterBuilder, gang: Application, source: Object, key: str, *, admits_one: bool
) -> None:
    cause = f"ResourceQuota {source.full_name} has no room in {key} for both the pods and their placeholders"
    text = f"{cause}: if YuniKorn cannot create a placeholder, it schedules the pods one by one"
    builder.diagnostics.caveat(
        source.field, Caveat("ResourceQuota", text, gang.name, effects=Effect.BLOCKS_PLACEHOLDERS)
    )
    if admits_one:
        text = (
            f"ResourceQuota {source.full_name} admits only some placeholders of {gang.name}: YuniKorn deletes "
            "them, and may then never schedule the pods that would have replaced them"
        )
        builder.diagnostics.caveat(source.field, Caveat.of(CaveatCode.DELETED_PLACEHOLDERS, text, gang.name))


def note_placeholder_races(
    builder: ClusterBuilder, gangs: Sequence[tuple[Application, Sequence[Pod]]], every_pod: Sequence[Pod]
) -> None:
    """Add a caveat for each of these new YuniKorn gangs whose placeholders may lose a quota's room to other pods."""
    for source in builder.index.of(CORE, "ResourceQuota"):
        if not (local := [each for each in gangs if each[1][0].namespace == source.namespace]):
            continue
        quota, racing = _Quota(builder, source), dict[str, None]()
        own = [(gang, pods) for gang, pods in local if quota.covers(pods[0])]
        new = [pod for pod in every_pod if pod.is_template and _is_created(builder, pod) and quota.covers(pod)]
        for key, hard in quota.hard.items():
            asks = {gang.name: gang.placeholder_ask.amount(base_name(limited_resource(key))) for gang, _ in own}
            most = quota.used[key] + sum(asks.values()) + sum(quota.usage(pod, key) * pod.count for pod in new)
            if most <= hard:
                continue
            for gang, pods in own:
                late = sum(quota.usage(pod, key) * pod.count for pod in pods if pod.comes_later)
                if asks[gang.name] and most - late > hard:
                    racing[gang.name] = None
        for name in racing:
            text = (
                f"other new pods may leave ResourceQuota {quota.name} room for only some placeholders of {name}: "
                "YuniKorn deletes them, and may then never schedule the pods that would have replaced them"
            )
            builder.diagnostics.caveat(source.field, Caveat.of(CaveatCode.DELETED_PLACEHOLDERS, text, name))


def note_executor_quota(builder: ClusterBuilder) -> None:
    """Add a caveat if a Spark driver has no executor, and a quota has no room for one of the driver's size."""

    def application(pod: Pod) -> tuple[str, str | None]:
        return pod.namespace, pod.labels.raw.get("spark-app-selector")

    spark = [pod for pod in builder.pods if pod.is_active and "spark-role" in pod.labels]
    served = {application(pod) for pod in spark if pod.labels.raw["spark-role"] == "executor"}
    drivers = [pod for pod in spark if (pod.is_bound or not pod.is_template) and application(pod) not in served]
    namespaces = {pod.namespace for pod in drivers}
    quotas = [_Quota(builder, each) for each in builder.index.of(CORE, "ResourceQuota") if each.namespace in namespaces]
    for quota in quotas:
        unserved = [each for each in drivers if quota.may_refuse(each)]
        for pod in unserved:
            pod.mark_failing_peer()  # at worst it waits for ever, and keeps its room from any gang
        if first := next((pod for pod in unserved if pod.is_bound), None):
            text = f"ResourceQuota {quota.name} may have no room for an executor of the driver {first.full_name}"
            builder.diagnostics.namespace_caveat(first.namespace, first.source, Caveat("executor quota", text))


def used_without(source: Object, pods: Sequence[Pod]) -> dict[str, str]:
    """Return the entries of a quota's ``status.used`` that its controller lowers when these pods are deleted."""
    quota, found = QuotaLimits(source), {}
    pods = [pod for pod in pods if pod.is_active and quota.covers(pod)]
    for key, used in quota_amounts(source.status.get("used")).items():
        if freed := sum(quota.usage(pod, key) for pod in pods):
            found[key] = exact(base_name(limited_resource(key)), max(used - freed, 0))
    return found


class _Quota(QuotaLimits):
    """A ResourceQuota with its usage."""

    def __init__(self, builder: ClusterBuilder, source: Object) -> None:
        super().__init__(source, builder.priorities.default_class)
        self._shapes = builder.shapes
        for scope in self.scopes:
            if scope.key not in _SCOPES and self.hard:
                text = f"ResourceQuota {self.name} is not applied: its scope {scope.key} is not modelled"
                caveat = Caveat("ResourceQuota", text, effects=Effect.BLOCKS_PLACEHOLDERS)
                builder.diagnostics.namespace_caveat(source.namespace, source.field, caveat)
        self.used: Counter[str] = Counter()
        reported = quota_amounts(source.status.get("used"))
        if self.hard.keys() - reported.keys():
            for pod in builder.pods:
                if pod.is_active and not pod.is_template and self.covers(pod):
                    self.charge(pod, 1)
        self.used = Counter({**self.used, **reported})

    def request(self, pod: Pod) -> Resources:
        return self._shapes.of(pod).request

    def charge(self, pod: Pod, count: int) -> None:
        self.used.update({key: count * self.usage(pod, key) for key in self.hard})

    def amounts(self, pod: Pod) -> Resources:
        return Resources({key: self.usage(pod, key) for key in self.hard})

    def may_refuse(self, pod: Pod) -> bool:
        """Return whether another such pod may be refused. Under an unknown scope, the usage is unknown too."""
        if self.hard and any(scope.key not in _SCOPES for scope in self.scopes):
            return pod.namespace == self.namespace
        return self.covers(pod) and bool(self.refusals(pod))

    def refusals(self, pod: Pod) -> list[tuple[int, Reason]]:
        """Return how many replicas each exceeded limit still allows, with the reason."""
        found = []
        role = f"{pod.role} " if pod.role and pod.workload and pod.workload.pod_sets[1:] else ""
        for key, hard in self.hard.items():
            each, left, unit = self.usage(pod, key), max(hard - self.used[key], 0), base_name(limited_resource(key))
            if omission := self.omission(pod.spec, key):
                found.append((0, omission))
            elif (needed := each * pod.count) > left:
                text = (
                    f"ResourceQuota {self.name} allows {left // each} of {pod.count} new {role}pods: "
                    f"{key} {show(unit, needed)} needed, {show(unit, left)} of {show(unit, hard)} left"
                )
                figures = {"needed": needed, "available": left, "limit": hard}
                reason = Reason(text, ReasonCode.QUOTA, quota=self.name, resource=key, **figures)
                found.append((left // each, reason))
        return found
