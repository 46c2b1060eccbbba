"""Builds a ``Prover`` from the model alone, without the search."""

import functools
from collections.abc import Callable
from typing import NamedTuple

from gangproof.analysis.profiles.registry import default_policy, profile_of, scheduler_of
from gangproof.analysis.proofs.prover import Prover
from gangproof.analysis.verification.budget import Budget
from gangproof.analysis.verification.inventory import Inventory, at_worst, may_stay
from reference.cluster import Cluster
from reference.cluster.fewer_features import reduce_with_caveats
from reference.dynamics import Action, Event, Model


def model_of(cluster: Cluster) -> Model:
    return Model(cluster, scheduler_of(default_policy(cluster)))


def prover_of(cluster: Cluster, starts_alone: Callable[[str], bool] | None = None) -> Prover:
    profile, model = profile_of(cluster.system), model_of(cluster)
    reduced, _ = reduce_with_caveats(at_worst(model), model.scheduler.policy.supported(), default_policy(cluster))

    @functools.cache
    def run_alone(gang: str) -> bool:
        state = model.initial
        kept = {state.gangs[gang].workload, *(n for n in state.members if may_stay(model, n) and state.pods_of(n))}
        alone = state.without_workloads(state.members.keys() - kept).changed()
        return model.next_state(alone, Action(Event.CYCLE)).has_started(gang)

    rules = profile.rules(Inventory(reduced))
    return Prover(model, rules, profile.counting, starts_alone or run_alone)


class Answers(NamedTuple):
    waiting: set[str]
    holding: set[str]
    deadlocked: set[str]


def answers(cluster: Cluster, *, solve: bool = True) -> Answers:
    """Return what the proofs leave open."""
    prover, budget = prover_of(cluster), Budget(600, 0)
    return Answers(
        set(prover.may_wait(budget, solve=cluster.gangs() if solve else ())),
        set(prover.may_hold(budget, solve=solve)),
        set(prover.may_deadlock(budget, solve=solve)),
    )
