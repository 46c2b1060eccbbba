"""Diagnose the gangs of a deadlocked snapshot. A scheduler run alone hides this, because it runs past the timeouts."""

from __future__ import annotations

from collections.abc import Sequence

from reference.cluster import Cluster
from solver_placement.explain.diagnosis import Diagnosis, Outlook
from solver_placement.verification.inventory import Inventory, listed
from solver_placement.verification.results import Question, Result
from solver_placement.verification.verifier import verify


def deadlocked(cluster: Cluster, time_limit: float, known: Sequence[Result] = ()) -> dict[str, Diagnosis]:
    """Return a diagnosis for each gang that is deadlocked already. ``known`` are earlier results for this cluster."""
    now = Inventory(cluster)
    if len(now.holders) < 2 or not cluster.system:
        return {}
    results = known or verify(cluster, questions=[Question.DEADLOCK], time_limit=time_limit).results
    found = {}
    for violation in (v for each in results if each.question is Question.DEADLOCK for v in each.violations):
        names = [name for name in violation.reasons if name in now.holders] if violation.in_snapshot else []
        timed = [now.left[name] for name in names if all(pod.is_placeholder for pod in now.pods[name])]
        advice = f"No. {listed(names)} are deadlocked until one is deleted"
        if timed:
            seconds = min(app.placeholder_timeout_seconds for app in timed)
            advice += f", or loses its placeholders to a timeout ({seconds} s)"
        for name in names:
            gang, reason = now.gangs[name], violation.reasons[name]
            found[name] = Diagnosis(
                name, reason, Outlook.STUCK, f"{advice}.", gang.message, len(now.pods[name]), gang.minimum
            )
    return found
