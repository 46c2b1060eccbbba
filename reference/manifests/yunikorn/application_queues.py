"""Finds the queue of each YuniKorn application, and says what that rests on.

The first pod asks for a queue, but the placement rules decide, from that wish, the user and the namespace. Under the
stock rules, an application in the namespace ``ml`` that asks for ``root.gpu`` lands in ``root.ml``, with a warning. A
manifest does not show who will submit it, so a queue that depends on the user is a stated assumption.
"""

from reference.cluster import (
    NOBODY,
    Application,
    Caveat,
    Effect,
    Reason,
    ReasonCode,
    User,
)
from reference.manifests.core.index import Index
from reference.manifests.core.objects import is_stored
from reference.manifests.core.pods import Pod
from reference.manifests.yunikorn.labels import (
    queue_label,
)
from reference.manifests.yunikorn.namespaces import Namespace, read_namespace
from reference.manifests.yunikorn.placement import PlacementManager, Submission
from reference.manifests.yunikorn.users import USER_LABEL
from reference.parsing.document import Field


class ApplicationQueues:
    """Applies the placement rules of one configuration."""

    def __init__(self, queues: PlacementManager, index: Index) -> None:
        self._queues = queues
        self._index = index
        self._diagnostics = index.diagnostics
        self._namespaces: dict[str, Namespace] = {}

    def queue_of(self, name: str, pods: list[Pod], user: User) -> str | Reason:
        """Return the queue of an application, or why it has none. ``pods`` are oldest first."""
        first = pods[0]
        # Timestamps have a resolution of one second, so any pod of that second may have been the first.
        label = next(filter(None, (queue_label(pod) for pod in pods if pod.created == first.created)), None)
        asked = label.string() if label else ""
        for other in filter(None, map(queue_label, pods)):
            if other.value != asked:
                self._diagnostics.add(other, "ignoring this queue: the application's first pod decides", "other queue")
        if first.namespace not in self._namespaces:
            self._namespaces[first.namespace] = read_namespace(first.namespace, self._index)
        namespace = self._namespaces[first.namespace]
        is_user_known = not first.is_template or user != NOBODY
        queue = self._queues.place(Submission(asked, user, namespace, is_user_known))
        if isinstance(queue, Reason):
            return self._rejected(name, pods, user, queue, label)
        if not is_user_known and self._queues.depends_on_user(queue):
            text = (
                f"the submitter of {name} is unknown: ACLs are not checked, and rules and limits are those of user "
                f"{NOBODY.name}; set the label {USER_LABEL} to check another user"
            )
            self._diagnostics.caveat(first.source, Caveat(USER_LABEL, text, effects=Effect.ASSUMES))
        if label and not f".{queue}".endswith(f".{asked.lower()}"):
            text = f"application {name} asks for queue {asked}, but the placement rules put it in {queue}"
            self._diagnostics.add(label, text, "placed elsewhere")
        if queue in self._queues.dynamic and not namespace.is_known and is_stored(first.source):
            text = "Namespace objects are missing from the input: their quota annotations would limit dynamic queues"
            self._diagnostics.caveat(first.source, Caveat("Namespace", text, effects=Effect.ASSUMES))
        return queue

    def _rejected(self, name: str, pods: list[Pod], user: User, reason: Reason, label: Field | None) -> str | Reason:
        """Return the hold of an application that no placement rule accepts, or the recovery queue if it runs."""
        first = pods[0]
        depends_on_user = user == NOBODY and self._queues.rules_read_user()
        if depends_on_user and first.is_template:
            text = f"its queue depends on who submits it: set the label {USER_LABEL} on its pods"
            self._diagnostics.caveat(first.source, Caveat(USER_LABEL, f"{name}: {text}", effects=Effect.ASSUMES))
            return Reason(text, ReasonCode.UNSUPPORTED)
        if any(pod.is_bound for pod in pods):
            recovery = self._queues.recovery_queue()
            self._diagnostics.finding(label or first.source, f"application {name} is counted in {recovery}: {reason}")
            return recovery
        if depends_on_user and not is_stored(first.source):
            text = f"{name} is placed as user {NOBODY.name}: set the label {USER_LABEL} to check its real submitter"
            self._diagnostics.caveat(first.source, Caveat(USER_LABEL, text, effects=Effect.ASSUMES))
        return reason

    def note_namespace_quota(self, gang: Application, pod: Pod) -> None:
        """Add a caveat for a gang whose placeholders wait in a queue that its namespace limits."""
        namespace = self._namespaces.get(pod.namespace)
        if namespace and namespace.maximum and gang.queue in self._queues.dynamic:
            text = (
                f"queue {gang.queue} may still have an older maximum: YuniKorn reads the quota annotation of "
                f"namespace {namespace.name} only for a new application"
            )
            self._diagnostics.caveats[Caveat("namespace.quota", text, gang.name, effects=Effect.STALE)] = None
