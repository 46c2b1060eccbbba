"""A gang as the shim tracks it: which of its pods are bound, and which it still has to ask for.

A gang in a snapshot may have some pods bound already. If it needs 4 workers and has one bound real pod and one bound
placeholder, then 2 are left to place, ``needed`` is 4, and ``real_pods`` is 3: those 2, and one for the placeholder.
"""

from collections import Counter
from collections.abc import Container, Sequence
from dataclasses import dataclass, field, replace

from reference.cluster import Application, RunningPod, TaskGroup
from reference.cluster.reasons import Reason
from reference.schedulers.yunikorn.current.messages import Allocation


@dataclass(slots=True, eq=False)
class Gang:
    """``application`` is the part of the gang that was left to place. Pods are known by their keys in the core."""

    application: Application
    bound: dict[str, Allocation] = field(default_factory=dict)
    timed_out: Reason | None = None
    preempted: Reason | None = None
    rejected: Reason | None = None
    """These three say why, if that has happened to the gang."""
    groups: dict[str, TaskGroup] = field(default_factory=dict)
    """The task groups of the whole gang."""
    needed: Counter[str] = field(default_factory=Counter)
    """By task group, the bound real pods with which the gang is admitted."""
    real_pods: Counter[str] = field(default_factory=Counter)
    """By task group, the real pods that the shim has not asked for yet."""
    asks: list[str] = field(default_factory=list)
    recovered: set[str] = field(default_factory=set)
    """The keys of the snapshot's pods, and of the pods that replaced them on the same node."""
    unreserved: int = 0
    """How many more placeholders the shim waits for."""

    def missing(self) -> Counter[str]:
        """Return by task group how many real pods the gang lacks."""
        return self.needed - Counter(pod.task_group for pod in self.bound.values() if not pod.placeholder)

    @property
    def is_running(self) -> bool:
        """Whether enough real pods are bound, and at least one pod is new since the snapshot."""
        return not self.bound.keys() <= self.recovered and not self.missing()

    def new_pods(self) -> list[Allocation]:
        """Return the bound pods that the snapshot does not have."""
        return [pod for key, pod in self.bound.items() if key not in self.recovered]


def track_gang(
    app: Application, whole: Application, pods: Sequence[RunningPod], undersized: Container[tuple[str, str]]
) -> Gang:
    """Start to track ``app``, which is what is left of the gang ``whole`` beside its bound ``pods``.

    ``undersized`` has the (gang, task group) pairs whose placeholders are too small for any real pod to replace.
    """
    left = {group.name: group for group in app.task_groups}
    groups = {group.name: group for group in whole.task_groups} if pods else dict(left)
    gang = Gang(app, groups=groups)
    for name, group in left.items():
        defined = groups.get(name, group)
        groups[name] = group if defined is group else replace(group, min_member=defined.min_member, size=defined.size)
        gang.real_pods[name] = group.max_pods
    for name, group in groups.items():
        bound = [pod for pod in pods if pod.task_group == name]
        if (app.name, name) in undersized:
            bound = [pod for pod in bound if not pod.is_placeholder]
        gang.real_pods[name] += sum(pod.is_placeholder for pod in bound)
        unplaced = left[name].min_member if name in left else 0
        gang.needed[name] = len(bound) + unplaced if unplaced else min(len(bound), group.min_member)
    return gang
