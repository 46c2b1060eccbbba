"""The core with node and application removal, which the design document leaves out.

Removing a node is reported as a release of each placeholder on it, and the end of each real pod. A deleted application
is forgotten with all its asks and pods, in any state.
"""

from reference.cluster import Application, Cluster, Node, RunningPod
from reference.cluster.cards import occupied_by
from reference.schedulers.yunikorn.core import Core
from reference.schedulers.yunikorn.events import Record
from reference.schedulers.yunikorn.options import Options
from reference.schedulers.yunikorn.queues import Queues
from reference.schedulers.yunikorn.state import ApplicationState


class ChangingCore(Core):
    """Starts with the queues of ``cluster``, and no nodes or applications."""

    def __init__(self, cluster: Cluster, options: Options | None = None) -> None:
        super().__init__(Cluster((), cluster.queues, ()), options)
        self.cluster = cluster
        self.queues = Queues(Cluster((), cluster.queues, (), cluster.running))
        self._start = {node.name: (node, list[RunningPod]()) for node in cluster.nodes}
        for pod in cluster.running:
            self._start[pod.node][1].append(pod)
        self._there: dict[str, Node] = {}

    def know(self, application: Application) -> None:
        """Allow ``application`` to be submitted."""
        self._known[application.name] = application

    def add_node(self, node: Node) -> None:
        """Add a node. One of the initial cluster comes with its running pods."""
        first, pods = self._start.get(node.name, (None, []))
        self.nodes.add(occupied_by(node, pods) if first is node else node)
        self.queues.resize(node.capacity, 1)
        self._there[node.name] = node
        self.epoch += 1

    def remove_node(self, node: str) -> list[tuple[Record, int]]:
        """Remove a node. Return a record for each of its pods, with the key of its parked real ask or 0."""
        self.nodes.remove(node)
        self.queues.resize(self._there.pop(node).capacity, -1)
        records = []
        for app in list(self.applications.values()):
            for pod in [pod for pod in app.allocations() if pod.node == node]:
                parked = pod.parked.key if pod.parked else 0
                if pod.placeholder:
                    pod.marked = True
                    records.append((self.confirm_release(app.name, pod.key), parked))
                else:
                    records.append((self.finish_pod(app.name, pod.key), 0))
        return records

    def remove_application(self, name: str) -> None:
        """Delete an application with its pods."""
        app = self.applications.get(name)
        if app is None or app.state.is_terminal:
            return
        if app.begun:
            self.queues.owe(app.leaf, app.owed(), -1)
        for pod in list(app.allocations()):
            self._drop(app, pod)
        self._end(app, ApplicationState.KILLED)
