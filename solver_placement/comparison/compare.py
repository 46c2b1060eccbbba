"""Compares the placements of greedy policies with the optimum, on one input.

A *policy* is a function from a cluster to a placement. A comparison has four stages, which share one time limit:

1. Each policy runs. ``reference.validate`` checks its placement; an invalid one is reported, and not compared.
2. The solver finds the optimum, and a bound that no placement can beat. A policy's *gap* is its distance from that.
   It is measured only against placements that it could have made, so one that evicts other pods, or has other quotas,
   gets an optimum of its own. A `Baseline` is that question to the solver.
3. The *studies* say why each policy loses. The main one, the *losses*, splits what stays idle by its cause.
4. The input is shrunk to a small example of the loss, called a *witness*.

For example, a policy spreads two pods of 4 GPUs over two nodes of 8, and a pod of 8 GPUs then waits. The optimum admits
all three, so the gap is 1/3. The studies name the second pod's node as the cause.

A policy's `Contender` has the input with that policy's own configuration. `Studies` says which studies the caller
wants, and how much of the time limit it has spent already, or wants to have left.
"""

# float: seconds only
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cache, partial

from gangproof.runtime.interrupts import interruptible
from reference.cluster import Cluster, Placement
from reference.placement_metrics import measure
from solver_placement.classes.sizes import check_sizes
from solver_placement.comparison.allowance import Allowance, calls_within
from solver_placement.comparison.baseline import Baseline
from solver_placement.comparison.lazy_fields import Later, replace_lazily
from solver_placement.comparison.measuring import TimedRun, result_of, timed_run
from solver_placement.comparison.optima import Optima, distinct_questions
from solver_placement.comparison.preferences import helpful_moves
from solver_placement.comparison.results import Comparison, PolicyResult
from solver_placement.comparison.same_question import is_same_question
from solver_placement.comparison.settings import MANY_NODES, Contender, Studies
from solver_placement.comparison.smallest_cases import with_witnesses
from solver_placement.comparison.studies import Subject, share_of, with_losses, with_same_pods_optimum, with_ties
from solver_placement.comparison.witness import Policy
from solver_placement.objectives.amount import counted_resource, with_resource
from solver_placement.objectives.names import DEFAULT

WITNESS_SHARE = 4
"""1/WITNESS_SHARE of the time is reserved for the witness."""
_OPTIMUM_SHARE = 3
"""However slow the policies were, the optimum gets 1/_OPTIMUM_SHARE of the time. Without it there is no answer."""
_GRACE_SECONDS = 5
"""After a slow policy or optimum, the studies still get this long. That is enough for a small input."""


@dataclass(frozen=True, slots=True, kw_only=True)
class _StudyBudget:
    """What the studies of all policies share. The times are values of ``time.monotonic``."""

    deadline: float
    losses_deadline: float
    """The study of the losses gives the answer its cause, so it may go on until this later time."""
    calls: float
    """How often one study may call the solver."""


def compare(
    cluster: Cluster,
    policies: Mapping[str, Policy],
    time_limit: float = 60.0,
    *,
    method: str = "auto",
    seed: int = 0,
    objectives: Sequence[str] = (),
    witness: bool = True,
    contenders: Mapping[str, Contender] | None = None,
    studies: Studies | None = None,
) -> Comparison:
    """Run each of ``policies`` (name -> scheduler) on ``cluster``, and the solver from the best of their placements.

    Policies that evict different pods, or that have other quotas in ``contenders``, are each measured against their
    own optimum; ``solution`` is that of the first.
    ``time_limit`` is in seconds, for everything; a policy is not interrupted, the optimum has at least a third of the
    time, and the losses have a few seconds. Raises what ``solve`` raises, and Unsound if a valid placement is beyond
    the solver's bound.
    """
    check_sizes(cluster.applications)
    studies = studies or Studies()
    deadline = time.monotonic() + time_limit - studies.spent_seconds
    # The objective ``amount`` and the losses count one resource: the one that the caller names, or the scarce one.
    objectives = with_resource(objectives, cluster, studies.resource) or DEFAULT
    studies = replace(studies, resource=studies.resource or counted_resource(*objectives))
    # A policy without a configuration of its own runs on ``cluster`` as it is.
    contenders = {name: (contenders or {}).get(name) or Contender(cluster) for name in policies}

    # Stage 1
    runs = {name: timed_run(contenders[name].cluster, policy) for name, policy in policies.items()}

    # Stage 2. Policies with the same question share one optimum. Without policies, ``cluster`` itself is solved.
    baselines = {name: Baseline(contenders[name].cluster, run.valid_part, objectives) for name, run in runs.items()}
    questions = distinct_questions(baselines.values() or [Baseline(cluster, Placement((), ()), objectives)])
    seconds = _seconds_for_optima(time_limit, deadline, has_witness=witness) / len(questions)
    optima = Optima(list(baselines.values()), method, seed, tie_break_limit=studies.tie_break_limit)
    solutions = [optima.of(question, seconds, most_gangs=studies.most_gangs) for question in questions]
    subjects = {
        # `Optima` remembers its solutions, so nothing is solved again.
        name: Subject(policy=policies[name], contender=contenders[name], baseline=own, best=optima.of(own, seconds))
        for name, own in baselines.items()
    }

    # Stage 3. Every policy needs its gap, so the studies share only what is left after those.
    budget = _study_budget(cluster, time_limit, deadline - studies.spare_seconds)
    results = _with_gaps(cluster, runs, subjects)
    results = _with_studies(results, subjects, optima, studies, budget)
    moves = None
    # Would moving running pods admit more? That is asked only for the first policy, and only if its optimum is proven.
    if studies.moves and results and results[0].standing.proven and results[0].is_valid:
        seconds = share_of(budget.deadline) - time.monotonic()
        moves = helpful_moves(cluster, results[0].placement, solutions[0], objectives, seconds)
    comparison = Comparison(
        policies=tuple(results),
        solution=solutions[0],
        solution_refusals=tuple(str(violation) for best in solutions for violation in best.refusals),
        solution_metrics=measure(questions[0].cluster, solutions[0].placement),
        witness=None,
        witness_note="the search was skipped",
        moves=moves,
    )
    if not witness:
        return comparison

    # Stage 4
    seconds = max(budget.deadline - time.monotonic(), 0.0)
    if studies.witness_limit is not None:
        seconds = min(seconds, studies.witness_limit)
    seek = partial(with_witnesses, comparison, policies, contenders, seconds=seconds, seed=seed, objectives=objectives)
    return _on_first_read(comparison, seek) if studies.defers_witness else seek()


def _seconds_for_optima(time_limit: float, deadline: float, *, has_witness: bool) -> float:
    """Return the time that is left, without that of the witness, but at least the optimum's own share."""
    for_witness = time_limit / WITNESS_SHARE if has_witness else 0
    return max(deadline - time.monotonic() - for_witness, time_limit / _OPTIMUM_SHARE)


def _study_budget(cluster: Cluster, time_limit: float, deadline: float) -> _StudyBudget:
    grace = min(time_limit / _OPTIMUM_SHARE, _GRACE_SECONDS)
    losses_deadline = max(deadline, time.monotonic() + grace)
    return _StudyBudget(deadline=deadline, losses_deadline=losses_deadline, calls=calls_within(cluster, time_limit))


def _with_gaps(cluster: Cluster, runs: Mapping[str, TimedRun], subjects: Mapping[str, Subject]) -> list[PolicyResult]:
    """Measure each policy's run against its optimum."""
    results: list[PolicyResult] = []
    for name, subject in subjects.items():
        result = result_of(name, runs[name], subject.baseline, subject.best)
        # ``Comparison.solution`` is the optimum of the first policy. A later one with other quotas carries its own.
        if results and not is_same_question(cluster, subject.contender.cluster):
            result = replace(result, own_optimum=subject.best)
        results.append(result)
    return results


def _with_studies(
    results: Sequence[PolicyResult],
    subjects: Mapping[str, Subject],
    optima: Optima,
    studies: Studies,
    budget: _StudyBudget,
) -> list[PolicyResult]:
    """Run the studies of each valid placement, on an even share of the time that is left."""
    studied = []
    # Building a question to the solver cannot be interrupted. Each policy is expected to overrun like the one before.
    overrun = 0.0
    for position, result in enumerate(results):
        if not result.is_valid:
            studied.append(result)
            continue
        subject = subjects[result.name]
        # The optimum may run other pods than the policy, so first make their numbers of nodes comparable.
        result = with_same_pods_optimum(result, subject, studies, share_of(budget.deadline))

        now = time.monotonic()
        policies_left = len(results) - position
        losses_end = now + max((budget.losses_deadline - now) / policies_left - overrun, 0)
        # On many nodes even the preparation of a study is slow, so only the first policy may begin one late.
        has_many_nodes = len(subject.contender.cluster.nodes) > MANY_NODES
        if has_many_nodes and position > 0 and now > budget.losses_deadline:
            result = replace(result, is_cut_short=studies.losses)
        else:
            result = with_losses(result, subject, studies, Allowance(deadline=losses_end, calls=budget.calls))

        # The ties are the other placements that the policy's random choices can give.
        ties_end = now + (budget.deadline - now) / policies_left
        studied.append(with_ties(result, subject, optima, studies, ties_end))
        overrun = max(time.monotonic() - losses_end, 0)
    return studied


def _on_first_read(comparison: Comparison, seek: Callable[[], Comparison]) -> Comparison:
    """Return a comparison that seeks its witnesses only when somebody reads one. `Later` is such a lazy field."""
    seek_once = cache(interruptible("the search for a witness")(seek))
    return replace_lazily(
        comparison,
        witness=Later(lambda: seek_once().witness),
        witness_note=Later(lambda: seek_once().witness_note),
        packing_witness=Later(lambda: seek_once().packing_witness),
    )
