"""Compares the placeholders of a live gang with their timeout, after which YuniKorn should remove them.

With a timeout of 60 s, a placeholder that was bound an hour ago should be gone. If it is still there, no timer will
remove it, and an answer must not count on its room. The *real* pods are those that are no placeholders.
"""

from reference.errors import series
from reference.manifests.assembly.builder import ClusterBuilder
from reference.manifests.core.index import Index
from reference.manifests.core.leftovers import started_at
from reference.manifests.core.objects import timestamp
from reference.manifests.core.pods import Pod
from reference.manifests.core.releases import last_start
from reference.manifests.core.templates import at
from reference.manifests.yunikorn.labels import (
    POLICY,
    is_placeholder,
    task_group_name,
)
from reference.manifests.yunikorn.task_groups import (
    read_policy,
)


def leftover_placeholders(name: str, pods: list[Pod], builder: ClusterBuilder) -> set[Pod]:
    """Report a timeout of the application ``name`` that is long overdue. Return the placeholders that no pod awaits."""
    bound = [pod for pod in pods if is_placeholder(pod) and pod.is_bound and not pod.is_terminating]
    if not bound:
        return set()
    real = [pod for pod in pods if not is_placeholder(pod)]
    has_started = any(pod.node for pod in real)
    # The timer starts with the first binding. A gang that still reserves may have waited long for that.
    bindings = (started_at(pod) or (pod.created if has_started else None) for pod in bound)
    first_binding = min(filter(None, bindings), default=None)
    if first_binding is None:
        return set()
    policy = next(filter(None, (pod.annotations.first(POLICY) for pod in pods)), None)
    _, timeout = read_policy(policy, builder.diagnostics)
    leftovers = builder.collection.derived.leftovers
    timer_start = max(first_binding, last_start(builder.index, "yunikorn"))
    ago = leftovers.overdue(bound, timer_start, timeout)
    if not ago:
        return set()
    event = f"the placeholder timeout of {name} passed"
    if any(pod.is_waiting for pod in real) and not has_started:
        names = series([pod.full_name for pod in bound], 3)
        advice = ago.advice("delete the job and submit it again")
        leftovers.note(f"{event} {ago}, and has not removed {names}: {advice}", name)
        return set()
    awaited = {task_group_name(pod) for pod in real if pod.is_waiting}
    unused = [pod for pod in bound if task_group_name(pod) not in awaited]
    if unused:
        leftovers.add(unused, event, ago)
    return set(unused)


def age_at_restart(pods: list[Pod], index: Index) -> int:
    """Return the seconds that YuniKorn took off a gang's timeout when it restarted (adjustTimeout).

    That is 0 for a gang that came after the restart, or whose timer was running by then.
    """
    restart = last_start(index, "yunikorn")
    created = min((pod.created or 0 for pod in pods), default=0)
    bindings = (timestamp(at(pod.source, "status", "startTime")) or 0 for pod in pods if pod.is_bound)
    if not 0 < created < restart or any(binding < restart for binding in bindings):
        return 0
    return (restart - created) // 1_000_000  # times are in microseconds
