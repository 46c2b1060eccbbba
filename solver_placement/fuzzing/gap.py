"""Measures how far valid placements are from the optimum."""

# float: seconds only
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from fractions import Fraction
from typing import Final

from reference.cluster import Cluster
from reference.cluster.features import RULES, Feature, features
from solver_placement.answer import Solution, Unsound
from solver_placement.classes.sizes import ProblemTooLarge
from solver_placement.comparison.baseline import Baseline
from solver_placement.comparison.witness import Witness, weight_of
from solver_placement.fuzzing.minimise import minimise
from solver_placement.fuzzing.trial import Subject, Trial
from solver_placement.supported import SUPPORTED_FEATURES

_MAX_NODES: Final = 6
_MAX_PODS: Final = 24
_SOLVER_SECONDS: Final = 10.0


@dataclass(frozen=True, slots=True)
class Gap:
    """The weight of the gangs that the policy admits, against the proven optimum, in ``compared`` clusters."""

    compared: int = 0
    suboptimal: int = 0
    mean: Fraction = Fraction(0)
    worst: Fraction = Fraction(0)
    witness: Witness | None = None
    """A minimised cluster with the worst gap."""


def is_comparable(subject: Subject, cluster: Cluster) -> bool:
    """Return whether the solver answers quickly, and the policy has no priorities to put before the weight."""
    pods = sum(group.max_pods for app in cluster.applications for group in app.task_groups)
    if len(cluster.nodes) > _MAX_NODES or pods > _MAX_PODS:
        return False
    has_priorities = len({app.priority for app in cluster.applications}) > 1
    return (
        not (has_priorities and Feature.PRIORITY in subject.features)
        and features(cluster) & RULES <= SUPPORTED_FEATURES
    )


def measure(subject: Subject, trials: Sequence[Trial], should_stop: Callable[[], bool]) -> Gap:
    """Solve the clusters of valid ``trials``. Raises Unsound if a placement is better than the solver's bound."""
    gaps = [(found[0], each) for each in trials if not should_stop() and (found := _gap(each))]
    if not gaps:
        return Gap()
    worst, trial = max(gaps, key=lambda each: (each[0], -sum(app.members for app in each[1].cluster.applications)))
    mean, suboptimal = sum(gap for gap, _ in gaps) / Fraction(len(gaps)), sum(gap > 0 for gap, _ in gaps)
    if not worst:
        return Gap(len(gaps))
    found = _gap(trial)

    def is_as_bad(cluster: Cluster) -> bool:
        nonlocal trial, found
        other = subject.run(cluster)
        if other.kind or (result := _gap(other)) is None or result[0] < (found[0] if found else worst):
            return False
        trial, found = other, result
        return True

    _, is_minimal = minimise(trial.cluster, is_as_bad, should_stop)
    if found is None or found[1] is None or trial.placement is None:
        return Gap(len(gaps), suboptimal, mean, worst)
    weight = weight_of(trial.cluster, trial.placement)
    witness = Witness(subject.name, trial.cluster, trial.placement, weight, found[1], is_minimal, len(gaps))
    return Gap(len(gaps), suboptimal, mean, found[0], witness)


def _gap(trial: Trial) -> tuple[Fraction, Solution | None] | None:
    """Return the gap and the optimum, or None if the optimum is not proved."""
    assert trial.placement is not None
    if len(trial.placement.admitted) == len(trial.cluster.applications):
        return Fraction(0), None
    baseline = Baseline(trial.cluster, trial.placement, ("admission",))
    try:
        best = baseline.solve(time_limit=_SOLVER_SECONDS, workers=1).accepted()
    except ProblemTooLarge:
        return None
    standing, weight = baseline.standing(best), weight_of(trial.cluster, trial.placement)
    if baseline.start and weight > best.bound:
        raise Unsound(f"a valid placement has the weight {weight}, but the solver's bound is {best.bound}")
    return (standing.gap if standing.falls_short else Fraction(0), best) if standing.proven else None
