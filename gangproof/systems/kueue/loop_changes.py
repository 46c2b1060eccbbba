"""The changes of ClusterQueues that may end a preemption loop, those that give up the least preemption first."""

from collections.abc import Collection, Iterator
from dataclasses import replace
from functools import partial
from typing import Final, NamedTuple

from gangproof.analysis.profiles.profile import SettingsChange
from gangproof.runtime.english import plural
from reference.cluster import Cluster, Settings
from reference.cluster.settings.kueue import KueueSettings, PreemptionPolicy, QueueSpec
from reference.errors import series

_NEVER: Final = PreemptionPolicy.NEVER


class PreemptionLimit(NamedTuple):
    """A stricter ``preemption`` of a ClusterQueue."""

    text: str
    borrow: PreemptionPolicy = PreemptionPolicy.ANY
    reclaim: PreemptionPolicy = PreemptionPolicy.ANY
    within: PreemptionPolicy = PreemptionPolicy.ANY

    def applied_to(self, queue: QueueSpec) -> QueueSpec:
        """Return the queue with policies that are at most these."""
        return replace(
            queue,
            borrow_within_cohort=_stricter(queue.borrow_within_cohort, self.borrow),
            reclaim_within_cohort=_stricter(queue.reclaim_within_cohort, self.reclaim),
            within_cluster_queue=_stricter(queue.within_cluster_queue, self.within),
        )


PREEMPTION_LIMITS: Final = (
    PreemptionLimit("remove preemption.borrowWithinCohort from", borrow=_NEVER),
    PreemptionLimit("set preemption.reclaimWithinCohort to LowerPriority in", reclaim=PreemptionPolicy.LOWER_PRIORITY),
    PreemptionLimit("set preemption.withinClusterQueue to Never in", within=_NEVER),
    # Kueue refuses borrowWithinCohort without reclaimWithinCohort.
    PreemptionLimit("leave only withinClusterQueue in the preemption of", borrow=_NEVER, reclaim=_NEVER),
)
_STRICTEST_FIRST: Final = (
    _NEVER,
    PreemptionPolicy.LOWER_PRIORITY,
    PreemptionPolicy.LOWER_OR_NEWER_EQUAL_PRIORITY,
    PreemptionPolicy.ANY,
)


def loop_changes(cluster: Cluster, gangs: Collection[str]) -> Iterator[SettingsChange]:
    """Yield each limit for each queue of the gangs that it changes, and then for all of those."""
    settings = cluster.settings.kueue or KueueSettings()
    names = {each.queue for each in settings.workloads if each.name in gangs}
    for limit in PREEMPTION_LIMITS:
        queues = [each.name for each in settings.queues if each.name in names and limit.applied_to(each) != each]
        choices = [[name] for name in queues]
        if queues[1:]:
            choices.append(queues)
        for own in choices:
            shown = series((name.rpartition(".")[2] for name in own), len(own))
            yield f"{limit.text} {plural('ClusterQueue', len(own))} {shown}", partial(_limited, limit, own)


def _stricter(first: PreemptionPolicy, second: PreemptionPolicy) -> PreemptionPolicy:
    return min(first, second, key=_STRICTEST_FIRST.index)


def _limited(limit: PreemptionLimit, names: Collection[str], settings: Settings) -> Settings:
    assert settings.kueue is not None
    queues = tuple(limit.applied_to(each) if each.name in names else each for each in settings.kueue.queues)
    return replace(settings, kueue=replace(settings.kueue, queues=queues))
