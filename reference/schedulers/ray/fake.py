"""A fake cloud and GCS with fault injection, for tests, scenarios and simulations.

Requests are only recorded. The caller may apply them late, out of order or never.
"""

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import replace

from reference.schedulers.ray.instance_manager.instance import ManagedInstance
from reference.schedulers.ray.instance_manager.observed import ClusterState, RayNode
from reference.schedulers.ray.instance_manager.provider import CloudError, CloudInstance, CloudUnavailableError


class FakeCloud:
    """A fake ``CloudProvider``.

    The next loop reads ``instances`` and ``errors``. ``launches`` (request, type, count) and ``terminations`` record
    the requests in order. Every call fails while ``is_down``.
    """

    def __init__(self) -> None:
        self.instances: dict[str, CloudInstance] = {}
        self.errors: list[CloudError] = []
        self.launches: list[tuple[str, str, int]] = []
        self.terminations: list[str] = []
        self.is_down = False
        self._made = 0

    def non_terminated(self) -> Mapping[str, CloudInstance]:
        self._check()
        return dict(self.instances)

    def launch(self, shape: Mapping[str, int], request: str) -> None:
        self._check()
        self.launches += [(request, node_type, count) for node_type, count in shape.items()]

    def terminate(self, instances: Sequence[str]) -> None:
        self._check()
        self.terminations += instances

    def poll_errors(self) -> Sequence[CloudError]:
        self._check()
        errors, self.errors = self.errors, []
        return errors

    def _check(self) -> None:
        if self.is_down:
            raise CloudUnavailableError("the cloud does not answer")

    def start(self, node_type: str) -> CloudInstance:
        """Start an instance with a new name: c1, c2 and so on."""
        self._made += 1
        while (name := f"c{self._made}") in self.instances:
            self._made += 1
        self.instances[name] = CloudInstance(name, node_type)
        return self.instances[name]


class FakeGcs:
    """A fake ``Gcs``. Nodes in ``refuses`` reject drains, and ``drained`` records (node, only if idle) for each."""

    def __init__(self) -> None:
        self.nodes: dict[str, RayNode] = {}
        self.cluster = ClusterState()
        self.refuses: set[str] = set()
        self.drained: list[tuple[str, bool]] = []

    def cluster_state(self) -> ClusterState:
        return replace(self.cluster, nodes=tuple(self.nodes.values()))

    def drain(self, node_id: str, only_if_idle: bool) -> bool:
        self.drained.append((node_id, only_if_idle))
        return node_id in self.nodes and node_id not in self.refuses


class FakeInstaller:
    """A fake ``Installs``. By cloud instance, ``fails`` counts the failures to come and ``attempts`` past calls."""

    def __init__(self) -> None:
        self.fails: Counter[str] = Counter()
        self.attempts: Counter[str] = Counter()

    def install(self, instance: ManagedInstance) -> bool:
        self.attempts[instance.cloud_instance] += 1
        self.fails[instance.cloud_instance] -= 1
        return self.fails[instance.cloud_instance] < 0
