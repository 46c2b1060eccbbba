"""Remedies for gangs that no scheduler considers, and for gangs that block others."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import partial
from typing import Any, Final

from gangproof.analysis.editing.edits import Edit, assign, delete, remove
from gangproof.analysis.editing.steps import Phase, Step, create, kubectl, merge, target
from gangproof.analysis.editing.work import Work, mappings, outsiders
from gangproof.analysis.support import PATIENCE_MINUTES
from gangproof.systems.remedies.pods import closest, intended
from gangproof.systems.remedies.scope import Scope
from gangproof.systems.remedies.setting import Change, Risk, Setting, number, one_of, switch
from reference.cluster import GangState, GangStatus, ReasonCode, total
from reference.cluster.amounts import exact
from reference.cluster.reasons import CaveatCode
from reference.errors import sample
from reference.manifests.core.amounts import amount_of
from reference.manifests.core.objects import CORE, Object, whole_number
from reference.manifests.core.pods import LASTING, SCHEDULER_NAMES
from reference.manifests.core.templates import at, section, text_at
from reference.manifests.kueue.management import QUEUE_NAME
from reference.manifests.quantity import base_name
from reference.manifests.workloads import ADAPTERS
from reference.parsing.document import Field

_KUBEFLOW_POLICY: Final = ("runPolicy", "schedulingPolicy")
_MINIMUM_KEYS: Final = (
    "minMember", "minAvailable", "minCount", "scheduling.volcano.sh/group-min-member",
    "kueue.x-k8s.io/pod-group-total-count",
)  # fmt: skip
_MAX_BLOCKERS: Final = 8
_STUCK_POD: Final = "Check that the containers of the pod have stopped. If it has finalizers, remove those too."
SPARK_FLAG: Final = " (the Spark operator needs --enable-batch-scheduler)"


def creation(scope: Scope, text: str, manifest: dict[str, Any], effects: Sequence[Edit] = ()) -> Setting:
    """Return the setting that creates a missing object."""
    addition, step = scope.source.addition(manifest), create(Phase.CREATE, manifest)
    return one_of(Change(text, Risk.CAUSE, (), (addition,), (step,), tuple(effects)))


def renamed(work: Work, keys: Sequence[str], old: str, new: str) -> list[Edit]:
    """Return the edits that replace a name wherever the workload states it under one of ``keys``."""
    found = (each for owner in work.owners for each in mappings(owner.field))
    return [assign(each, key, new) for each in found for key in keys if each.mapping().get(key) == old]


def missing_names(scope: Scope, kind: str) -> list[str]:
    """Return the objects of one kind that the gangs refer to in vain."""
    causes = (why.details for _, why in scope.with_cause(ReasonCode.MISSING_OBJECT))
    return list(dict.fromkeys(str(each["name"]) for each in causes if each.get("kind") == kind))


def references(scope: Scope) -> Iterator[Setting]:
    """Yield the names of PriorityClasses and schedulers to correct, or else the PriorityClasses to create."""
    classes = [each.name for each in scope.index.of("scheduling.k8s.io", "PriorityClass")]
    for name in (each for each in missing_names(scope, "PriorityClass") if not intended(each, classes)):
        manifest = {"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", "metadata": {"name": name}}
        yield creation(scope, f"create PriorityClass {name} with the value 0", {**manifest, "value": 0})
    for gang, why in scope.with_cause(ReasonCode.MISSING_OBJECT):
        work, old = scope.work(gang.name), str(why.details.get("name"))
        scheduler = closest(old.replace("kube-", "default-"), SCHEDULER_NAMES)
        for key, new in (("schedulerName", scheduler), ("priorityClassName", intended(old, classes))):
            if new and (edits := renamed(work, [key], old, new)):
                yield one_of(scope.resubmit(work, f"set {key} of {work.title} to {new}", Risk.CAUSE, edits))


def releases(scope: Scope) -> Iterator[Setting]:
    """Yield the workloads to resume and the scheduling gates to remove."""
    for gang, _ in scope.with_cause(ReasonCode.SUSPENDED):
        work = scope.work(gang.name)
        stated = (m for each in work.owners for m in mappings(each.spec) if m.mapping().get("suspend") is True)
        if edits := [assign(each, "suspend", False) for each in stated]:
            is_queued = any(QUEUE_NAME in each.labels() for each in work.owners)
            text = f"resume {work.title}"
            if is_queued:
                text += ", which bypasses its queue"
            yield switch(text, Risk.WORKLOAD if is_queued else Risk.CAUSE, *edits)
    for gang, why in scope.with_cause(ReasonCode.GATED):
        work, gate = scope.work(gang.name), why.details.get("gate")
        pods = [each.spec for each in work.dependents if each.kind == "Pod"]
        edits = []
        for spec in pods or [each.spec for each in work.templates()]:
            gates = spec.list_of("schedulingGates")
            if len(kept := [each.value for each in gates if text_at(each, "name") != gate]) < len(gates):
                edits.append(assign(spec, "schedulingGates", kept) if kept else remove(spec, "schedulingGates"))
        if edits:
            text = f"remove the scheduling gate {gate} from the pods of {work.title}, which bypasses its controller"
            yield switch(text, Risk.WORKLOAD, *edits)


def minimum_fields(work: Work) -> tuple[Object | None, list[tuple[Field, str]]]:
    """Return the fields that state a gang's minimum, and the object to patch if the workload does not have them."""

    def inside(objects: Sequence[Object]) -> list[tuple[Field, str]]:
        found = [(m, key) for o in objects for m in mappings(o.field) for key in _MINIMUM_KEYS if key in m.mapping()]
        return [each for each in found if str(each[0].mapping()[each[1]]).isdecimal()]

    # The minCount of a Job's gang defaults to its parallelism.
    policies = (
        at(each.spec, "scheduling", "schedulingPolicy", "gang") for each in work.owners if each.group == "batch"
    )
    own = inside(work.owners) or [(each, "minCount") for each in policies if each is not None]
    if own or work.group is None or work.group in work.dependents:
        return None, own
    return work.group, inside([work.group])


def with_minimum(scope: Scope, work: Work, risk: Risk, text: str, value: int) -> Change:
    """Return the change that sets a gang's minimum. A role's own minimum stays, unless it is higher."""
    group, fields = minimum_fields(work)
    depth = min(len(mapping.path) for mapping, _ in fields) if len(work.owners) == 1 or group else None
    edits = [
        assign(mapping, key, str(value) if isinstance(mapping.mapping().get(key), str) else value)
        for mapping, key in fields
        if depth in (None, len(mapping.path)) or int(str(mapping.mapping()[key])) > value
    ]
    own = work.group
    if own and own.group == "scheduling.k8s.io" and {key for _, key in fields} == {"minCount"}:
        if not text_at(own.field, "apiVersion").endswith(("v1alpha1", "v1alpha2")):  # it can be patched since 1.37
            follows = () if group else (assign(own.spec, ("schedulingPolicy", "gang", "minCount"), value),)
            return Change(text, risk, tuple(edits), effects=follows)
    if group is None:
        return scope.resubmit(work, text, risk, edits)
    if group.group == "scheduling.k8s.io":  # its spec is immutable
        return recreated(f"{text}, by creating it and its pods again", risk, edits, work)
    return Change(text, risk, tuple(edits))


def recreated(text: str, risk: Risk, edits: Sequence[Edit], work: Work | None = None) -> Change:
    """Return a change that no command of ours can make. A finalizer keeps a PodGroup until its pods have ended."""
    evicts = (work.gang,) if work and work.running else ()
    return Change(text, risk, steps=(Step(Phase.START, by_hand=text),), effects=tuple(edits), evicts=evicts)


def _minimum_name(work: Work) -> str:
    group, fields = minimum_fields(work)
    return f"{fields[0][1]} of {f'{group.kind} {group.full_name}' if group else work.title}" if fields else ""


def lower_minimum(scope: Scope) -> Iterator[Setting]:
    """Yield a minimum that the pods can reach, and parallel pod management for a StatefulSet.

    Other gangs get these too if they hold resources, because the alternative is to delete them.
    """
    causes = {gang.name: why for gang, why in scope.with_cause(ReasonCode.SHORT_OF_PODS)}
    for each in scope.holders:
        if each.hold and each.hold.code is ReasonCode.SHORT_OF_PODS and len(causes) < _MAX_BLOCKERS:
            causes.setdefault(each.name, each.hold)
    for name, why in causes.items():
        work, old = scope.work(name), scope.statuses[name].minimum
        most = int(why.details.get("limit", why.details.get("available", 0)))
        sets = [each for each in work.owners if each.kind == "StatefulSet"]
        edits = [
            assign(s.spec, "podManagementPolicy", "Parallel")
            for s in sets
            if text_at(s.spec, "podManagementPolicy") != "Parallel" and whole_number(s.spec.get("replicas"), 1) >= old
        ]
        if edits:
            yield one_of(
                scope.resubmit(work, f"set podManagementPolicy of {work.title} to Parallel", Risk.CAUSE, edits)
            )
        # Pods that are merely missing may be needed, so a lower minimum is then only the owner's choice.
        elif 0 < most < old and (change := _lowered(scope, work, most, is_final="limit" in why.details)):
            yield one_of(change)


def _lowered(scope: Scope, work: Work, value: int, *, is_final: bool) -> Change | None:
    """Return the change that lowers a minimum, if possible without ending a running pod."""
    risk, group = Risk.CAUSE if is_final else Risk.WORKLOAD, work.group
    amounts = f"from {scope.statuses[work.gang].minimum} to {value}"
    price = "" if is_final else f"{work.title} runs without its missing pods"
    holder, fields = minimum_fields(work)
    if group and group.spec.get("minMember") and (holder or work.running or not fields):
        text = f"lower minMember of {group.kind} {group.full_name} {amounts}"
        edits = [assign(group.spec, "minMember", value)]
        if smaller := list(_within_pods(scope, work, group.spec)):
            text += ", with its other minimums"
        caution = ""
        if group in work.dependents:
            # A change of a pod template would replace the pods.
            own = [(m, key) for m, key in fields if "template" not in m.path and int(str(m.mapping()[key])) > value]
            edits += [assign(m, key, str(value) if isinstance(m.mapping()[key], str) else value) for m, key in own]
            # Kubeflow's operators and KubeRay rewrite their PodGroups from the workload.
            if job := next((each for each in work.owners if each.group == "kubeflow.org"), None):
                edits += [] if own else [assign(job.spec, (*_KUBEFLOW_POLICY, "minAvailable"), value)]
                smaller += _within_pods(scope, work, section(job.spec, *_KUBEFLOW_POLICY))
                text += f", and minAvailable of {work.title}"
            elif any(each.group == "ray.io" for each in work.owners):
                return None
            elif own:
                text += f", and {own[0][1]} of {work.title}"
            else:
                caution = f"{work.title} owns this PodGroup. Check that its controller does not restore the old value."
        return Change(text, risk, (*edits, *smaller), caution=caution, price=price)
    if what := _minimum_name(work):
        return replace(with_minimum(scope, work, risk, f"lower {what} {amounts}", value), price=price)
    return None


def _within_pods(scope: Scope, work: Work, spec: Field) -> Iterator[Edit]:
    """Yield the edits after which a PodGroup reserves no more than its pods request, and needs no missing pod."""
    groups = scope.statuses[work.gang].definition.task_groups
    asked, stated = total(each.pod_resource * each.max_pods for each in groups), section(spec, "minResources")
    for key, each in stated.members():
        if 0 < (amount := asked.amount(name := base_name(key))) < amount_of(each, key):
            yield assign(stated, key, exact(name, amount))
    for role, each in section(spec, "minTaskMember").members():
        if 0 < (count := sum(pod.count for pod in work.pods if pod.role == role)) < whole_number(each, 0):
            yield assign(spec, ("minTaskMember", role), count)


def rollouts(scope: Scope) -> Iterator[Setting]:
    """Yield a surge that lets a Deployment create all pods of its new revision, which must start together."""
    for gang, _ in scope.with_cause(ReasonCode.SHORT_OF_PODS):
        work, missing = scope.work(gang.name), scope.statuses[gang.name].minimum
        pods = [pod for pod in work.pods if pod.is_waiting and pod.is_rolling_out]
        if len(work.owners) == 1 and work.owners[0].kind == "Deployment" and pods and len(pods) == len(work.pods):
            model: Any = pods[0].source.value
            names = (f"{pods[0].name}-surge-{i}" for i in range(missing - len(pods)))
            copies = ({**model, "metadata": {**model["metadata"], "name": each, "uid": each}} for each in names)
            edit = assign(work.owners[0].spec, ("strategy", "rollingUpdate", "maxSurge"), "100%")
            additions = tuple(scope.source.addition({"apiVersion": "v1", "kind": "Pod", **each}) for each in copies)
            yield one_of(Change(f"set maxSurge of {work.title} to 100%", Risk.CAUSE, (edit,), additions))


def whole_gangs(scope: Scope) -> Iterator[Setting]:
    """Yield a minimum that covers all pods, for each gang that may start with a part of them."""
    for gang in scope.with_rivals:
        old, size = scope.statuses[gang.name].minimum, sum(group.max_pods for group in gang.task_groups)
        if old < size and scope.statuses[gang.name].state is not GangState.RUNNING:
            if what := _minimum_name(work := scope.work(gang.name)):
                yield from number(what, old, size, size, partial(with_minimum, scope, work, Risk.CAUSE))


def leaks(scope: Scope) -> Iterator[GangStatus]:
    """Yield the PodGroups and Workloads that hold quota, and have no workload that is going to create pods."""
    doubted = {each.gang for each in scope.cluster.caveats if each.code is CaveatCode.ABANDONED_WORKLOAD}
    for gang in (each for each in scope.statuses.values() if each.holds_quota or each.is_left_over):
        is_empty = gang.state is GangState.SHORT_OF_PODS and not gang.definition.task_groups
        is_empty = is_empty and not _may_get_pods(scope, gang)
        if (is_empty or gang.name in doubted or gang.is_left_over) and _idle(scope, gang):
            yield gang


def _may_get_pods(scope: Scope, gang: GangStatus) -> bool:
    """An operator of an unread kind may create its pods only once their group is enqueued."""
    group = scope.work(gang.name).group
    if group is None or {kind for kind, _ in group.owners()} <= {"Pod", *(kind for _, kind in ADAPTERS)}:
        return False
    now = scope.source.collection.times.seen_at(group)
    return now - (group.created or now) < PATIENCE_MINUTES * 60 * 10**6


def _idle(scope: Scope, gang: GangStatus) -> Object | None:
    """Return a gang's PodGroup or Workload if it has no pods."""
    work = scope.work(gang.name)
    has_pods = any(pod.is_active and not pod.is_template for pod in work.pods)
    return None if has_pods or (not work.pods and outsiders(scope.source, work).owners) else work.group


def leaked_groups(scope: Scope) -> Iterator[Setting]:
    """Yield the deletion of each leak, and of the groups that hold quota for a suspended workload."""
    claiming = (each for each in scope.statuses.values() if each.holds_quota or each.definition.min_resources)
    suspended = (each for each in claiming if each.hold and each.hold.code is ReasonCode.SUSPENDED)
    for gang in {each.name: each for each in (*leaks(scope), *suspended)}.values():
        if (group := _idle(scope, gang)) and not _invalid_job(scope, gang):
            text = f"delete {group.kind} {group.full_name}, which has no pods"
            step = kubectl(Phase.STOP, "delete", *target(group))
            if group.metadata.get("deletionTimestamp"):
                text = f"remove the finalizers of {group.kind} {group.full_name}, which is deleted and has no pods"
                step = merge(Phase.STOP, group, {"metadata": {"finalizers": None}})
            yield one_of(Change(text, Risk.CAUSE, steps=(step,), effects=(delete(group.field),), deletes=(gang.name,)))
    for gang in scope.statuses.values():
        if job := _invalid_job(scope, gang):  # Kueue would create its Workload again
            text, step = f"delete the invalid RayJob {job.full_name}", kubectl(Phase.STOP, "delete", *target(job))
            effects = tuple(delete(each.field) for each in (job, *scope.source.dependents(job)))
            yield one_of(Change(text, Risk.CAUSE, steps=(step,), effects=effects, deletes=(gang.name,)))


def _invalid_job(scope: Scope, gang: GangStatus) -> Object | None:
    name = gang.hold.details.get("invalid_job") if gang.hold else None
    return (
        scope.source.collection.index.find("ray.io", "RayJob", str(name), gang.definition.namespace) if name else None
    )


def leftovers(scope: Scope) -> Iterator[Setting]:
    """Yield the deletion of what a timeout or a clean-up should have removed long ago."""
    source = scope.source
    members = source.collection.members
    gang_of = {pod: name for name, pods in members.items() for pod in pods if pod.is_left_over}
    for leftover in source.collection.leftovers.found:
        pods = list(filter(None, (source.object_at(pod.source) for pod in leftover.pods)))
        objects = [leftover.owner] if leftover.owner else pods
        gone = {obj.number: obj for top in objects for obj in (top, *source.dependents(top))}
        gone |= {pod.number: pod for pod in pods}
        is_stuck = all(pod.is_terminating for pod in leftover.pods)
        flags = ("--force", "--grace-period=0") if is_stuck else ("--cascade=foreground",)
        steps = [kubectl(Phase.STOP, "delete", *target(obj), *flags) for obj in objects]
        gangs = {gang_of[pod] for pod in leftover.pods if pod in gang_of}
        emptied = (name for name in gangs if all(pod.number in gone for pod in members[name] if pod.is_active))
        change = Change(
            f"delete the leftover {leftover.title}",
            Risk.CAUSE,
            steps=tuple(steps),
            effects=tuple(delete(obj.field) for obj in gone.values()),
            deletes=tuple(sorted(emptied)),
            caution=_STUCK_POD if is_stuck else "",
        )
        yield one_of(change)


def fillers(scope: Scope, is_retried: bool) -> Iterator[Setting]:
    """Yield the deletion of other schedulers' pods that have a negative priority, and no controller to replace them.

    They count on preemption by kube-scheduler. A gang that is not retried when they leave is submitted again.
    """
    codes = (ReasonCode.NO_NODE_FITS, ReasonCode.NO_TOPOLOGY_DOMAIN)
    gangs = [gang for gang, _ in scope.with_cause(*codes) if not scope.work(gang.name).running]
    groups, top = [each for gang in gangs for each in gang.task_groups], max((g.priority for g in gangs), default=0)
    nodes = {node.name for node in scope.cluster.nodes if any(node.admits(each.constraints) for each in groups)}
    names = {pod.name for pod in scope.cluster.foreign if pod.node in nodes and pod.priority < min(top, 0)}
    pods = [each for each in scope.index.of(CORE, "Pod") if each.full_name in names and not any(each.owners())]
    again = () if is_retried else tuple(work for gang in gangs if (work := scope.work(gang.name)).is_live)

    def deletion(count: int) -> Change:
        own = pods[:count]
        text = f"delete {'Pods' if count > 1 else 'Pod'} {sample([each.full_name for each in own])}, which "
        text += f"{'have' if count > 1 else 'has'} a negative priority and another scheduler"
        return Change(
            text + "".join(f", and submit {work.title} again" for work in again),
            Risk.EVICTION,
            steps=tuple(kubectl(Phase.STOP, "delete", *target(each)) for each in own),
            effects=tuple(delete(each.field) for each in own),
            resubmits=again,
            deletes=tuple(each.full_name for each in own),
        )

    if pods:
        yield Setting(len(pods), deletion, len(pods))


def cleanups(scope: Scope) -> Iterator[Setting]:
    """Yield the setting that removes the pods of each job that would keep them. It can be changed in a live job."""
    keeping = {
        pod.workload.source.number: pod.workload.source
        for pods in scope.source.collection.members.values()
        for pod in pods[:1]
        if pod.workload and pod.workload.keeps_pods
    }
    for job in keeping.values():
        stated = job.spec.mapping()
        # With suspend, the setting would end a running RayJob at once.
        if job.kind == "RayJob" and not any(map(stated.get, ("deletionStrategy", "deletionPolicy", "suspend"))):
            what, edits = "shutdownAfterJobFinishes", [assign(job.spec, "shutdownAfterJobFinishes", True)]
        elif job.group == "kubeflow.org":
            what = "cleanPodPolicy"  # a v1 MPIJob may have it twice, and is invalid if the two differ
            places = [keys for keys in ((what,), ("runPolicy", what)) if text_at(job.spec, *keys)]
            edits = [assign(job.spec, keys, "Running") for keys in places or [("runPolicy", what)]]
        else:
            continue
        value = "true" if job.kind == "RayJob" else "Running"
        yield switch(f"set {what} of {job.kind} {job.full_name} to {value}", Risk.WORKLOAD, *edits)


def blockers(scope: Scope) -> Iterator[Setting]:
    """Yield the deletion of other gangs that hold resources and do not finish."""
    bound = scope.cluster.pods_by_gang()
    others = {each.name: each for each in scope.holders}
    others |= {name: each for name, each in scope.statuses.items() if each.lifetime in LASTING and name in bound}
    queues = {gang.queue for gang in scope.gangs}
    names = sorted(
        others.keys() - scope.causes.keys(), key=lambda name: (others[name].definition.queue not in queues, name)
    )
    for name in names[:_MAX_BLOCKERS]:
        if (work := scope.work(name)).owners:
            yield one_of(_deletion(work))


def postponement(work: Work) -> Change:
    """Return the change that takes a deadlocked workload away until the others have started."""
    later = "again once the other gangs have started"
    deletion = _deletion(work)
    save = Step(Phase.CREATE, by_hand=f"make sure that you have the manifests of {work.title}")
    submit = Step(Phase.START, by_hand=f"submit {work.title} {later}")
    return replace(
        deletion,
        text=f"{deletion.text}, and submit it {later}",
        risk=Risk.EVICTION,
        steps=(save, *deletion.steps, submit),
        price=f"{work.title} loses its place in the queue, and its later start is not verified",
    )


def _deletion(work: Work) -> Change:
    own = [*work.owners, *([work.group] if work.group and work.group not in work.dependents else [])]
    effects = (*work.deleted(), *(delete(obj.field) for obj in own))
    risk = Risk.EVICTION if work.running else Risk.WORKLOAD
    return Change(f"delete {work.title}", risk, steps=tuple(work.deletion(own)), effects=effects, deletes=(work.gang,))
