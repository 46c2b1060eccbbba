"""Writes the commands that wait until evicted pods are gone and replaced.

A replacement's name is not known in advance, so they wait until its owner has as many pods as in the snapshot.
"""

import shlex
from collections import Counter
from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple

from gangproof.analysis.editing.shell import KubectlLine
from gangproof.systems.moves.following import Evicted
from gangproof.systems.moves.pods import BoundPods
from reference.cluster import RunningPod
from reference.cluster.harm import is_ready, service_of
from reference.cluster.owners import PodOrigin

_WAIT_SECONDS: Final = 900
"""A Job waits for up to ten minutes before it replaces a pod."""
CHECK_SECONDS: Final = 10
"""For what should be true already."""
_WITH_READY_REPLICAS: Final = ("replicaset.apps", "statefulset.apps")
_READINESS_AND_OWNERS: Final = (
    'jsonpath={range .items[*]}{.status.conditions[?(@.type=="Ready")].status}'
    r'{range .metadata.ownerReferences[*]} {.kind}/{.name} {end}{"\n"}{end}'
)
_JOB_LACKS_NO_POD: Final = (
    "{.status.succeeded}+0 > 0 && {.status.ready}+0 >= {.status.active}+0"
    " && {.status.ready}+0 + {.status.succeeded}+0 >= {.spec.completions}+0"
    '{range .status.conditions[?(@.type=="Complete")]} || 1{end}'
)
"""A Job needs fewer pods as they succeed. kubectl makes shell arithmetic of this, in which a missing field is 0."""
_ASK_THE_USER: Final = (
    "(until echo 'Type yes when the evicted pods without an owner run again.'; read -r reply || exit;"
    ' [ "$reply" = yes ]; do :; done)'
)


class _Owner(NamedTuple):
    namespace: str
    group: str
    kind: str
    name: str

    @property
    def resource(self) -> str:
        return f"{self.kind.lower()}.{self.group}"


class Waits:
    """The waits of one plan. Call ``after`` for each batch in order, because pods that never return add up."""

    def __init__(self, bound: BoundPods, kubectl: KubectlLine) -> None:
        self._bound = bound
        self._kubectl = kubectl
        staying = [pod for pod in bound.by_name.values() if not pod.is_terminating]
        self._bound_pods = Counter(map(_owner, staying))
        self._ready_pods = Counter(map(_owner, filter(is_ready, staying)))

    def until(self, condition: str, *objects: str, seconds: int = _WAIT_SECONDS) -> str:
        """Return a call of ``kubectl wait``."""
        return self._kubectl("wait", *objects, f"--for={condition}", f"--timeout={seconds}s")

    def until_gone(self, pod: RunningPod) -> str:
        """The replacement may have the same name, as in a StatefulSet, but it has another node.

        ``kubectl wait --for=delete`` would follow that replacement, because it watches by name alone.
        """
        selector = f"--field-selector=metadata.name={pod.name.partition('/')[2]},spec.nodeName={pod.node}"
        grace = pod.origin.grace_seconds if pod.origin else 0
        listing = self._kubectl("get", "pods", "-n", pod.namespace, selector, "-o", "name")
        return _poll(f'pods=$({listing}) && [ -z "$pods" ]', _WAIT_SECONDS + grace)

    def service_checks(self, pods: Sequence[RunningPod]) -> Iterator[str]:
        """If a service has lost a replica since the snapshot, one of the pods may now be its last."""
        for owner, pod in {_owner(pod): pod for pod in pods if service_of(pod)}.items():
            if owner and pod.origin and self._ready_pods[owner]:
                yield self._until_ready(owner, pod.origin, CHECK_SECONDS)

    def after(self, batch: Evicted) -> Iterator[str]:
        """Yield the waits that follow the evictions of a batch."""
        self._bound_pods.subtract(map(_owner, batch.lost))
        self._ready_pods.subtract(map(_owner, filter(is_ready, batch.lost)))
        yield from (self.until_gone(pod) for pod in dict.fromkeys((*batch.pods, *batch.lost)) if pod.origin)
        if batch.returning:
            yield "sleep 2"  # until the owners no longer count the old pods
        is_restart = any(map(self._bound.restarts_others, batch.pods))  # it may delete the owner too, for a moment
        for owner, pod in {_owner(pod): pod for pod in batch.returning if pod.origin}.items():
            if owner is None or pod.origin is None:
                yield _ASK_THE_USER
            elif owner.resource == "job.batch":
                yield _poll(self._job_is_whole(owner, pod.origin))
            elif not service_of(pod):
                yield _poll(self._has_bound_pods(owner, pod.origin))
            elif pod.origin.is_steady and not is_restart:
                yield self._until_ready(owner, pod.origin, _WAIT_SECONDS)
            else:
                yield _poll(f"{self._has_bound_pods(owner, pod.origin)} && {self._has_ready_pods(owner)}")

    def _until_ready(self, owner: _Owner, origin: PodOrigin, seconds: int) -> str:
        if owner.resource not in _WITH_READY_REPLICAS or not origin.is_steady:
            return _poll(self._has_ready_pods(owner), seconds)
        # kubectl wait tests equality, and so misses a service that has grown.
        target = f"{owner.resource}/{owner.name}"
        query = self._kubectl("get", "-n", owner.namespace, target, "-o", "jsonpath={.status.readyReplicas}")
        return _poll(f'ready=$({query}) && [ "${{ready:-0}}" -ge {self._ready_pods[owner]} ]', seconds)

    def _job_is_whole(self, job: _Owner, origin: PodOrigin) -> str:
        formula = f"jsonpath={{.status.ready}}+0 >= {self._bound_pods[job]} || {_JOB_LACKS_NO_POD}"
        query = self._kubectl("get", "-n", job.namespace, f"{job.resource}/{job.name}", "-o", formula)
        is_ready_again = f"formula=$({query}) && [ $((${{formula:-0}})) = 1 ]"
        return is_ready_again if origin.is_steady else f"{is_ready_again} || {self._has_bound_pods(job, origin)}"

    def _has_bound_pods(self, owner: _Owner, origin: PodOrigin) -> str:
        """A pod that succeeds meanwhile is not replaced, so it still counts."""
        return f"[ $({self._pods_of(owner)} | wc -l) -ge {self._bound_pods[owner] + origin.succeeded} ]"

    def _has_ready_pods(self, owner: _Owner) -> str:
        return f"[ $({self._pods_of(owner)} | grep -c '^True') -ge {self._ready_pods[owner]} ]"

    def _pods_of(self, owner: _Owner) -> str:
        selector = "--field-selector=spec.nodeName!=,status.phase!=Failed"
        listing = self._kubectl("get", "pods", "-n", owner.namespace, selector, "-o", _READINESS_AND_OWNERS)
        return f"{listing} | grep -F {shlex.quote(f' {owner.kind}/{owner.name} ')}"


def _poll(test: str, seconds: int = _WAIT_SECONDS) -> str:
    give_up = "{ echo 'Timed out waiting for pods.' >&2; exit 1; }"
    return f"(n=0; until {test}; do [ $((n += 5)) -le {seconds} ] || {give_up}; sleep 5; done)"


def _owner(pod: RunningPod) -> _Owner | None:
    origin = pod.origin
    return _Owner(pod.namespace, origin.group, origin.kind, origin.name) if origin and origin.name else None
