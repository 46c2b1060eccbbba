"""Remedies for YuniKorn. The loader applies the admission controller's rules to a changed queues.yaml."""

from __future__ import annotations

import contextlib
import hashlib
import re
from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from functools import cache, cached_property, partial
from typing import Final

from gangproof.analysis.verification.results import Question
from gangproof.editing.edits import END, Edit, assign, remove
from gangproof.editing.source import Source
from gangproof.editing.steps import Phase, Step, create, kubectl, restart
from gangproof.editing.text import as_json
from gangproof.editing.work import Work
from gangproof.remedies.base import Remedies
from gangproof.remedies.pods import intended, task_groups
from gangproof.remedies.scope import is_small
from gangproof.remedies.setting import Change, Remedy, Risk, Setting, integer, number, one_of, switch
from gangproof.remedies.workloads import SPARK_FLAG, renamed
from reference.cluster import (
    NOBODY,
    Application,
    Caveat,
    Cluster,
    Constraints,
    GangStyle,
    Queue,
    ReasonCode,
    Resources,
    total,
)
from reference.cluster.amounts import exact, resource_name
from reference.cluster.progress import partly_placed
from reference.errors import sample
from reference.manifests.core.amounts import kubernetes_resources, largest
from reference.manifests.core.objects import CORE, is_stored
from reference.manifests.core.pods import LASTING, Pod
from reference.manifests.core.requests import effective_request
from reference.manifests.core.templates import at, section, text_at
from reference.manifests.kubernetes.resource_quotas import DELETED_PLACEHOLDERS
from reference.manifests.quantity import is_gpu
from reference.manifests.yunikorn.labels import (
    DOMAIN,
    POLICY,
    TASK_GROUPS,
    is_placeholder,
    queue_label,
    task_group_name,
)
from reference.parsing.document import Field, ManifestError, embedded_yaml

_NAMESPACE_QUOTA: Final = DOMAIN + "namespace.quota"
_NAMESPACE_APPLICATIONS: Final = DOMAIN + "namespace.maxApps"
_GROUP_NAME: Final = DOMAIN + "task-group-name"
_CHECK_FOR_LEAKS: Final = (
    "First check that the queue counts no deleted application (allocatingAcceptedApps in the REST API)."
)
_BEFORE_1_9: Final = tuple(f"1.{minor}." for minor in range(9))
_MAX_SERIALISED: Final = 12
_PAUSE_IMAGE: Final = "registry.k8s.io/pause:3.7"
"""The image of YuniKorn's own placeholders."""


class YuniKornRemedies(Remedies):
    """Changes of queues.yaml, of namespace annotations and of task groups."""

    seconds_to_forget = 35
    has_placeholders = True

    def own(self) -> Iterator[Remedy]:
        """Yield corrections first, then the settings that limit concurrency and preemption."""
        scope = self.scope
        if scope.question is Question.QUOTA:
            yield list(self._guarantees())
            return
        yield list(self._task_groups())
        yield list(self._missing_task_groups())
        if scope.is_about_starting:
            yield list(self._requested_queues())
            yield list(self._missing_queues())
            yield list(self._refusals())
            failed = scope.with_cause(ReasonCode.REJECTED, ReasonCode.PLACEHOLDER_TIMEOUT)
            works = (scope.work(gang.name) for gang, _ in failed)
            yield [one_of(scope.resubmit(each, "", Risk.CAUSE)) for each in works if each.is_live and each.owners]
        if len(scope.gangs) > 1 or scope.question is not Question.NEVER_STARTS:
            yield self.with_restarts(limits := list(self._application_limit(for_future_gangs=False)))
            if (top := self._shared_queue) and top.children and "." in top.name and self.restarts:
                yield self.with_restarts([replace(each, at=partial(self._restarted, each)) for each in limits])
        if scope.question is Question.BELOW_MINIMUM:
            preemption, styles = list(self._no_preemption()), list(self._hard_styles())
            if is_small(scope.cluster):
                yield from (preemption, styles)
            yield [*preemption, *styles]
            if guards := self.with_restarts(list(self.safeguards())):
                yield [*preemption, *guards]

    @cached_property
    def _shared_queue(self) -> Queue | None:
        """The lowest configured queue that has all the gangs."""
        scope = self.scope
        gangs = [each for each in (*scope.gangs, *(g.definition for g in scope.holders)) if each.queue]
        shared = [q for q in scope.queues if all(f"{gang.queue}.".startswith(f"{q.name}.") for gang in gangs)]
        return next((each for each in shared if gangs and scope.field(each) is not None), None)

    def _running_in(self, queue: Queue) -> tuple[int, int]:
        """Return the numbers of applications that finish, and of those that may not."""
        inside = [pod for pod in self.scope.cluster.running if f"{pod.queue}.".startswith(f"{queue.name}.")]
        staying = {pod.application for pod in inside if pod.lifetime in LASTING}
        return len({pod.application for pod in inside} - staying), len(staying)

    def safeguards(self) -> Iterator[Setting]:
        """Yield a limit on concurrent applications."""
        return self._application_limit(for_future_gangs=True)

    def _application_limit(self, *, for_future_gangs: bool) -> Iterator[Setting]:
        """Services count too. A limit that admits all present applications can only affect future ones."""
        if (top := self._shared_queue) is not None:
            cluster, (batch, staying) = self.scope.cluster, self._running_in(top)
            names = cluster.running_applications(top.name) | {app.counts_as for app in cluster.applications}
            most = len(names) + (for_future_gangs or len(names) <= staying + 1)
            most = min(most, top.max_applications or most)
            if most > staying + 1 and batch <= _MAX_SERIALISED:
                yield Setting(most - staying - 1, partial(self._fewer_applications, top, most), most - staying - 1)

    def ruled_out(self) -> Iterator[tuple[str, str]]:
        """A limit that stops much of what runs at once today is no fix."""
        top = self._shared_queue
        if top and self.scope.question is Question.DEADLOCK and (batch := self._running_in(top)[0]) > _MAX_SERIALISED:
            yield (
                f"admit one gang at a time with maxapplications of queue {top.name}",
                f"the {batch} batch applications that run together today would run in turn",
            )

    def _fewer_applications(self, top: Queue, most: int, step: int) -> Change:
        """YuniKorn requires a limit on every queue below one that has it."""
        limit = most - step
        fields = [self.scope.field(each) for each in top.walk() if (each.max_applications or most) > limit]
        edits = (assign(field, _count_key(field), limit) for field in fields if field is not None)
        below = " and of the queues below it" if top.children else ""
        change = Change(f"set maxapplications of queue {top.name}{below} to {limit}", Risk.SCHEDULER, tuple(edits))
        if "." not in top.name:
            return self._with_restart(change)
        holder = self.scope.source.object_of(change.edits[0]) if change.edits else None
        if top.children and holder and is_stored(holder.field):  # see side_effect
            return replace(change, caution=_CHECK_FOR_LEAKS)
        return change

    def _for_dynamic_leaves(self, parent: Queue, setting: Setting) -> Setting:
        """A reload visits only the configured queues. One that a placement rule has created keeps its settings."""
        scope = self.scope
        dynamic = {each.name for each in parent.walk() if each.is_leaf and scope.field(each) is None}
        in_use = {pod.queue for pod in scope.cluster.running}
        in_use.update(app.queue for app in scope.cluster.applications if scope.work(app.name).is_live)
        return replace(setting, at=partial(self._restarted, setting)) if dynamic & in_use else setting

    def _restarted(self, setting: Setting, step: int) -> Change:
        return self._with_restart(setting.at(step))

    def _with_restart(self, change: Change) -> Change:
        """Only a restart reloads maxapplications of the root queue, and resets what a parent queue has counted."""
        holder = self.scope.source.object_of(change.edits[0]) if change.edits else None
        steps = restart("yunikorn-scheduler", holder.namespace) if holder else ()
        return replace(change, text=f"{change.text}, and restart the scheduler", steps=steps, caution="")

    @staticmethod
    def reserving(cluster: Cluster) -> set[str]:
        """The core reserves a node for a pod that fits the cluster's free total and its queues, but no node."""
        free, usage = cluster.free_by_node(), cache(cluster.queue_usage)
        spare = total(free.values())

        @cache
        def reserves(queue: str, pod: Resources, rules: Constraints) -> bool:
            limits = ((q.maximum, usage(q.name) + pod) for q in cluster.queues.path(queue))
            if not pod.fits_in(spare) or any(used.amount(name) > most[name] for most, used in limits for name in most):
                return False
            usable = [node for node in cluster.nodes if pod.fits_in(node.capacity) and node.admits(rules)]
            return bool(usable) and not any(pod.fits_in(free[node.name]) for node in usable)

        apps = cluster.applications
        return {a.name for a in apps if any(reserves(a.queue, g.pod_resource, g.constraints) for g in a.task_groups)}

    def with_restarts(self, settings: Sequence[Setting]) -> Remedy:
        """A gang with a reserved node is admitted too."""
        names = sorted(self.reserving(self.scope.cluster) - self.restarts.keys()) if settings else ()
        more = (self.restart(name) for name in names if self.scope.work(name).is_live and is_small(self.scope.cluster))
        return [*super().with_restarts(settings), *map(one_of, filter(None, more))]

    @staticmethod
    def side_effect(before: Cluster, after: Cluster, changes: Sequence[Change]) -> str:
        """A gang counts against maxapplications from its first placeholder or reserved node, but only in memory."""
        stopped = {name for each in changes for name in (*each.deletes, *(work.gang for work in each.resubmits))}
        restarts = any(step.phase is Phase.RESTART for each in changes for step in each.steps)
        if restarts and (running := _running_gangs(after)):
            return f"the restarted scheduler would create placeholders again for {sample(running)}"
        if restarts and (overdue := sorted(_older_than_timeout(before) - stopped)):
            return f"after the restart, {sample(overdue)} would time out with the first placeholder"
        gangs, holding = before.gangs(), {each.status.name for each in partly_placed(before) if each.placeholders}
        unseen = {name for name in YuniKornRemedies.reserving(before) - holding if gangs[name].definition.created}
        for name in sorted(holding | (set() if restarts else unseen - {pod.application for pod in before.running})):
            limited = [each for each in after.queues.path(gangs[name].definition.queue) if each.max_applications]
            old = {each.name: each.max_applications for each in before.queues.path(gangs[name].definition.queue)}
            if name in stopped:
                if not restarts and (parents := [each.name for each in limited if each.children]):
                    return f"queue {parents[0]} would count {name} against maxapplications after its deletion"
            elif restarts and limited:
                return f"{name} would keep its placeholders after the restart, but lose its place in its queue"
            elif name in unseen and any(not 0 < (old.get(q.name) or 0) <= (q.max_applications or 0) for q in limited):
                return f"{name} may have reserved a node, so that the new limit does not hold it back"
        return ""

    def limits(self) -> Iterator[Setting]:
        """Yield the limits of users, groups, queues and namespaces."""
        scope = self.scope
        yield from self._namespace_limits()
        for queue in scope.queues:
            if (field := scope.field(queue)) is None:
                continue
            of = f"of queue {queue.name}"
            for limit in field.list_of("limits"):
                who = ", ".join(each.string() for key in ("users", "groups") for each in limit.list_of(key))
                yield from scope.all_raised(f"the limit for {who} {of}", section(limit, "maxresources"))
                yield from self._more_applications(f"for {who} {of}", limit)
            for each in self._more_applications(of, field):
                yield each if "." in queue.name else replace(each, at=partial(self._restarted, each))
            yield from scope.all_raised(f"resources.max {of}", section(field, "resources", "max"))
            for each in scope.all_raised(
                f"the childtemplate {of}", section(field, "childtemplate", "resources", "max")
            ):
                yield self._for_dynamic_leaves(queue, each)
            if (dumped := field.get("maxResource")) is not None and "." in queue.name:
                for name, old in queue.maximum.items():
                    most, write = max(scope.demand.amount(name), old), partial(_dumped_amount, dumped, name)
                    yield from number(f"{name} in resources.max {of}", old, most, most, write, name)
        for name in _without_placeholders(scope.source):
            yield one_of(scope.resubmit(scope.work(name), "", Risk.LIMIT))
        if scope.is_about_starting:  # a rejected application has failed, whatever the limit is afterwards
            for gang, _ in scope.with_cause(ReasonCode.REJECTED):
                if (work := scope.work(gang.name)).is_live and work.owners:
                    yield one_of(scope.resubmit(work, "", Risk.LIMIT))

    @staticmethod
    def remembering(source: Source, after: Cluster, restarted: Collection[str]) -> Cluster:
        """The shim creates placeholders only once, so a higher ResourceQuota does not bring back refused ones."""
        kept = [name for name in _without_placeholders(source) if name not in restarted and name in after.gangs()]
        if (own := after.settings.yunikorn) is None:
            return after
        own = replace(own, without_placeholders=tuple(dict.fromkeys((*own.without_placeholders, *kept))))

        def is_past(caveat: Caveat) -> bool:
            return caveat.subject == DELETED_PLACEHOLDERS and caveat.gang in kept

        caveats = (*(each for each in after.caveats if not is_past(each)), *filter(is_past, source.cluster.caveats))
        return replace(after, settings=replace(after.settings, yunikorn=own), caveats=caveats)

    def _more_applications(self, of: str, field: Field) -> Iterator[Setting]:
        gangs = len(self.scope.statuses)
        if isinstance(old := field.mapping().get(key := _count_key(field)), int) and 0 < old < gangs:
            yield from number(f"maxapplications {of}", old, gangs, gangs, integer(field, key))

    def _namespace_limits(self) -> Iterator[Setting]:
        scope = self.scope
        for name, gang in {gang.namespace: gang for gang in scope.gangs}.items():
            if (space := scope.index.find(CORE, "Namespace", name)) is None:
                continue
            settings: list[Setting] = []
            if (annotation := space.annotations().first(_NAMESPACE_QUOTA)) is not None:
                with contextlib.suppress(ManifestError):  # YuniKorn ignores a quota that it cannot read
                    for stated in embedded_yaml(annotation):
                        settings += scope.all_raised(f"the annotation {_NAMESPACE_QUOTA} of namespace {name}", stated)
            if (count := space.annotations().raw.get(_NAMESPACE_APPLICATIONS, "")).isdecimal():
                what, most = f"the annotation {_NAMESPACE_APPLICATIONS} of namespace {name}", len(scope.statuses)
                write = partial(_annotation, space.metadata, _NAMESPACE_APPLICATIONS)
                settings += number(what, int(count), most, most, write) if most > int(count) else ()
            yield from (replace(each, at=partial(self._with_reload, gang, each)) for each in settings)

    def _with_reload(self, gang: Application, setting: Setting, step: int) -> Change:
        """The annotations of a namespace reach its queue only with the next new application."""
        change, work = setting.at(step), self.scope.work(gang.name)
        if not work.is_live:
            return change
        name = f"gangproof-reload-{hashlib.sha256(change.text.encode()).hexdigest()[:8]}"
        asked = next(filter(None, map(queue_label, work.pods)), None)
        tiny = {"cpu": "1m", "memory": "8Mi"}
        container = {"name": "pause", "image": _PAUSE_IMAGE, "resources": {"requests": tiny, "limits": tiny}}
        labels = {"applicationId": name, **({"queue": asked.string()} if asked else {})}
        pod = {
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {"name": name, "namespace": gang.namespace, "labels": labels},
            "spec": {"schedulerName": "yunikorn", "restartPolicy": "Never", "containers": [container]},
        }
        steps = (
            create(Phase.RELOAD, pod),
            Step(Phase.RELOAD, ("sleep", "5")),
            kubectl(Phase.RELOAD, "delete", f"pod/{name}", f"--namespace={gang.namespace}"),
        )
        return replace(change, text=f"{change.text}, and start any new application there to apply it", steps=steps)

    def _task_groups(self) -> Iterator[Setting]:
        """Make each task group describe its pods: their number, their requests and their nodes."""
        for gang in self.scope.with_rivals:
            work = self.scope.work(gang.name)
            real = [pod for pod in work.pods if not is_placeholder(pod)]
            if not any(pod.is_waiting for pod in real):
                continue
            stated = task_groups(work)
            names = list(dict.fromkeys(text_at(each, "name") for each in stated))
            unnamed = [pod for pod in real if task_group_name(pod) not in names]
            if len(names) == 1 and len(unnamed) == len(real):
                edits = [assign(each.metadata, ("annotations", _GROUP_NAME), names[0]) for each in work.templates()]
                text = f"set the annotation {_GROUP_NAME} of the pods of {work.title} to {names[0]}"
                yield one_of(self.scope.resubmit(work, text, Risk.CAUSE, edits))
                continue
            for name in names:
                own = [pod for pod in real if task_group_name(pod) == name]
                entries = [each for each in stated if text_at(each, "name") == name]
                for key, value, shown in _corrections(entries[0], own) if own else ():
                    edits = [assign(each, key, value) if value else remove(each, key) for each in entries]
                    text = f"set {key} of task group {name} of {work.title} to {shown}"
                    yield one_of(self.scope.resubmit(work, text, Risk.CAUSE, edits))

    def _missing_task_groups(self) -> Iterator[Setting]:
        """Turn on gang scheduling for the workloads that run pod by pod."""
        for each in self.scope.index.of(CORE, "ConfigMap"):
            if text_at(each.field, "data", key := "service.disableGangScheduling").lower() == "true":
                text = f"remove {key} from ConfigMap {each.full_name}, and restart the scheduler"
                steps = restart("yunikorn-scheduler", each.namespace)
                yield one_of(Change(text, Risk.CAUSE, (remove(each.field, "data", key),), steps=steps))
        if self.scope.question is Question.NEVER_STARTS:
            return
        works = {work.title: work for work in (self.scope.work(gang.name) for gang in self.scope.gangs)}
        for work in works.values():
            if not any(TASK_GROUPS in pod.annotations for pod in work.pods) and (edits := list(_as_gang(work))):
                text = f"turn on gang scheduling for {work.title}{SPARK_FLAG * (edits[0].keys == ('batchScheduler',))}"
                yield one_of(self.scope.resubmit(work, text, Risk.CAUSE, edits))

    def _asked(self, gang: Application) -> str:
        label = next(filter(None, map(queue_label, self.scope.work(gang.name).pods)), None)
        return label.string() if label else ""

    def _requested_queues(self) -> Iterator[Setting]:
        """Yield the leaf that a gang probably means, if it names a parent or makes a slip."""
        leaves = [each.name for each in self.scope.cluster.queues.leaves() if self.scope.field(each) is not None]
        for gang, _ in self.scope.with_cause(ReasonCode.MISSING_QUEUE) if leaves else ():
            work, old = self.scope.work(gang.name), self._asked(gang)
            by_name = {each.rpartition(".")[2]: each for each in leaves}
            alike = by_name.get(intended(old.rpartition(".")[2], list(by_name)))
            new = next((each for each in leaves if each.startswith(f"{old}.")), alike)
            if new and new != old and (edits := renamed(work, ("queue", DOMAIN + "queue"), old, new)):
                yield one_of(self.scope.resubmit(work, f"move {work.title} to queue {new}", Risk.CAUSE, edits))

    def _missing_queues(self) -> Iterator[Setting]:
        tree = self.scope.cluster.queues
        for gang, why in self.scope.with_cause(ReasonCode.MISSING_QUEUE):
            placed = str(why.details.get("queue", ""))  # a placement rule may ignore the queue that it asks for
            name = self._asked(gang).lower() or placed if "default" in why.details else placed
            above, _, last = (name if name.startswith("root.") else f"root.{name}").rpartition(".")
            parent = tree.find(above)
            if (
                parent
                and not parent.is_leaf
                and not tree.find(f"{above}.{last}")
                and (field := self.scope.field(parent))
            ):
                leaf = {
                    "name": last,
                    **({"maxapplications": parent.max_applications} if parent.max_applications else {}),
                }
                edit = assign(field, ("queues", END), leaf)
                yield one_of(self._for_rejected(gang, Change(f"create queue {above}.{last}", Risk.CAUSE, (edit,))))

    def _refusals(self) -> Iterator[Setting]:
        """Yield the access and the sort policy for which a queue rejects a gang."""
        for gang, why in self.scope.with_cause(ReasonCode.REJECTED):
            queue = self.scope.cluster.queues.find(str(why.details.get("queue", gang.queue)))
            if queue is None or (field := self.scope.field(queue)) is None:
                continue
            if user := why.details.get("user"):
                users, space, groups = text_at(field, "submitacl").partition(" ")
                acl = "*" if user == NOBODY.name else f"{users}{',' * bool(users)}{user}{space}{groups}"
                text, edit = f"set submitacl of queue {queue.name} to '{acl}'", assign(field, "submitacl", acl)
            elif queue.sort_policy.value == "fair":
                text = f"set application.sort.policy of queue {queue.name} to fifo"
                edit = assign(field, ("properties", "application.sort.policy"), "fifo")
            else:
                continue
            yield one_of(self._for_rejected(gang, Change(text, Risk.CAUSE, (edit,))))

    def _for_rejected(self, gang: Application, change: Change) -> Change:
        """A rejected application has failed, and YuniKorn does not look at its pods again."""
        if not (work := self.scope.work(gang.name)).is_live or not work.owners:
            return change
        return replace(change, text=f"{change.text}, and submit {work.title} again", resubmits=(work,))

    def _hard_styles(self) -> Iterator[Setting]:
        waiting = {gang.name: gang for gang in (*self.scope.with_rivals, *self.scope.cluster.applications)}
        for gang in (each for each in waiting.values() if each.style is GangStyle.SOFT):
            work, edits = self.scope.work(gang.name), []
            for each in work.templates() if not work.running else ():
                if at(each.metadata, "annotations", TASK_GROUPS):
                    others = re.sub(
                        r"gangSchedulingStyle=\S*", "", text_at(each.metadata, "annotations", POLICY)
                    ).split()
                    edits.append(
                        assign(each.metadata, ("annotations", POLICY), " ".join([*others, "gangSchedulingStyle=Hard"]))
                    )
            if edits:
                yield one_of(
                    self.scope.resubmit(work, f"set gangSchedulingStyle=Hard in {work.title}", Risk.WORKLOAD, edits)
                )

    def _no_preemption(self) -> Iterator[Setting]:
        """Protect the victims' queues, or else all queues."""
        scope, keys = self.scope, ("properties", "preemption.policy")
        if not any(queue.guaranteed for queue in scope.cluster.queues):
            return
        victims = {gang.queue for gang in scope.with_rivals if is_small(scope.cluster)}
        for queue in (
            scope.cluster.queues.root,
            *(each for each in scope.cluster.queues.leaves() if each.name in victims),
        ):
            if (field := scope.field(queue)) is not None and text_at(field, *keys) != "disabled":
                text, below = f"set {keys[1]} of queue {queue.name} to disabled", [field]
                if queue.children and scope.cluster.release.lstrip("v").startswith(_BEFORE_1_9):
                    text = f"set {keys[1]} of all queues to disabled"  # a reload does not pass properties down
                    below = list(filter(None, map(scope.field, queue.walk())))
                edits = (assign(each, keys, "disabled") for each in below)
                yield self._for_dynamic_leaves(queue, switch(text, Risk.SCHEDULER, *edits))

    def _guarantees(self) -> Iterator[Setting]:
        """Parents come first, so that the search takes them back first and their children may follow."""
        for queue in reversed(self.scope.queues):
            if queue.guaranteed and (field := self.scope.field(queue)) is not None:
                stated = section(field, "resources", "guaranteed")
                yield from self.scope.all_lowered(f"the guarantee of queue {queue.name}", stated)


def _running_gangs(cluster: Cluster) -> list[str]:
    gangs, names = cluster.gangs(), {pod.application for pod in cluster.running if not pod.is_placeholder}
    return sorted(name for name in names if name in gangs and gangs[name].definition.is_gang)


def _older_than_timeout(cluster: Cluster) -> set[str]:
    """Return the waiting gangs that a new core would leave no time, because it takes their age off the timeout."""
    settings = cluster.settings.yunikorn
    now = max(cluster.taken_at or 0, settings.snapshot_time if settings else 0)
    timed = (app for app in cluster.applications if app.is_gang and app.created)
    return {app.name for app in timed if now - app.created >= app.placeholder_timeout_seconds * 1_000_000}


def _without_placeholders(source: Source) -> list[str]:
    """Return the gangs whose pods exist, and whose placeholders a ResourceQuota has refused."""
    settings, members = source.cluster.settings.yunikorn, source.collection.members
    names = settings.without_placeholders if settings else ()
    return [name for name in names if any(not pod.is_template for pod in members.get(name, ()))]


def _count_key(queue: Field) -> str:
    return "maxRunningApps" if "queuename" in queue.mapping() else "maxapplications"


def _dumped_amount(mapping: Field, name: str, text: str, amount: int) -> Change:
    return Change(text, Risk.LIMIT, (assign(mapping, name, amount // 1000 if is_gpu(name) else amount),))


def _annotation(metadata: Field, key: str, text: str, value: int) -> Change:
    return Change(text, Risk.LIMIT, (assign(metadata, ("annotations", key), str(value)),))


def _quantities(request: Resources) -> dict[str, str]:
    return {resource_name(name): exact(name, amount) for name, amount in request.items() if amount}


def _own_tolerations(pod: Pod) -> list[object]:
    """The API server adds the tolerations of node states to placeholders too."""
    stated = pod.spec.list_of("tolerations")
    return [each.value for each in stated if not text_at(each, "key").startswith("node.kubernetes.io/")]


def _corrections(group: Field, pods: list[Pod]) -> Iterator[tuple[str, object, str]]:
    """Yield each field in which a task group differs from its pods, with the right value and its description."""
    first = pods[0]
    sets = [each for each in first.workload.pod_sets if each.name in {p.role for p in pods}] if first.workload else []
    count = max(sum(pod.count for pod in pods), sum(each.count for each in sets))
    stated = int(str(group.mapping().get("minMember", 0)))
    # More pods may follow those of an unknown controller, and a Spark driver adds its own.
    is_final = bool(sets) and first.workload is not None and first.workload.source.group != "sparkoperator.k8s.io"
    if stated < count or (stated > count and is_final):
        yield "minMember", count, f"{count}, the number of its pods"
    request = effective_request(first.spec)
    for pod in pods[1:]:
        request = largest(request, effective_request(pod.spec))
    if _quantities(request) != _quantities(kubernetes_resources(group.get("minResource"))) and not request.is_zero():
        shown = ", ".join(f"{key} {value}" for key, value in _quantities(request).items())
        yield "minResource", _quantities(request), f"the request of its pods ({shown})"
    wanted = {key: first.spec.mapping().get(key) for key in ("nodeSelector", "affinity")}
    for key, value in {**wanted, "tolerations": _own_tolerations(first)}.items():
        if (value or None) != (group.mapping().get(key) or None):
            yield key, value, "that of its pods"


def _as_gang(work: Work) -> Iterator[Edit]:
    """Yield the edits that give a workload a task group for each of its pod sets."""
    workload = work.pods[0].workload if work.pods else None
    if workload is None or len(work.owners) != 1:
        return
    if (owner := work.owners[0]).group == "sparkoperator.k8s.io":
        yield assign(owner.spec, "batchScheduler", "yunikorn")
        return
    sets = {each.template.path: each for each in workload.pod_sets if each.count}
    templates = [each for each in work.templates() if each.spec.path[:-1] in sets]
    if len(templates) != len(sets):
        return
    groups = [
        {
            "name": (own := sets[each.spec.path[:-1]]).name,
            "minMember": own.count,
            "minResource": _quantities(effective_request(section(own.template, "spec"))),
            **{
                key: each.spec.mapping()[key]
                for key in ("nodeSelector", "tolerations", "affinity")
                if each.spec.get(key)
            },
        }
        for each in templates
    ]
    for each, group in zip(templates, groups, strict=True):
        yield assign(each.metadata, ("annotations", TASK_GROUPS), as_json(groups))
        yield assign(each.metadata, ("annotations", _GROUP_NAME), group["name"])
        if not at(each.metadata, "labels", "applicationId"):
            yield assign(each.metadata, ("labels", "applicationId"), owner.name)
