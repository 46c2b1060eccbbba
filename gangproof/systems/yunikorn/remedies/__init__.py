"""Remedies for YuniKorn. The loader applies the admission controller's rules to a changed queues.yaml."""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from functools import cached_property, partial
from typing import Final

from gangproof.analysis.editing.edits import assign
from gangproof.analysis.editing.source import Source
from gangproof.analysis.editing.steps import restart
from gangproof.analysis.verification.results import Question
from gangproof.systems.remedies.base import Remedies
from gangproof.systems.remedies.scope import is_small
from gangproof.systems.remedies.setting import Remedy, Risk, Setting, SettingChange, integer, number, one_of, switch
from gangproof.systems.yunikorn.remedies import side_effects
from gangproof.systems.yunikorn.remedies.gangs import corrected_task_groups, hard_styles, missing_task_groups
from gangproof.systems.yunikorn.remedies.namespaces import namespace_limits
from gangproof.systems.yunikorn.remedies.rejections import missing_queues, queue_refusals, requested_queues
from reference.cluster import Caveat, Cluster, Queue, ReasonCode
from reference.cluster.reasons import CaveatCode
from reference.manifests.core.lifetimes import LASTING
from reference.manifests.core.objects import is_stored
from reference.manifests.core.templates import section, text_at
from reference.manifests.quantity import is_gpu
from reference.parsing.document import Field

_CHECK_FOR_LEAKS: Final = (
    "YuniKorn can go on counting a gang that has ended, which would then use up the limit. If the REST API lists one "
    "in the queue's allocatingAcceptedApps, restart YuniKorn first."
)
_BEFORE_1_9: Final = tuple(f"1.{minor}." for minor in range(9))
_MAX_SERIALISED: Final = 12


class YuniKornRemedies(Remedies):
    """Changes of queues.yaml, of namespace annotations and of task groups."""

    seconds_to_forget = 35
    has_placeholders = True
    reserving = staticmethod(side_effects.reserving_gangs)
    side_effect = staticmethod(side_effects.side_effect)

    def own(self) -> Iterator[Remedy]:
        """Yield corrections first, then the settings that limit concurrency and preemption."""
        scope = self.scope
        if scope.question is Question.QUOTA:
            yield list(self._guarantees())
            return
        yield list(corrected_task_groups(scope))
        yield list(missing_task_groups(scope))
        if scope.is_about_starting:
            yield list(requested_queues(scope))
            yield list(missing_queues(scope))
            yield list(queue_refusals(scope))
            failed = scope.with_cause(ReasonCode.REJECTED, ReasonCode.PLACEHOLDER_TIMEOUT)
            works = (scope.work(gang.name) for gang, _ in failed)
            yield [one_of(scope.resubmit(each, "", Risk.CAUSE)) for each in works if each.is_live and each.owners]
        if len(scope.gangs) > 1 or scope.question is not Question.NEVER_STARTS:
            yield self.with_restarts(limits := list(self._application_limit(for_future_gangs=False)))
            if (top := self._shared_queue) and top.children and "." in top.name and self.restarts:
                yield self.with_restarts([replace(each, at=partial(self._restarted, each)) for each in limits])
        if scope.question is Question.BELOW_MINIMUM:
            preemption, styles = list(self._no_preemption()), list(hard_styles(scope))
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

    @staticmethod
    def workaround(question: Question | None) -> str:
        """Any two gangs can each reserve a part, so YuniKorn's own answer to a deadlock is its timeout."""
        if question not in (Question.DEADLOCK, Question.NEVER_STARTS):
            return Remedies.workaround(question)
        return (
            "Give each gang a shorter timeout, as with placeholderTimeoutInSeconds=60 gangSchedulingStyle=Hard in its "
            "annotation yunikorn.apache.org/schedulingPolicyParameters, and submit a gang again if it fails. "
            "A deadlock then lasts only a minute. However, any gang that has some of its pods and waits over a minute "
            "for the rest fails too."
        )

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

    def _fewer_applications(self, top: Queue, most: int, step: int) -> SettingChange:
        """YuniKorn requires a limit on every queue below one that has it."""
        limit = most - step
        fields = [self.scope.field(each) for each in top.walk() if (each.max_applications or most) > limit]
        edits = (assign(field, _count_key(field), limit) for field in fields if field is not None)
        below = " and of the queues below it" if top.children else ""
        count = "one application" if limit == 1 else f"at most {limit} applications"
        price = f"queue {top.name} runs {count} at a time"
        if services := self._running_in(top)[1]:
            price += f", and {services} of those may never end"
        if limit == services + 1:
            price += ", so a service there blocks all gangs"
        change = SettingChange(
            f"set maxapplications of queue {top.name}{below} to {limit}", Risk.SCHEDULER, tuple(edits), price=price
        )
        if "." not in top.name:
            return self._with_restart(change)
        holder = self.scope.source.object_of(change.edits[0]) if change.edits else None
        if top.children and holder and is_stored(holder.field):  # see side_effects.py
            return replace(change, caution=_CHECK_FOR_LEAKS)
        return change

    def _for_dynamic_leaves(self, parent: Queue, setting: Setting) -> Setting:
        """A reload visits only the configured queues. One that a placement rule has created keeps its settings."""
        scope = self.scope
        dynamic = {each.name for each in parent.walk() if each.is_leaf and scope.field(each) is None}
        in_use = {pod.queue for pod in scope.cluster.running}
        in_use.update(app.queue for app in scope.cluster.applications if scope.work(app.name).is_live)
        return replace(setting, at=partial(self._restarted, setting)) if dynamic & in_use else setting

    def _restarted(self, setting: Setting, step: int) -> SettingChange:
        return self._with_restart(setting.at(step))

    def _with_restart(self, change: SettingChange) -> SettingChange:
        """Only a restart reloads maxapplications of the root queue, and resets what a parent queue has counted."""
        holder = self.scope.source.object_of(change.edits[0]) if change.edits else None
        steps = restart("yunikorn-scheduler", holder.namespace) if holder else ()
        return replace(change, text=f"{change.text}, and restart the scheduler", steps=steps, caution="")

    def with_restarts(self, settings: Sequence[Setting]) -> Remedy:
        """A gang with a reserved node is admitted too."""
        names = sorted(self.reserving(self.scope.cluster) - self.restarts.keys()) if settings else ()
        more = (self.restart(name) for name in names if self.scope.work(name).is_live and is_small(self.scope.cluster))
        return [*super().with_restarts(settings), *map(one_of, filter(None, more))]

    def limits(self) -> Iterator[Setting]:
        """Yield the limits of users, groups, queues and namespaces."""
        scope = self.scope
        yield from namespace_limits(scope)
        for queue in scope.queues:
            if (field := scope.field(queue)) is None:
                continue
            of = f"of queue {queue.name}"
            for limit in field.list_of("limits"):
                owners = ((kind, each.string()) for kind in ("user", "group") for each in limit.list_of(f"{kind}s"))
                who = ", ".join(f"any {kind} (*)" if name == "*" else name for kind, name in owners)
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
            return caveat.code is CaveatCode.DELETED_PLACEHOLDERS and caveat.gang in kept

        caveats = (*(each for each in after.caveats if not is_past(each)), *filter(is_past, source.cluster.caveats))
        return replace(after, settings=replace(after.settings, yunikorn=own), caveats=caveats)

    def _more_applications(self, of: str, field: Field) -> Iterator[Setting]:
        gangs = len(self.scope.statuses)
        if isinstance(old := field.mapping().get(key := _count_key(field)), int) and 0 < old < gangs:
            yield from number(f"maxapplications {of}", old, gangs, gangs, integer(field, key))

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
                price = f"no queue can take its guarantee back from the pods in queue {queue.name}"
                yield self._for_dynamic_leaves(queue, switch(text, Risk.SCHEDULER, *edits, price=price))

    def _guarantees(self) -> Iterator[Setting]:
        """Parents come first, so that the search takes them back first and their children may follow."""
        for queue in reversed(self.scope.queues):
            if queue.guaranteed and (field := self.scope.field(queue)) is not None:
                stated = section(field, "resources", "guaranteed")
                yield from self.scope.all_lowered(f"the guarantee of queue {queue.name}", stated)


def _without_placeholders(source: Source) -> list[str]:
    """Return the gangs whose pods exist, and whose placeholders a ResourceQuota has refused."""
    settings, members = source.cluster.settings.yunikorn, source.collection.derived.members
    names = settings.without_placeholders if settings else ()
    return [name for name in names if any(not pod.is_template for pod in members.get(name, ()))]


def _count_key(queue: Field) -> str:
    return "maxRunningApps" if "queuename" in queue.mapping() else "maxapplications"


def _dumped_amount(mapping: Field, name: str, text: str, amount: int) -> SettingChange:
    return SettingChange(text, Risk.LIMIT, (assign(mapping, name, amount // 1000 if is_gpu(name) else amount),))
