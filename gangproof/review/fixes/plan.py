"""Turns changes into the edits that the cluster undergoes and the commands that an operator runs."""

import itertools
from collections.abc import Iterator, Mapping, Sequence
from functools import cached_property
from typing import Any, Final, NamedTuple

from gangproof.analysis.editing.edits import Addition, Edit, edited, value_at
from gangproof.analysis.editing.source import Source
from gangproof.analysis.editing.steps import (
    FILE,
    INTO,
    ApplyPhase,
    ApplyStep,
    Attachment,
    kubectl,
    operations,
    retries,
    target,
)
from gangproof.analysis.editing.text import as_json
from gangproof.analysis.editing.work import Work, submitter, work_of
from gangproof.review.fixes.patches import ObjectPatch
from gangproof.systems.remedies.base import Remedies
from gangproof.systems.remedies.setting import SettingChange
from reference.manifests.core.objects import Object, is_stored
from reference.parsing.pruning import REMOVED

_Moment = tuple[ApplyPhase, int]
_DELAYS: Final = (ApplyPhase.RESTART, ApplyPhase.WAIT)


class Refused(Exception):
    """The system's webhook accepts the patches in no order."""


class Stage(NamedTuple):
    """The changes after some of the steps. Later steps take away what the gangs ``to_stop`` get."""

    edits: list[Edit]
    additions: list[Addition]
    to_stop: set[str]
    waits: bool = False
    """Whether the operator then gives the scheduler time."""
    is_looser: bool = False
    """Whether a later step may tighten a rule."""


class _Timeline:
    """When each edit and new object takes effect. The ``paused`` workloads are stopped and later started again."""

    def __init__(self, paused: Sequence[Work]) -> None:
        self._paused = paused
        self.starts: dict[str, _Moment] = {work.title: (ApplyPhase.START, i) for i, work in enumerate(paused)}
        self._stops: dict[str, _Moment] = {title: (ApplyPhase.STOP, i) for title, (_, i) in self.starts.items()}
        self.edits: list[tuple[_Moment, Edit]] = []
        self._additions: list[tuple[_Moment, Addition]] = []
        self.tightening: list[_Moment] = []
        """The moments at which a rule may become stricter."""

    def add_results(self, change: SettingChange, last: _Moment) -> None:
        """Add what follows from the ``last`` step of a change. New nodes come one at a time."""
        self.edits += [(last, each) for each in change.effects]
        for each in change.additions:
            is_node = each.value.get("kind") == "Node"
            self._additions.append(((ApplyPhase.GROW, len(self._additions)) if is_node else last, each))

    def stages(self, *, has_wait: bool) -> Iterator[Stage]:
        """Yield the stage at each moment but the last."""
        changes = (at for at, _ in (*self.edits, *self._additions))
        for now, following in itertools.pairwise(sorted({*changes, *self._stops.values(), *self.starts.values()})):
            yield self._stage(now, waits=has_wait and now[0] < ApplyPhase.WAIT < following[0])

    def _stage(self, now: _Moment, *, waits: bool) -> Stage:
        stopped = [work for work in self._paused if self._stops[work.title] <= now or not work.is_live]
        deletions = [edit for work in stopped if now < self.starts[work.title] for edit in work.deleted()]
        return Stage(
            [*(edit for at, edit in self.edits if at <= now), *deletions],
            [each for at, each in self._additions if at <= now],
            {work.gang for work in self._paused} - {work.gang for work in stopped},
            waits,
            any(at > now for at in self.tightening),
        )


class Plan:
    """Changes of ``source``, under the rules of its system."""

    def __init__(self, source: Source, changes: Sequence[SettingChange], rules: type[Remedies]) -> None:
        changes = rules.completed(source, changes)
        self.changes, self._source, self._rules = tuple(changes), source, rules
        self._own = [edit for each in changes for edit in each.edits]
        self._resubmitted = list({work.title: work for each in changes for work in each.resubmits}.values())
        self.additions: list[Addition] = [new for each in changes for new in each.additions]
        effects = [edit for each in changes for edit in each.effects]
        effects += [edit for work in self._resubmitted if work.is_live for edit in work.resubmitted()]
        self.edits = source.with_released_quota([*self._own, *effects])
        """All that differs once the steps have taken effect."""

    @cached_property
    def _changed(self) -> dict[int, tuple[Object, Any]]:
        """Each object that the operator edits, with its new value."""
        return self._values(self._own)

    def _values(self, edits: Sequence[Edit]) -> dict[int, tuple[Object, Any]]:
        old = self._source.collection.documents
        new = {before.document: after.value for before, after in zip(old, edited(old, edits), strict=True)}
        objects = filter(None, map(self._source.object_of, edits))
        return {each.number: (each, value_at(new[each.field.document], each.field.path)) for each in objects}

    @cached_property
    def _owners(self) -> dict[int, Object]:
        found = (self._source.object_at(owner.field) for work in self._resubmitted for owner in work.owners)
        return {each.number: each for each in found if each is not None}

    @cached_property
    def _new_owners(self) -> dict[int, tuple[Object, Any]]:
        generated = (edit for work in self._resubmitted for edit in work.generated())
        return self._values([*self._own, *generated, *(e for o in self._owners.values() for e in submitter(o)[1])])

    @cached_property
    def patches(self) -> tuple[ObjectPatch, ...]:
        """The patches, in an order in which the webhook accepts each. Raises Refused."""
        pending = [each for number, each in self._changed.items() if number not in self._owners]
        pending.sort(key=lambda each: (each[0].kind != "ConfigMap", each[0].kind == "Node"))
        own = (each for each in self._source.objects() if each.group == self._rules.api_group)
        state = {(each.kind, each.display_name): each.field.value for each in own} if self._rules.api_group else {}
        found = []
        while pending:
            for position, (obj, value) in enumerate(pending):
                key = obj.kind, obj.display_name
                # A rule that the object breaks already is not one of this installation's.
                if key not in state or set(self._rules.refusals(state | {key: value}, key)) <= set(
                    self._rules.refusals(state, key)
                ):
                    state |= {key: value} if key in state else {}
                    found.append(ObjectPatch(target(obj), tuple(operations(obj.field.value, value))))
                    del pending[position]
                    break
            else:
                raise Refused
        # A patch made from a snapshot's copy of a configuration would erase the values that the snapshot left out.
        return tuple(each for each in found if REMOVED not in str(each.operations))

    def _has_patch(self, obj: Object | None) -> bool:
        return obj is not None and any(each.target == target(obj) for each in self.patches)

    def stages(self) -> list[Stage]:
        """Return what differs after each step but the last. The scheduler does not wait for the remaining steps."""
        return self._stages

    @cached_property
    def _stages(self) -> list[Stage]:
        paused = [*self._resubmitted, *(work for each in self.changes for work in each.requeues)]
        timeline = _Timeline(paused)
        patched = {each.target: (self._phase(each), i) for i, each in enumerate(self.patches)}
        for number, change in enumerate(self.changes):
            self._add_change(timeline, number, change, patched)
        live = [work for work in self._resubmitted if work.is_live]
        timeline.edits += [(timeline.starts[work.title], edit) for work in live for edit in work.resubmitted()]
        return list(timeline.stages(has_wait=bool(live)))

    def _add_change(
        self, timeline: _Timeline, number: int, change: SettingChange, patched: Mapping[tuple[str, ...], _Moment]
    ) -> None:
        """Give each part of a change the moment at which the scheduler sees it. ``patched`` has each patch's."""
        moments: list[_Moment] = [(each.phase, number) for each in change.steps if each.phase not in _DELAYS]
        returns = [timeline.starts[work.title] for work in (*change.resubmits, *change.requeues)]
        reloads = [each for each in moments if each[0] is ApplyPhase.RELOAD]
        for edit in change.edits:
            obj = self._source.object_of(edit)
            if obj and obj.number in self._owners and returns:
                moment = max(returns)
            else:
                moment = max(
                    [patched.get(target(obj), (ApplyPhase.PATCH, 0)) if obj else (ApplyPhase.CONFIGURE, 0), *reloads]
                )
            timeline.edits.append((moment, edit))
            moments.append(moment)
        timeline.add_results(change, max(returns if change.requeues else moments, default=(ApplyPhase.PATCH, 0)))
        if not change.only_relaxes:
            timeline.tightening += (at for at in moments if at[0] < ApplyPhase.GROW)

    def is_patched(self, change: SettingChange) -> bool:
        """Return whether patches alone make this change."""
        objects = map(self._source.object_of, change.edits)
        return not (change.steps or change.resubmits) and bool(self.patches) and all(map(self._has_patch, objects))

    def steps(self) -> tuple[ApplyStep, ...]:
        """Return what to do to the cluster, in order."""
        found = [step for each in self.changes for step in each.steps]
        for patch in self.patches:
            file = Attachment(".jsonpatch", as_json(patch.operations, 2) + "\n", " ".join(patch.target))
            words = ("patch", *patch.target, "--type=json", f"--patch-file={FILE}")
            found.append(kubectl(self._phase(patch), *words, attachment=file))
        for each in self.changes:
            objects = [self._source.object_of(edit) for edit in each.edits]
            if not all(self._has_patch(o) or (o and o.number in self._owners) for o in objects):
                is_configuration = all(o is None or o.kind == "ConfigMap" for o in objects)
                found.append(
                    ApplyStep(ApplyPhase.CONFIGURE if is_configuration else ApplyPhase.PATCH, by_hand=each.text)
                )
        found += [step for work in self._resubmitted for step in self._resubmission(work)]
        found += self._retries()
        phases = {each.phase for each in found}
        if ApplyPhase.CONFIGURE in phases and ApplyPhase.RESTART not in phases and max(phases) > ApplyPhase.RESTART:
            found += self._rules.reload(self._source)
        ordered = sorted(dict.fromkeys(found), key=lambda step: step.phase)
        return tuple(step.in_context(self._source.cluster.kubectl_context) for step in ordered)

    def _retries(self) -> list[ApplyStep]:
        """A controller whose pods were refused backs off for up to 17 minutes, or until its object changes."""
        rules = (obj for obj, _ in self._changed.values() if obj.kind in ("ResourceQuota", "LimitRange"))
        spaces, source = {each.namespace for each in rules}, self._source
        stopped = {name for each in self.changes for name in (*each.deletes, *(w.gang for w in each.resubmits))}
        gangs = (n for n, g in source.cluster.gangs().items() if g.definition.namespace in spaces and n not in stopped)
        works = (work for work in (work_of(source, n) for n in gangs) if any(pod.is_template for pod in work.pods))
        controlled = (each for work in works for each in _controllers(work))
        return retries(controlled, repr([each.text for each in self.changes]))

    def _resubmission(self, work: Work) -> Iterator[ApplyStep]:
        """The new object is made from the live one, because a snapshot has no images or commands."""
        owners = list(filter(None, (self._source.object_at(each.field) for each in work.owners)))
        if not work.is_live:
            yield ApplyStep(ApplyPhase.START, by_hand=f"submit {work.title} from the changed files")
            return
        if not all(is_stored(each.field) and not (each.kind == "Pod" and any(each.owners())) for each in owners):
            texts = "; ".join(each.text for each in self.changes if any(w.title == work.title for w in each.resubmits))
            yield ApplyStep(ApplyPhase.START, by_hand=texts)
            return
        for each in owners:
            new = self._new_owners.get(each.number)
            changes = list(operations(each.field.value, new[1])) if new else []
            file, saved = Attachment(".resubmit", as_json(changes, 2) + "\n", " ".join(target(each))), f"{FILE}.new"
            patch = ("patch", *target(each), "--type=json", f"--patch-file={FILE}", "--dry-run=client", "--output=json")
            yield kubectl(ApplyPhase.CREATE, *patch, INTO, saved, attachment=file)
            yield from work.deletion([each])
            yield kubectl(ApplyPhase.START, "create", "-f", saved, *submitter(each)[0], attachment=file)
        yield ApplyStep(ApplyPhase.WAIT, ("sleep", str(self._rules.seconds_to_forget)))

    def _phase(self, patch: ObjectPatch) -> ApplyPhase:
        if patch.target[0].startswith("configmap/"):
            return ApplyPhase.CONFIGURE
        own = (
            c for c in self.changes for e in c.edits if (o := self._source.object_of(e)) and target(o) == patch.target
        )
        grows = any(each.value.get("kind") == "Node" for each in self.additions)
        return ApplyPhase.ADMIT if grows and all(each.needs_nodes for each in own) else ApplyPhase.PATCH


def _controllers(work: Work) -> Iterator[Object]:
    """Yield the live objects that create a workload's pods, and back off when those are refused."""
    for each in (*work.owners, *work.dependents):
        if each.kind != "Pod" and each is not work.group and is_stored(each.field):
            if not each.spec.mapping().get("suspend") and not each.group.endswith("volcano.sh"):
                yield each
