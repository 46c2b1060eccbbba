"""Keep the verdicts and the outlooks of pending gangs consistent with each other."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace

from gangproof.analysis.diagnosis import Diagnosis, Outlook
from gangproof.analysis.verification.inventory import Inventory, listed
from gangproof.analysis.verification.results import Question, Result, Verdict
from gangproof.analysis.verification.verifier import verify
from reference.cluster import Cluster


def deadlocked(cluster: Cluster, time_limit: float, known: Sequence[Result] = ()) -> dict[str, Diagnosis]:
    """Return a diagnosis for each gang that is deadlocked already. ``known`` are earlier results for this cluster.

    A scheduler run alone hides a deadlock, because it runs past the timeouts.
    """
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


def reconciled(cluster: Cluster, results: Sequence[Result], diagnoses: Iterable[Diagnosis]) -> tuple[Result, ...]:
    """Turn "every gang can start" from HOLDS into UNKNOWN if the scheduler's own run leaves a gang waiting forever.

    The two come from separate code, so a disagreement means that one of them misses something about this cluster.
    """
    holding = {each.question for each in results if each.verdict is Verdict.HOLDS}
    lasting = (Outlook.NEVER, Outlook.STUCK) if Question.DEADLOCK in holding else (Outlook.NEVER,)
    names = [each.gang for each in diagnoses if each.outlook in lasting]
    if not names or Question.NEVER_STARTS not in holding:
        return tuple(results)
    waiting = Inventory(cluster).waiting
    if not (names := [name for name in names if name in waiting]):
        return tuple(results)
    text = f"the scheduler leaves {listed(names)} pending even after the running work has finished"
    return tuple(
        replace(each, verdict=Verdict.UNKNOWN, summary=text, by_design=False)
        if each.question is Question.NEVER_STARTS
        else each
        for each in results
    )
