"""Compare two reviews: the settings that differ, and the gangs, properties and lint findings that change."""

import enum
import itertools
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, fields, replace
from typing import Any

from gangproof.analysis.diagnosis import Diagnosis, Outlook
from gangproof.analysis.doubt_kinds import DoubtCode
from gangproof.analysis.verification import Question, Result, Verdict, Violation, verify
from gangproof.analysis.verification.budget import shared_limit, time_share
from gangproof.analysis.verification.inventory import Inventory
from gangproof.placements.wording.amounts import show_limit
from gangproof.placements.wording.witness import members
from gangproof.review.build import Review
from gangproof.review.change import Change as Change
from gangproof.review.checks import NO_GANGS, Check
from gangproof.review.draws.results import DrawsOutcome
from gangproof.review.loops import loop_title
from gangproof.runtime.diagnostic import Diagnostic
from model.results.verdict import Outcome
from reference.cluster import Cluster, Queue, Resources
from reference.cluster.settings import Settings
from reference.errors import series

ABSENT = "absent"
_PERMANENT = (Outlook.NEVER, Outlook.STUCK)
_WORSE = {Outlook.WAIT: (*_PERMANENT, Outlook.EXTERNAL), Outlook.STUCK: (Outlook.NEVER,)}
_MAX_RECHECKS = 5
_RECHECK_SECONDS = 10.0


@dataclass(frozen=True, slots=True, repr=False)
class Changes:
    """``settings`` are the differences of the inputs, ``effects`` those of the answers, regressions first."""

    before: Review
    after: Review
    settings: tuple[Change, ...]
    effects: tuple[Change, ...]

    @property
    def regressions(self) -> tuple[Change, ...]:
        """Gangs that are newly pending, blocked or evicted, new violations, and more findings of a lint rule."""
        return tuple(each for each in self.effects if each.regression)

    def __repr__(self) -> str:
        return f"<Changes: {len(self.effects)}, of which regressions: {len(self.regressions)}>"


def changes(before: Review, after: Review) -> Changes:
    """Compare two reviews. Gangs are matched by name."""
    effects = list(_gangs(before, after))
    effects += [
        *_properties(before, after),
        *_drawn_loops(before, after),
        *_futures(before, after),
        *_findings(before, after),
    ]
    launches = ({name: str(count) for name, count in r.placed.launched.items()} for r in (before, after))
    effects += [Change("launches", *each) for each in _differing(*launches, missing="0")]
    effects.sort(key=lambda each: not each.regression)
    return Changes(before, after, tuple(_settings(before, after)), tuple(effects))


def compare_reviews(build_before: Callable[[], Review], build_after: Callable[[], Review]) -> Changes:
    """Build and compare two reviews. If something may hide a regression, the second is undecided."""
    with time_share(1 / 2):
        before = _without_empty_verdicts(build_before())
    found = changes(before, _without_empty_verdicts(build_after()))
    if (total := shared_limit().total) and total.timeout:
        caution = f"a regression may be missing, because {total.timeout}"
        after = replace(found.after, timeout=total.timeout, cautions=(*found.after.cautions, caution))
        return replace(found, after=after)
    if not found.regressions and (gangs := _uncertain_gangs(found.before, found.after)):
        caution = f"a regression may be missing, because gangproof cannot tell when {series(gangs, 3)} will start"
        after = replace(found.after, uncertain_gangs=gangs, cautions=(*found.after.cautions, caution))
        return replace(found, after=after)
    return found


def _uncertain_gangs(before: Review, after: Review) -> tuple[str, ...]:
    """Return the gangs that may be worse off, although no effect shows it.

    The checks are not enough for that: if one gang can never start, that verdict is VIOLATED on both sides, whatever
    becomes of the others.
    """
    old, new = _outlooks(before), _outlooks(after)
    undecided = _without_outlook(before) | _without_outlook(after)
    uncertain = {name for name, now in new.items() if name in undecided and now.outlook is not Outlook.WAIT}
    for name in new.keys() & before.placed.cluster.gangs().keys():
        if _may_start_later(old.get(name), new[name]):
            uncertain.add(name)
    return tuple(sorted(uncertain))


def _without_outlook(review: Review) -> set[str]:
    """Return the gangs that may or may not ever start. That it depends on the order or on a timeout is an answer."""
    if any(check.result.question is Question.NEVER_STARTS and check for check in review.checks):
        return set()
    unknown = (gang for gang in review.diagnoses if gang.outlook is Outlook.UNKNOWN)
    return {gang.gang for gang in unknown if not (gang.depends_on_order or gang.risk)}


def _may_start_later(was: Diagnosis | None, now: Diagnosis) -> bool:
    """Return whether it is open if a gang starts at once only before the change. ``was`` is None if it does start."""
    if was is None:
        return now.status.is_open
    return was.status.is_open and not (was.is_race and now.is_race)


def _without_empty_verdicts(review: Review) -> Review:
    """Every check holds for no gangs at all, which tells nothing about the cluster."""
    if review.subject.has_gangs:
        return review
    checks = []
    for check in review.checks:
        empty = Result.unknown(check.result.question, Diagnostic(DoubtCode.NOT_PROVED, "there is no gang to judge"))
        checks.append(replace(check, result=empty, has_no_gangs=True) if check else check)
    return replace(
        review, checks=tuple(checks), lasting=tuple(result for result in review.lasting if result.violations)
    )


def _differing(old: Mapping[str, str], new: Mapping[str, str], *, missing: str = ABSENT) -> list[tuple[str, str, str]]:
    rows = ((name, old.get(name, missing), new.get(name, missing)) for name in {**old, **new})
    return [row for row in rows if row[1] != row[2]]


def _gangs(before: Review, after: Review) -> Iterator[Change]:
    """Yield the gangs that are admitted, evicted or permanently blocked on one side only, or whose outlook differs."""
    placements = (before.placed.greedy, after.placed.greedy)
    states = [dict.fromkeys(p.admitted, "admitted") | dict.fromkeys(p.pending, "pending") for p in placements]
    running = before.placed.cluster.pods_by_gang().keys() & before.placed.cluster.gangs().keys()
    old_outlooks, new_outlooks = (_outlooks(each) for each in (before, after))
    for name, old, new in sorted(_differing(*states)):
        why = after.placed.greedy.pending.get(name, "")
        why = new_outlooks[name].reason if why and name in new_outlooks else why  # the present cause
        old = "running" if old == ABSENT and name in running else old
        yield Change("gang", name, old, new, why, old in ("admitted", "running") and new == "pending")
    for name in sorted(old_outlooks.keys() & new_outlooks.keys()):
        was, now = old_outlooks[name].outlook, new_outlooks[name].outlook
        if (now in _PERMANENT) != (was in _PERMANENT):
            sides = ("pending", "blocked") if now in _PERMANENT else ("blocked", "pending")
        elif was is not now and Outlook.UNKNOWN not in (was, now):
            sides = was.value, now.value
        else:
            continue
        yield Change("gang", name, *sides, new_outlooks[name].reason, now in _WORSE.get(was, ()))
    (old_running, old_victims), (new_running, new_victims) = _victims(before), _victims(after)
    for name in sorted((old_victims.keys() ^ new_victims.keys()) & old_running & new_running):
        if name in new_victims:
            yield Change("gang", name, "running", "evicted", f"it loses pods to {new_victims[name]}", True)
        else:
            yield Change("gang", name, "evicted", "running")


def _outlooks(review: Review) -> dict[str, Diagnosis]:
    return {each.gang.name: each.diagnosis for each in review.waiting if each.diagnosis}


def _victims(review: Review) -> tuple[set[str], dict[str, str]]:
    """Return the gangs with bound pods, and the preemptor of those that lose some."""
    owners = {pod.name: pod.application for pod in review.placed.cluster.running if pod.application}
    evictions = (each for each in review.placed.greedy.evictions if each.preemptor and each.victim in owners)
    return set(owners.values()), {owners[each.victim]: each.preemptor for each in evictions}


def _properties(before: Review, after: Review) -> Iterator[Change]:
    """An undecided BEFORE proves no regression, and gangs that could not start at all are no worse off."""
    old, new = ({check.result.question: check for check in review.checks} for review in (before, after))
    blocked = {name for name, each in _outlooks(before).items() if each.outlook in _PERMANENT}
    for question in {**old, **new}:
        was, now = (side[question].word if question in side else ABSENT for side in (old, new))
        check = new.get(question)
        if check is None or check.outcome is Outcome.HOLDS or check.has_no_gangs:
            is_only_first_or_last_gang = {was, now} == {Outcome.HOLDS.value, NO_GANGS}
            if was != now and not is_only_first_or_last_gang:
                yield Change("property", question.value, was, now)
        elif was != now:
            gangs = check.result.gangs
            harms = question is Question.NEVER_STARTS or not (gangs and blocked.issuperset(gangs))
            was_sound = was != Outcome.UNKNOWN.value or question.value == _worse_drawn_flaw(before, after)
            is_regression = check.outcome is Outcome.VIOLATED and was_sound and harms
            yield Change("property", question.value, was, now, check.summary, is_regression)
        elif check.is_drawn or old[question].is_drawn:
            # Each side has workloads of its own, so their gangs cannot be compared. How long a flaw lasts can be.
            if question.value == _worse_drawn_flaw(before, after):
                yield Change("property", question.value, was, "violated for longer", check.summary, True)
        elif spread := next(_new_violations(old[question], check, blocked), None):
            yield Change("property", question.value, was, "violated for more", spread.summary, True)


def _worse_drawn_flaw(before: Review, after: Review) -> str:
    """Return the flaw that draws have found in AFTER, if it is worse than the one that they have found in BEFORE.

    The search in BEFORE went on after its flaw to look for such a one, though its other checks count as undecided.
    """
    old, new = (review.draws.breaking if review.draws else None for review in (before, after))
    return new.flaw if old and new and new.rank < old.rank else ""


def _drawn_loops(before: Review, after: Review) -> Iterator[Change]:
    """An eviction loop may violate no check, and yet turns a configuration that has passed into one that has not."""
    if before.draws and after.draws and bool(before.loops) != bool(after.loops):
        was, now = before.draws.outcome, after.draws.outcome
        if after.loops and _worse_drawn_flaw(before, after):
            yield Change("property", "no_eviction_loop", "unknown", now.value, loop_title(after.loops[0]), True)
        elif {was, now} == {DrawsOutcome.PASSED, DrawsOutcome.VIOLATED}:
            why = loop_title(after.loops[0]) if after.loops else ""
            yield Change("property", "no_eviction_loop", was.value, now.value, why, bool(after.loops))


def _futures(before: Review, after: Review) -> Iterator[Change]:
    """Yield the verdicts that hold on both sides, but that more gangs can break on only one."""
    earlier = {result.question: result for result in before.lasting}
    for new in after.lasting:
        old = earlier.get(new.question)
        if old is None:
            continue
        # Elastic gangs rule out a proof that a verdict lasts, but the same search still shows a new way to break it.
        is_newly_refuted = old.is_unrefuted and new.verdict is Verdict.VIOLATED
        if is_newly_refuted or {old.verdict, new.verdict} == {Verdict.HOLDS, Verdict.VIOLATED}:
            sides = old.verdict.value, new.verdict.value
            yield Change("future", new.question.value, *sides, new.summary, new.verdict is Verdict.VIOLATED)


def _new_violations(before: Check, after: Check, blocked: set[str]) -> Iterator[Violation]:
    """A counterexample is one of many, so one with other gangs is new only if those gangs alone were safe before."""
    old, question = before.result, before.result.question
    if question is Question.QUOTA:
        yield from (each for each in after.result.violations if not set(old.queues).issuperset(each.queues))
    else:
        others = (each for each in after.result.violations if each.reasons.keys() - {*old.gangs, *blocked})
        for each in itertools.islice(others, _MAX_RECHECKS):
            involved = {*each.reasons, *(name for step in each.steps if step.nodes for name in step.gangs)}
            if [_verdict_among(side, involved) for side in (before, after)] == [Verdict.HOLDS, Verdict.VIOLATED]:
                yield each


def _verdict_among(check: Check, names: set[str]) -> Verdict:
    now, question = Inventory(check.cluster), check.result.question
    part = now.without(now.gangs.keys() - names - set(now.running) - set(now.staying))
    return verify(part, system=check.system, questions=[question], time_limit=_RECHECK_SECONDS)[question].verdict


def _findings(before: Review, after: Review) -> Iterator[Change]:
    """Count findings by rule, because their locations and numbers change with every edit."""
    for rule in dict.fromkeys(f.rule for review in (before, after) for f in review.subject.findings):
        old, new = ([f.why for f in review.subject.findings if f.rule is rule] for review in (before, after))
        if len(old) != len(new):
            why = next((each for each in new if each not in old), "")
            yield Change("lint", rule.value, f"{len(old)} found", f"{len(new)} found", why, len(new) > len(old))


def _settings(before: Review, after: Review) -> Iterator[Change]:
    old, new, system = _objects(before), _objects(after), after.placed.cluster.system
    for name in {**old, **new}:
        if name not in old or name not in new:
            yield Change("setting", name, *(("present", ABSENT) if name in old else (ABSENT, "present")))
            continue
        for field in {**old[name], **new[name]}:
            if (value := old[name].get(field)) != (other := new[name].get(field)):
                yield Change(
                    "setting", f"{name}: {field}", _text(value, "original", system), _text(other, "changed", system)
                )


def _objects(review: Review) -> dict[str, dict[str, object]]:
    """Return the fields of every named object in the input."""
    question = review.subject.question
    found: dict[str, dict[str, object]] = {"scheduler": {"policy": review.placed.policy}}
    kinds: dict[str, Iterable[Any]]
    if isinstance(question, Cluster):
        gangs = tuple(each.definition for each in question.gangs().values())
        found["scheduler"] |= _configuration(question.settings)
        kinds = {"queue": question.queues, "node": question.nodes, "running pod": question.running}
        found["scheduler"]["node_sort_policy"] = question.node_sort_policy
        found["scheduler"] |= {f"weight of namespace {name}": weight for name, weight in question.namespace_weights}
    else:
        gangs = review.placed.cluster.applications
        kinds = {"group": question.node_types.values(), "instance": question.instances}
        found["autoscaler"] = {"max_num_nodes": question.max_num_nodes, "idle_timeout_s": question.idle_timeout_s}
    for kind, objects in {**kinds, "gang": gangs}.items():
        for each in objects:
            own = (f.name for f in fields(each) if f.name not in ("children", "submitted"))
            found[f"{kind} {each.name}"] = {name: getattr(each, name) for name in own}
            if isinstance(each, Queue):
                found[f"{kind} {each.name}"]["limits"] = "; ".join(_limits(each)) or None
    for app in gangs:
        found[f"gang {app.name}"]["members"] = members(app, review.placed.cluster.system)
    return found


def _configuration(settings: Settings) -> dict[str, object]:
    found: dict[str, object] = {}
    if volcano := settings.volcano:
        found["actions"] = ", ".join(volcano.actions)
        found["tiers"] = "; ".join(", ".join(plugin.name for plugin in tier) for tier in volcano.tiers)
        found["predicateErrorCacheEnable"] = volcano.predicate_error_cache
        for plugin in (plugin for tier in volcano.tiers for plugin in tier):
            flags = dict.fromkeys(plugin.disabled, "false") | ({"enableHierarchy": "true"} if plugin.hierarchy else {})
            found |= {f"{plugin.name} {name}": value for name, value in (*flags.items(), *plugin.arguments)}
    if yunikorn := settings.yunikorn:
        found["preemption"] = yunikorn.preemption
        found |= {f"properties of {name}": each for name, each in yunikorn.queues}
    if settings.kubernetes:
        found["profile"] = settings.kubernetes.profile
    if kueue := settings.kueue:
        found["fair sharing"] = ", ".join(kueue.fair_sharing) or None
        found |= {f"spec of {each.name}": each for each in kueue.queues}
    return found


def _limits(queue: Queue) -> Iterator[str]:
    """Yield the limits in order, because the order decides an application's group."""
    for limit in queue.limits:
        who = [*(f"user {name}" for name in limit.users), *(f"group {name}" for name in limit.groups)]
        what = [show_limit(limit.resources), f"maxapplications {limit.applications}" if limit.applications else ""]
        yield f"{', '.join(who)} ({', '.join(filter(None, what))})"


def _text(value: object, too_long: str, system: str) -> str:
    if isinstance(value, Resources):
        return show_limit(value, system) or "none"
    if isinstance(value, Mapping):
        return ", ".join(f"{key}={each}" for key, each in value.items()) or "none"
    if isinstance(value, enum.Enum):
        return str(value.value)
    if value is None or value == ():
        return "none"
    return str(value) if isinstance(value, (str, int, float)) else too_long
