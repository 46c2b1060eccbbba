"""Says when a node autoscaler cannot help. It reacts only to pods that exist and that no node fits."""

from collections.abc import Iterator

from gangproof.analysis.profiles.releases import Prediction
from reference.cluster import Caveat, Effect, Reason
from reference.cluster.reasons import CaveatCode


def autoscaler_caveats(now: Prediction) -> Iterator[Caveat]:
    """Yield a caveat for each pending gang that has no such pods, if the cluster has an autoscaler."""
    if any(each.code is CaveatCode.NODE_AUTOSCALER for each in now.cluster.caveats):
        for gang, step in (*_not_enqueued(now), *_not_admitted(now)):
            text = f"the node autoscaler will add no node for {gang}: it has no pods to schedule until {step}"
            yield Caveat.of(CaveatCode.NODE_AUTOSCALER, text, gang, effects=Effect.NONE)


def _not_enqueued(now: Prediction) -> Iterator[tuple[str, str]]:
    settings = now.cluster.settings.volcano
    if settings:
        for each in settings.pod_groups:
            why = now.placement.pending.get(each.name, "") if each.awaits_enqueue else ""
            if Reason.of(why).details.get("refused_by") == "enqueue":
                yield each.name, "Volcano enqueues it, and enqueue counts only the existing nodes"


def _not_admitted(now: Prediction) -> Iterator[tuple[str, str]]:
    if settings := now.cluster.settings.kueue:
        refused = {app.name for app in now.pending()} - {each.application for each in now.placement.flavors}
        checked = {each.name for each in settings.queues if each.admission_checks}  # a check may ask for nodes
        for each in settings.workloads:
            if each.name in refused and not each.admission and each.queue not in checked:
                yield each.name, "Kueue admits it"
