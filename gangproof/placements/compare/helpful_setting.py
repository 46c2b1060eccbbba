"""Runs a policy that has a loss under the placement settings of its scheduler, and picks the best."""

# float: seconds only
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, replace
from typing import Final, NamedTuple

from gangproof.inputs.placement_settings import PREFIX, settings_to_try
from gangproof.inputs.setups import CONFIG
from gangproof.placements.compare.contenders import Row
from gangproof.placements.compare.tie_outcomes import BRIEF, other_outcomes
from gangproof.placements.policy_grid import setting_text
from reference.cluster import Cluster, Placement
from reference.framework import get_policy
from reference.framework.registry import is_external
from reference.validate import validate
from reference.validate.evictions import after_evictions
from solver_placement.comparison.allowance import Allowance
from solver_placement.comparison.losses import Losses
from solver_placement.comparison.scarce_resource import started_by

_OVERRIDING: Final = ("node_order", "scoring_strategy")
"""These options would undo a setting."""


@dataclass(frozen=True, slots=True)
class ShrunkGang:
    """An elastic ``gang`` gets ``pods`` new pods without a setting, and only ``pods_with_setting`` with it."""

    gang: str
    pods: int
    pods_with_setting: int


@dataclass(frozen=True, slots=True)
class HelpfulSetting:
    """With the change in ``text``, ``gain`` more of the resource starts on this input. ``policy`` repeats that.

    ``displaced`` gangs no longer start, or lose running pods that they kept. All this holds with ties broken by name.
    The gangs in ``depends_on_ties`` fare worse in another outcome, and others may unless ``all_ties_tried``.
    """

    text: str
    policy: str
    gain: int
    started: tuple[str, ...]
    displaced: tuple[str, ...]
    shrunk: tuple[ShrunkGang, ...] = ()
    depends_on_ties: tuple[str, ...] = ()
    all_ties_tried: bool = True

    @property
    def starts_fewer_gangs(self) -> bool:
        """Whether more gangs wait with the setting than without it. It is then not advised."""
        return len(self.displaced) > len(self.started)


@dataclass(frozen=True, slots=True)
class SettingTrials:
    """The settings that were ``tried`` and those that the time limit left ``untried``, as values of ``--policy``."""

    best: HelpfulSetting | None = None
    tried: tuple[str, ...] = ()
    untried: tuple[str, ...] = ()


class Candidate(NamedTuple):
    """A row with one more setting, which ``text`` states in the terms of the real scheduler."""

    text: str
    row: Row
    strength: int


def candidates(row: Row, calls: float, *, for_replay: bool = False) -> list[Candidate]:
    """Return the settings that would change the row, weakest first.

    If there are not enough ``calls`` for all, the strongest comes before those, because it is the likeliest to help.
    """
    found = [] if is_external(row.policy) else list(_changed_rows(row, for_replay))
    return found if calls >= len(found) else found[-1:] + found[:-1]


def _changed_rows(row: Row, for_replay: bool) -> Iterator[Candidate]:
    options = {name: value for name, value in (row.options or {}).items() if name not in _OVERRIDING}
    for setting in settings_to_try(row.cluster, row.policy, for_replay=for_replay):
        if setting.cluster != row.cluster or options != (row.options or {}):
            label = f"{row.policy}:{setting_text({**options, CONFIG: row.config + PREFIX + setting.name})}"
            changed = replace(row, label=label, options=options, cluster=setting.cluster)
            yield Candidate(setting.text, changed, setting.strength)


def try_settings(row: Row, placement: Placement, losses: Losses, allowance: Allowance) -> SettingTrials:
    """A setting helps if it starts a lost gang. It may start less in all only if it starts every one of them.

    Of equal settings, the weakest is the best. Once one removes the whole loss without harm, no stronger is tried.
    """
    lost = {*losses.passed_over, *(held.gang for held in losses.held_back if held.holders)}
    if not lost:
        return SettingTrials()
    tried: list[str] = []
    untried: list[str] = []
    best: HelpfulSetting | None = None
    best_strength = 0
    before = _started(row.cluster, placement, losses)
    for text, changed, strength in candidates(row, allowance.calls):
        if best and strength >= best_strength and lost.issubset(best.started) and not any(_harm(best)):
            break
        if not allowance.take():
            untried.append(changed.label)
            continue
        tried.append(changed.label)
        other = get_policy(row.policy).run(changed.cluster, changed.options).placement
        started = tuple(gang for gang in other.admitted if gang in placement.pending)
        gain = _started(row.cluster, other, losses) - before
        is_worth_it = gain >= 0 or (lost.issubset(started) and not losses.undecided)
        if not (is_worth_it and lost.intersection(started)) or validate(changed.cluster, other):
            continue
        if best and gain < best.gain and not best.starts_fewer_gangs:
            continue
        displaced = _displaced(row.cluster, placement, other)
        found = HelpfulSetting(text, changed.label, gain, started, displaced, _shrunk(placement, other))
        found = _with_ties(found, changed, placement, other, allowance.deadline)
        if best is None or (_rank(found), strength) < (_rank(best), best_strength):
            best = found
            best_strength = strength
    return SettingTrials(best, tuple(tried), tuple(untried))


def _rank(setting: HelpfulSetting) -> tuple[int, ...]:
    return setting.starts_fewer_gangs, -setting.gain, *_harm(setting)


def _harm(setting: HelpfulSetting) -> tuple[int, int, int]:
    return len(setting.displaced), len(setting.depends_on_ties), len(setting.shrunk)


def _with_ties(found: HelpfulSetting, row: Row, before: Placement, after: Placement, deadline: float) -> HelpfulSetting:
    """Add the gangs that fare worse than ``found`` says, if the ties under the setting fall otherwise."""
    groups = (group for gang in row.cluster.applications for group in gang.task_groups)
    is_rigid = all(group.min_member == group.max_pods for group in groups)
    outcomes = other_outcomes(row, after, BRIEF, deadline, only_admission=is_rigid)
    promised = _pods(before) & _pods(after)
    at_risk = set[str]()
    for outcome in outcomes.placements:
        at_risk.update(_displaced(row.cluster, after, outcome), promised - _pods(outcome))
    at_risk.difference_update(found.displaced)
    return replace(found, depends_on_ties=tuple(sorted(at_risk)), all_ties_tried=outcomes.is_complete)


def _started(cluster: Cluster, placement: Placement, losses: Losses) -> int:
    return started_by(after_evictions(cluster, placement), placement, losses.packing.resource)


def _pods(placement: Placement) -> Counter[str]:
    pods = Counter[str]()
    for cell in placement.assignments:
        pods[cell.application] += cell.count
    return pods


def _shrunk(before: Placement, after: Placement) -> tuple[ShrunkGang, ...]:
    old = _pods(before)
    return tuple(ShrunkGang(gang, old[gang], pods) for gang, pods in _pods(after).items() if pods < old[gang])


def _displaced(cluster: Cluster, before: Placement, after: Placement) -> tuple[str, ...]:
    evicted = preempted_gangs(cluster, after) - preempted_gangs(cluster, before) - set(before.admitted)
    return (*(gang for gang in before.admitted if gang in after.pending), *sorted(evicted))


def preempted_gangs(cluster: Cluster, placement: Placement) -> set[str]:
    """Return the gangs that lose running pods to another. A pod outside any gang stands for itself."""
    victims = {eviction.victim for eviction in placement.evictions if eviction.preemptor}
    return {pod.application or pod.name for pod in (*cluster.running, *cluster.foreign) if pod.name in victims}
