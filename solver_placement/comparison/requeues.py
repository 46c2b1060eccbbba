"""Moves under Slurm, which can only requeue a whole job.

The fewest moves may take one pod of a job with 16 GPUs, where two jobs of 2 GPUs would do. So the solver is asked
again while the largest job of its plan stays, and all that are as large. If no plan is left, that job may move.
The result often stops less than the first plan, but is not proved to stop the least.
"""

from collections import Counter
from collections.abc import Callable, Collection, Iterable
from dataclasses import replace
from typing import Final

from reference.cluster import Cluster, Move
from solver_placement.comparison.moves import MovePlan
from solver_placement.comparison.scarce_resource import amount_of

_MAX_TRIALS: Final = 8
"""Each costs a call of the solver. Sizes of jobs mostly double, so these are enough to get down to the smallest."""


def job_sizes(cluster: Cluster, resource: str) -> Counter[str]:
    """Return what each running job holds of the resource, on all its nodes."""
    sizes = Counter[str]()
    for pod in cluster.running:
        sizes[pod.application] += amount_of(resource, pod.resources)
    return sizes


def moves_by_job(cluster: Cluster, moves: Iterable[Move]) -> dict[str, list[Move]]:
    """Return the jobs to requeue, each with those of its pods that get another node."""
    job_of = {pod.name: pod.application for pod in cluster.running}
    jobs: dict[str, list[Move]] = {}
    for move in moves:
        jobs.setdefault(job_of[move.pod], []).append(move)
    return jobs


def stopping_less(
    first: MovePlan, cluster: Cluster, resource: str, plan_keeping: Callable[[Collection[str]], MovePlan]
) -> MovePlan:
    """Return a plan for the gangs of ``first``. ``plan_keeping`` seeks one in which some jobs stay."""
    sizes = job_sizes(cluster, resource)

    def cost(plan: MovePlan) -> tuple[int, int]:
        jobs = moves_by_job(cluster, plan.moves)
        return sum(sizes[job] for job in jobs), len(jobs)

    plans = [first]
    needed = set[str]()
    for _ in range(_MAX_TRIALS):
        avoidable = [job for job in moves_by_job(cluster, plans[-1].moves) if sizes[job] and job not in needed]
        if not avoidable:
            break
        largest = max(avoidable, key=sizes.__getitem__)
        plan = plan_keeping({job for job, size in sizes.items() if size >= sizes[largest]} - needed)
        if plan.gangs == first.gangs:
            plans.append(plan)
        else:
            needed.add(largest)
    return replace(min(plans, key=cost), fewest=first.fewest)
