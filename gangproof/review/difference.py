"""Two reviews compared: which gangs, properties and lint findings change, and which settings differ."""

from __future__ import annotations

import enum
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, fields, replace
from typing import Any

from gangproof.review.build import Review
from gangproof.text.amounts import show_limit
from gangproof.witness_rows import members
from model.verdict import Outcome
from reference.cluster import Cluster, Placement, Queue, Resources
from reference.cluster.features import reduce_to
from reference.schedulers import KNOWS, schedule

ABSENT = "absent"
_OBEYS_LIMITS = "yunikorn-current"
_MILDEST_FIRST = (Outcome.HOLDS, Outcome.VACUOUS, Outcome.UNKNOWN, Outcome.VIOLATED)


@dataclass(frozen=True, slots=True)
class Change:
    """Something that differs. ``kind`` is gang, property, lint, launches or setting; a side without it is "absent"."""

    kind: str
    name: str
    before: str
    after: str
    why: str = ""
    regression: bool = False


@dataclass(frozen=True, slots=True, repr=False)
class Changes:
    """``settings`` are the differences of the inputs, ``effects`` those of the answers, regressions first."""

    before: Review
    after: Review
    settings: tuple[Change, ...]
    effects: tuple[Change, ...]

    @property
    def regressions(self) -> tuple[Change, ...]:
        """Gangs that were admitted and are pending, properties newly violated, and more findings of a lint rule."""
        return tuple(each for each in self.effects if each.regression)

    def __repr__(self) -> str:
        return f"<Changes: {len(self.effects)}, of which regressions: {len(self.regressions)}>"

    def _repr_html_(self) -> str:
        from gangproof.review.page import fragment

        return fragment(self.after, self)


def changes(before: Review, after: Review) -> Changes:
    """What differs between two reviews. Gangs are matched by name, under each review's greedy policy; where
    there are limits of users and groups, also under the policy that obeys them."""
    effects = list(_gangs(before.placed.greedy, after.placed.greedy))
    lost = {each.name for each in effects if each.regression}
    effects += [each for each in _lost_under_limits(before, after) if each.name not in lost]
    effects += [*_properties(before, after), *_findings(before, after)]
    launches = ({name: str(count) for name, count in r.placed.launched.items()} for r in (before, after))
    effects += [Change("launches", *each) for each in _differing(*launches, missing="0")]
    effects.sort(key=lambda each: not each.regression)
    return Changes(before, after, tuple(_settings(before, after)), tuple(effects))


def _differing(old: Mapping[str, str], new: Mapping[str, str], *, missing: str = ABSENT) -> list[tuple[str, str, str]]:
    rows = ((name, old.get(name, missing), new.get(name, missing)) for name in {**old, **new})
    return [row for row in rows if row[1] != row[2]]


def _gangs(before: Placement, after: Placement) -> Iterator[Change]:
    states = (dict.fromkeys(p.admitted, "admitted") | dict.fromkeys(p.pending, "pending") for p in (before, after))
    for name, old, new in sorted(_differing(*states)):
        why = after.pending.get(name, "")
        yield Change("gang", name, old, new, why, (old, new) == ("admitted", "pending"))


def _lost_under_limits(before: Review, after: Review) -> Iterator[Change]:
    """A review places without the limits of users, which the solver does not know: a tighter one would pass unseen."""
    clusters = [r.subject.question for r in (before, after) if isinstance(r.subject.question, Cluster)]
    if len(clusters) < 2 or not any(queue.limits for cluster in clusters for queue in cluster.queues):
        return
    known = (reduce_to(cluster, KNOWS[_OBEYS_LIMITS], _OBEYS_LIMITS)[0] for cluster in clusters)
    for each in _gangs(*(schedule(cluster, policy=_OBEYS_LIMITS).placement for cluster in known)):
        if each.regression:
            yield replace(each, why=f"{each.why} (under {_OBEYS_LIMITS}, with the limits of users)")


def _properties(before: Review, after: Review) -> Iterator[Change]:
    """A change can move the tightest limit elsewhere. Checks without a partner of the same title are therefore taken
    together, by the worst verdict of each property."""
    paired = {c.abstraction.title for c in before.checks} & {c.abstraction.title for c in after.checks}
    claims: dict[str, str] = {}

    def verdicts(review: Review) -> dict[str, str]:
        found: dict[str, Outcome] = {}
        for check in review.checks:
            where = check.abstraction.title if check.abstraction.title in paired else check.verdict.spec
            for p in check.verdict.properties:
                name = f"{p.name} ({where})"
                found[name] = max(p.outcome, found.get(name, p.outcome), key=_MILDEST_FIRST.index)
                claims[name] = check.claim(p.name)
        return {name: outcome.value for name, outcome in found.items()}

    for name, old, new in _differing(verdicts(before), verdicts(after)):
        # which properties a spec has depends on its sizes: one that comes or goes counts only if it is bad
        if ABSENT not in (old, new) or {old, new} & {Outcome.VIOLATED.value, Outcome.UNKNOWN.value}:
            yield Change("property", name, old, new, claims[name], new == Outcome.VIOLATED.value)


def _findings(before: Review, after: Review) -> Iterator[Change]:
    """Counted by rule: a finding's place and numbers change with every edit."""
    for rule in dict.fromkeys(f.rule for review in (before, after) for f in review.subject.findings):
        old, new = ([f.why for f in review.subject.findings if f.rule is rule] for review in (before, after))
        if len(old) != len(new):
            why = next((each for each in new if each not in old), "")
            yield Change("lint", rule.value, f"{len(old)} found", f"{len(new)} found", why, len(new) > len(old))


def _settings(before: Review, after: Review) -> Iterator[Change]:
    old, new = _objects(before), _objects(after)
    for name in {**old, **new}:
        if name not in old or name not in new:
            yield Change("setting", name, *(("present", ABSENT) if name in old else (ABSENT, "present")))
            continue
        for field in {**old[name], **new[name]}:
            if (value := old[name].get(field)) != (other := new[name].get(field)):
                yield Change("setting", f"{name}: {field}", _text(value, "as it was"), _text(other, "changed"))


def _objects(review: Review) -> dict[str, dict[str, object]]:
    """The fields of everything in the input that has a name."""
    question = review.subject.question
    found: dict[str, dict[str, object]] = {"scheduler": {"policy": review.placed.policy}}
    kinds: dict[str, Iterable[Any]]
    if isinstance(question, Cluster):
        gangs = question.applications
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
        found[f"gang {app.name}"]["members"] = members(app)
    return found


def _limits(queue: Queue) -> Iterator[str]:
    """In their order, which decides the group that an application counts for."""
    for limit in queue.limits:
        who = [*(f"user {name}" for name in limit.users), *(f"group {name}" for name in limit.groups)]
        what = [show_limit(limit.resources), f"maxapplications {limit.applications}" if limit.applications else ""]
        yield f"{', '.join(who)} ({', '.join(filter(None, what))})"


def _text(value: object, too_long: str) -> str:
    if isinstance(value, Resources):
        return show_limit(value) or "none"
    if isinstance(value, Mapping):
        return ", ".join(f"{key}={each}" for key, each in value.items()) or "none"
    if isinstance(value, enum.Enum):
        return str(value.value)
    if value is None or value == ():
        return "none"
    return str(value) if isinstance(value, (str, int, float)) else too_long
