"""Find Spark drivers that leave no room for any of their executors."""

from __future__ import annotations

from dataclasses import replace

from reference.cluster import Cluster
from reference.cluster.status import Lifetime
from reference.framework import Policy
from solver_placement.explain.drivers import SparkJob, jobs_without_executors
from solver_placement.verification.budget import Budget
from solver_placement.verification.inventory import Inventory, listed
from solver_placement.verification.results import Event, Violation
from solver_placement.verification.runs import Runs


def stuck_drivers(cluster: Cluster, policy: Policy, budget: Budget, at_least: int) -> Violation | None:
    """Start the drivers first. A job that gets an executor can finish, and the others are then tried without it."""
    jobs = jobs_without_executors(cluster)
    while len(jobs) >= at_least:
        drivers = [job.driver for job in jobs]
        executors = sorted(name for job in jobs for name in job.executors)
        runs = Runs(Inventory(_with_staying(cluster, jobs)), policy, budget)
        *_, last = runs.play([drivers, executors], drained=True)
        stuck = [job for job in jobs if job.executors <= last.stuck.keys() and job.driver not in last.stuck]
        if len(stuck) == len(jobs):
            text = f"{listed(drivers, 'leaves', 'leave')} no room for any executor, and cannot finish without one"
            already = all(step.event is not Event.BIND for step in last.steps)
            reasons = {name: last.stuck[name] for name in executors}
            return runs.inventory.violation(text, reasons, last.steps, in_snapshot=already)
        jobs = stuck
    return None


def _with_staying(cluster: Cluster, jobs: list[SparkJob]) -> Cluster:
    names, service = {job.driver for job in jobs}, Lifetime.SERVICE
    return replace(
        cluster,
        running=tuple(replace(pod, lifetime=service) if pod.name in names else pod for pod in cluster.running),
        statuses=tuple(replace(g, lifetime=service) if g.name in names else g for g in cluster.gangs().values()),
    )
