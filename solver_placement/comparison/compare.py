"""Compares the placements of greedy policies with the optimum, on one input.

A comparison has four stages, which share one time limit:

1. Each policy runs. ``reference.validate`` checks its placement; an invalid one is reported, and not compared.
2. The solver finds the optimum, which gives each policy its gap. A policy is measured only against placements that it
   could have made, so one that evicts other pods, or has other quotas, gets an optimum of its own. A `Yardstick` is
   that question to the solver.
3. The studies say why each policy loses (studies.py).
4. The input is shrunk to a small example of the loss, called a witness (smallest_cases.py).

For example, a policy spreads two pods of 4 GPUs over two nodes of 8, and a pod of 8 GPUs then waits. The optimum admits
all three, so the gap is 1/3. The studies name the second pod's node as the cause.

A *policy* is a function from a cluster to a placement. Its `Contender` has the input with that policy's own
configuration, and `Studies` has the caller's options. The *gap* is the distance from a policy's value to the solver's
bound, which no placement can beat, as a fraction. The *losses* are the study that splits what stays idle by its cause.
"""

# float: seconds only
from __future__ import annotations

import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace
from fractions import Fraction
from functools import cache, partial

from gangproof.runtime.interrupts import interruptible
from reference.cluster import Cluster, Placement
from reference.placement_metrics import idle_resources, measure
from reference.validate import validate
from solver_placement.answer import Objective, Solution, gap
from solver_placement.classes.problem import Unsound
from solver_placement.classes.sizes import check_sizes
from solver_placement.comparison.allowance import Allowance, calls_within
from solver_placement.comparison.lazy_fields import Later, replace_lazily
from solver_placement.comparison.optima import Optima, distinct_questions
from solver_placement.comparison.preferences import (
    helpful_moves,
)
from solver_placement.comparison.results import Comparison, PolicyResult, busy_nodes
from solver_placement.comparison.same_question import is_same_question
from solver_placement.comparison.settings import MANY_NODES, Contender, Studies
from solver_placement.comparison.smallest_cases import with_witnesses
from solver_placement.comparison.studies import Subject, share_of, with_losses, with_same_pods_optimum, with_ties
from solver_placement.comparison.witness import Policy, weight_of
from solver_placement.comparison.yardstick import Yardstick
from solver_placement.objectives.amount import counted_resource, with_resource
from solver_placement.objectives.names import DEFAULT

WITNESS_SHARE = 4
"""1/WITNESS_SHARE of the time is reserved for the witness."""
_OPTIMUM_SHARE = 3
"""However slow the policies were, the optimum gets 1/_OPTIMUM_SHARE of the time. Without it there is no answer."""
_GRACE_SECONDS = 5
"""After a slow policy or optimum, the studies still get this long. That is enough for a small input."""


@dataclass(frozen=True, slots=True, kw_only=True)
class _Run:
    """One run of a policy. ``refusals`` are the validator's objections to its placement."""

    placement: Placement
    objective: Objective
    refusals: tuple[str, ...]
    seconds: float

    @property
    def valid_part(self) -> Placement:
        """The placement, or an empty one if the validator objects to it."""
        return Placement((), ()) if self.refusals else self.placement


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
    runs = {name: _run(contenders[name].cluster, policy) for name, policy in policies.items()}

    # Stage 2. Policies with the same question share one optimum. Without policies, ``cluster`` itself is solved.
    yardsticks = {name: Yardstick(contenders[name].cluster, run.valid_part, objectives) for name, run in runs.items()}
    questions = distinct_questions(yardsticks.values() or [Yardstick(cluster, Placement((), ()), objectives)])
    for_witness = time_limit / WITNESS_SHARE if witness else 0
    for_optima = max(deadline - time.monotonic() - for_witness, time_limit / _OPTIMUM_SHARE)
    for_one_optimum = for_optima / len(questions)
    optima = Optima(list(yardsticks.values()), method, seed, tie_break_limit=studies.tie_break_limit)
    solutions = [optima.of(question, for_one_optimum, most_gangs=studies.most_gangs) for question in questions]

    # The caller keeps ``spare_seconds`` for itself. The losses may run until ``last_start``, even past the deadline.
    deadline -= studies.spare_seconds
    last_start = max(deadline, time.monotonic() + min(time_limit / _OPTIMUM_SHARE, _GRACE_SECONDS))
    measured = []
    for position, (name, yardstick) in enumerate(yardsticks.items()):
        # This only looks up the solution that was found above.
        best = optima.of(yardstick, for_one_optimum)
        result = _measure(name, runs[name], yardstick, best)
        # ``Comparison.solution`` is the optimum of the first policy. One with other quotas or rules carries its own.
        if position > 0 and not is_same_question(cluster, contenders[name].cluster):
            result = replace(result, own_optimum=best)
        subject = Subject(policy=policies[name], contender=contenders[name], yardstick=yardstick, best=best)
        measured.append((result, subject))

    # Stage 3. Every policy needs its gap, so the studies share only what is left after those.
    results = _study_all(
        measured, optima, studies, deadline=deadline, last_start=last_start, calls=calls_within(cluster, time_limit)
    )
    solution = solutions[0]
    # Would moving running pods admit more? That is asked only for the first policy, and only if its optimum is proven.
    moves = None
    if studies.moves and results and results[0].standing.proven and results[0].is_valid:
        seconds = share_of(deadline) - time.monotonic()
        moves = helpful_moves(cluster, results[0].placement, solution, objectives, seconds)
    comparison = Comparison(
        policies=tuple(results),
        solution=solution,
        solution_refusals=tuple(str(violation) for best in solutions for violation in best.refusals),
        solution_metrics=measure(questions[0].cluster, solution.placement),
        witness=None,
        witness_note="the search was skipped",
        moves=moves,
    )
    if not witness:
        return comparison

    # Stage 4
    seconds = max(deadline - time.monotonic(), 0.0)
    if studies.witness_limit is not None:
        seconds = min(seconds, studies.witness_limit)
    seek = partial(with_witnesses, comparison, policies, contenders, seconds=seconds, seed=seed, objectives=objectives)
    return _on_first_read(comparison, seek) if studies.defers_witness else seek()


def _run(cluster: Cluster, policy: Policy) -> _Run:
    began = time.monotonic()
    placement = policy(cluster)
    seconds = time.monotonic() - began
    return _Run(
        placement=placement,
        objective=Objective(weight_of(cluster, placement), placement.nodes_used()),
        refusals=tuple(str(violation) for violation in validate(cluster, placement)),
        seconds=seconds,
    )


def _measure(name: str, run: _Run, yardstick: Yardstick, best: Solution) -> PolicyResult:
    """Return a policy's result with its gaps. Raises Unsound if a valid placement beats the solver's bound."""
    result = PolicyResult(
        name=name,
        placement=run.placement,
        objective=run.objective,
        gap=Fraction(0),
        refusals=run.refusals,
        seconds=run.seconds,
        metrics=None,
    )
    if run.refusals:
        return replace(result, gap=gap(run.objective.weight, best.bound))

    standing, cluster = yardstick.standing(best), yardstick.cluster
    # Objectives are compared in order, one phase each. ``open_phase`` is the first whose value is not the bound. A gap
    # of 0 there means that the value is beyond the bound. That is a fault of the solver if ``yardstick.start`` is set,
    # which is the policy's placement as a solution of the solver's question.
    phase = standing.open_phase
    if yardstick.start and phase and not phase.gap:
        what = "weight" if phase.name == "admission" else phase.name
        raise Unsound(
            f"{name} has {what} {phase.value}, which passes validation, but the solver's bound is {phase.bound}"
        )
    return replace(
        result,
        gap=standing.gap,
        metrics=measure(cluster, run.placement),
        standing=standing,
        idle=idle_resources(cluster, run.placement),
        optimal_idle=idle_resources(cluster, best.placement),
        objective_gaps=yardstick.objective_gaps(best),
        busy_nodes=(busy_nodes(cluster, run.placement), busy_nodes(cluster, best.placement)),
    )


def _study_all(
    measured: Sequence[tuple[PolicyResult, Subject]],
    optima: Optima,
    studies: Studies,
    *,
    deadline: float,
    last_start: float,
    calls: float,
) -> list[PolicyResult]:
    """Run the studies of each valid placement, on an even share of the time that is left.

    The losses may go on after ``deadline``, until ``last_start``. ``calls`` limits their questions to the solver.
    """
    results = []
    overrun = 0.0  # of the previous policy: building a question to the solver cannot be interrupted
    for position, (result, subject) in enumerate(measured):
        if result.is_valid:
            # The optimum may run other pods than the policy, so first make their numbers of nodes comparable.
            result = with_same_pods_optimum(result, subject, studies, share_of(deadline))
            now = time.monotonic()
            policies_left = len(measured) - position
            allowance = Allowance(now + max((last_start - now) / policies_left - overrun, 0), calls)
            # On many nodes even the preparation of a study is slow, so only the first policy may begin one late.
            is_too_late = position > 0 and now > last_start and len(subject.contender.cluster.nodes) > MANY_NODES
            if is_too_late:
                result = replace(result, is_cut_short=studies.losses)
            else:
                result = with_losses(result, subject, studies, allowance)
            # The ties are the other placements that the policy's random choices can give.
            result = with_ties(result, subject, optima, studies, now + (deadline - now) / policies_left)
            overrun = max(time.monotonic() - allowance.deadline, 0)
        results.append(result)
    return results


def _on_first_read(comparison: Comparison, seek: Callable[[], Comparison]) -> Comparison:
    """Return a comparison that seeks its witnesses only when somebody reads one."""
    seek_once = cache(interruptible("the search for a witness")(seek))
    return replace_lazily(
        comparison,
        witness=Later(lambda: seek_once().witness),
        witness_note=Later(lambda: seek_once().witness_note),
        packing_witness=Later(lambda: seek_once().packing_witness),
    )
