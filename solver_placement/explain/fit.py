"""Decide whether one gang fits.

Capacity sums refute, and first fit confirms, most cases. The rest go to CP-SAT. The domains of a required topology are
tried one by one.
"""

# float: seconds only
import enum
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace

import numpy as np
import numpy.typing as npt

from reference.cluster import Application
from reference.cluster.placement import FlavorAssignment
from solver_placement.classes.arrange import Devices
from solver_placement.classes.neighbours import Apart, Even, Numbers, Together
from solver_placement.effort import Effort
from solver_placement.explain.ground import Mask, Near, Question
from solver_placement.explain.neighbours import allowed

Counts = npt.NDArray[np.int64]


class Fit(enum.Enum):
    """Whether a gang fits. UNKNOWN means that the time ran out."""

    YES = "yes"
    NO = "no"
    UNKNOWN = "unknown"


@dataclass(frozen=True, slots=True)
class Answer:
    """A decision. If the gang fits, ``counts`` holds its pods by group and node."""

    fit: Fit
    counts: Counts | None = None
    flavors: tuple[FlavorAssignment, ...] = ()


_NO = Answer(Fit.NO)
LEAVES = 1000
"""The maximum number of nested topology domains to try one by one."""

SHARE = 4
"""One CP-SAT call may use 1/SHARE of the remaining time."""


def decide(question: Question, effort: Effort) -> Answer:
    """Decide whether the gang fits, and return a placement if so."""
    if not question.applications:
        return _NO
    fixed = _least(question.app)
    if (question.requests.T @ fixed > question.ask).any():
        return _NO
    open_questions = []
    for each in _by_domain(question, _possible_domains(question, fixed)):
        answer = _decide_cheaply(each, fixed, LEAVES)
        if answer.fit is Fit.YES:
            return answer
        if answer.fit is Fit.UNKNOWN:
            open_questions.append(each)
    # Call CP-SAT only after the cheap checks have tried every domain.
    fit = Fit.NO
    for each in open_questions:
        answer = _ask(each, effort)
        if answer.fit is Fit.YES:
            return answer
        fit = Fit.UNKNOWN if answer.fit is Fit.UNKNOWN else fit
    return Answer(fit)


def _decide_cheaply(question: Question, fixed: Counts, leaves: int) -> Answer:
    """Decide without CP-SAT, trying up to ``leaves`` topology domains."""
    possible = _possible_domains(question, fixed)
    if possible is None:
        return _NO
    if not question.near:
        counts = first_fit(question) if _is_plain(question.app) else None
        return Answer(Fit.UNKNOWN if counts is None else Fit.YES, counts)
    inside = _by_domain(question, possible)
    if len(inside) > leaves:
        return Answer(Fit.UNKNOWN)
    fit = Fit.NO
    for each in inside:
        answer = _decide_cheaply(each, fixed, leaves // len(inside))
        if answer.fit is Fit.YES:
            return answer
        fit = Fit.UNKNOWN if answer.fit is Fit.UNKNOWN else fit
    return Answer(fit)


def _by_domain(question: Question, possible: Sequence[Sequence[int]] | None) -> list[Question]:
    """Split the question by the possible domains of its first topology."""
    if possible is None:
        return []
    if not question.near:
        return [question]
    near, *rest = question.near
    # If no domain is possible, use an empty one: these groups may need no pods.
    return [
        replace(question, admits=_inside(question.admits, near, near.domain == d), near=tuple(rest))
        for d in (possible[0] or [near.domains])
    ]


def _inside(admits: Mask, near: Near, nodes: Mask) -> Mask:
    """Restrict the groups of ``near`` to ``nodes``."""
    narrowed = admits.copy()
    narrowed[list(near.groups)] &= nodes
    return narrowed


def _ask(question: Question, effort: Effort) -> Answer:
    if effort.left() <= 0:
        return Answer(Fit.UNKNOWN)
    from solver_placement.explain.fit_model import solve_counts  # loads OR-Tools

    # The lower limit gives the last calls a useful amount of time.
    outcome, counts = solve_counts(question, effort.until(max(effort.left() / SHARE, min(effort.left(), 0.5))))
    return Answer({True: Fit.YES, False: Fit.NO, None: Fit.UNKNOWN}[outcome], counts)


def _least(app: Application) -> Counts:
    """Return the pods that each group needs in any placement: its minimum, or 0 inside a composite."""
    inside = {child for each in app.composites for child in each.children}
    return np.array([0 if group.name in inside else group.min_member for group in app.task_groups], np.int64)


def _is_plain(app: Application) -> bool:
    return not app.composites and (app.min_members is None or app.min_members <= app.members)


def fits_per_node(question: Question) -> Counts:
    """Return, by group and node, how many pods of that group alone fit."""
    room = np.zeros(question.admits.shape, np.int64)
    for g, request in enumerate(question.requests):
        asked = request > 0
        room[g] = (question.free[:, asked] // request[asked]).min(axis=1) if len(question.free) else 0
        _limit_by_devices(room[g], request, question.devices, question.app.task_groups[g].max_pods)
    return np.where(question.admits, room, 0)


def _limit_by_devices(room: Counts, request: Counts, devices: Mapping[int, Mapping[int, Devices]], pods: int) -> None:
    """Lower each node's ``room`` for a group of ``pods`` pods to what its devices hold."""
    for n, own in devices.items():
        for r in (r for r in own if request[r] and room[n]):
            room[n] = own[r].room(int(request[r]), min(int(room[n]), pods))


def _possible_domains(question: Question, fixed: Counts) -> list[list[int]] | None:
    """Return the domains of each topology that capacity sums allow, or None if the sums refute the gang."""
    fits = fits_per_node(question)
    possible: list[list[int]] = []
    if (fits.sum(axis=1) < fixed).any() or _short(question, fixed, question.admits):
        return None
    if too_few_domains(question, fits, fixed):
        return None
    for near in question.near:
        here = np.zeros_like(fixed)
        here[list(near.groups)] = fixed[list(near.groups)]
        rows = np.stack(
            [np.bincount(near.domain[near.domain >= 0], row[near.domain >= 0], near.domains) for row in fits]
        )
        left = [
            d
            for d in np.flatnonzero((rows >= here[:, None]).all(axis=0)).tolist()
            if not _short(question, here, question.admits & (near.domain == d))
            and not (
                question.rules
                and too_few_domains(question, fits * _inside(question.admits, near, near.domain == d), fixed)
            )
        ]
        if not left and here.any():
            return None
        possible.append(left)
    return possible


def _short(question: Question, need: Counts, admits: Mask) -> bool:
    """Return whether the eligible nodes together lack some resource."""
    for r in range(question.requests.shape[1]):
        askers = (question.requests[:, r] > 0) & (need > 0)
        nodes = admits[askers].any(axis=0)
        if sum(question.free[nodes, r].tolist()) < int(question.requests[:, r] @ need):  # may exceed 64 bits
            return True
    return False


def first_fit(question: Question) -> Counts | None:
    """Place each group's minimum on the fullest nodes, most constrained group first. Return None on failure."""
    fits = fits_per_node(question)
    free, devices = question.free.copy(), dict(question.devices)
    counts = np.zeros_like(fits)
    for g in np.argsort(fits.sum(axis=1), kind="stable").tolist():
        request, left = question.requests[g], question.app.task_groups[g].min_member
        asked = request > 0
        room = np.where(question.admits[g], (free[:, asked] // request[asked]).min(axis=1), 0)
        _limit_by_devices(room, request, devices, left)
        while left:
            able = np.flatnonzero((room > 0) & allowed(question.rules, g, counts))
            if not len(able):
                return None
            n = int(able[room[able].argmin()])
            take = 1 if any(g in rule.carriers for rule in question.rules) else min(left, int(room[n]))
            counts[g, n] += take
            free[n] -= take * request
            if n in devices:
                devices[n] = {r: own.plus(int(request[r]), take) for r, own in devices[n].items()}
            room[n] -= take
            left -= take
    return counts


def too_few_domains(question: Question, fits: Numbers, needed: Numbers) -> bool:
    """Return whether the domains cannot hold the ``needed`` pods. ``fits`` is each node's room by group."""
    for rule in question.rules:
        both = sorted(rule.carriers & rule.selected)
        if isinstance(rule, Together) or not both:
            continue
        ceiling = (
            1 if isinstance(rule, Apart) else _fewest(question, rule, fits) + rule.max_skew - rule.level.running[:-1]
        )
        for groups in _all_and_each(both):
            room = rule.level.tally(fits[groups].sum(axis=0))
            outside = room[-1] if isinstance(rule, Apart) else 0
            if np.clip(ceiling, 0, room[:-1]).sum() + outside < needed[groups].sum():
                return True
    return False


def _all_and_each(groups: list[int]) -> list[list[int]]:
    return [groups, *([g] for g in groups if len(groups) > 1)]


def _fewest(question: Question, rule: Even, fits: Numbers) -> int:
    """Return an upper bound on the selected pods in the emptiest domain, from the room and the pods available."""
    level, selected = rule.level, sorted(rule.selected)
    running = level.running[:-1]
    if len(running) < rule.min_domains:
        return 0
    alone = fits[selected].sum(axis=0)
    smallest = question.requests[selected].min(axis=0)
    shared = (question.free[:, smallest > 0] // smallest[smallest > 0]).min(axis=1)
    fewest = int((running + level.tally(np.minimum(alone, shared))[:-1]).min())
    for groups in _all_and_each(selected):
        others = np.sort(running + level.tally(alone - fits[groups].sum(axis=0))[:-1])
        pods = sum(question.app.task_groups[g].max_pods for g in groups)
        # The emptiest domain has at most the mean of any k domains, even if those get all the pods.
        fewest = min(fewest, int(((others.cumsum() + pods) // np.arange(1, len(others) + 1)).min()))
    return fewest
