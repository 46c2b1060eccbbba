"""How Ray's releases differ from the modelled one. Each entry was read from the autoscaler in Ray's published wheels.

The GCS and the raylet were not compared, and failed launches are not modelled.
"""

from collections.abc import Callable, Iterable, Iterator
from typing import Final

from gangproof.analysis.profiles.releases import Difference, Prediction, ReleaseEffect, Releases
from reference.cluster import Caveat, Effect
from reference.manifests.core.releases import version_of
from reference.schedulers.ray.dynamics import demands_of
from reference.schedulers.ray.node import TerminationCause
from reference.schedulers.ray.reply import SchedulingReply
from reference.schedulers.ray.request import IMPLICIT_PREFIX, SchedulingRequest

_Affected = Callable[[SchedulingRequest, SchedulingReply], Iterable[str]]
"""Finds the demand that a difference can affect. An empty name stands for the whole decision."""


def _selecting(request: SchedulingRequest, reply: SchedulingReply) -> list[str]:
    return [each.name for each in demands_of(request) if any(any(b.label_selectors) for b in each.bundles)]


def _only_implicit(request: SchedulingRequest, reply: SchedulingReply) -> Iterator[str]:
    for each in demands_of(request):
        if each.bundles and all(name.startswith(IMPLICIT_PREFIX) for name in each.bundles[0].asked):
            yield each.name


def _launching_by_priority(request: SchedulingRequest, reply: SchedulingReply) -> list[str]:
    return [""] if reply.to_launch and any(each.priority for each in request.node_types.values()) else []


def _keeping_a_minimum(request: SchedulingRequest, reply: SchedulingReply) -> list[str]:
    kinds = {each.node_type for each in reply.to_terminate if each.cause is TerminationCause.IDLE}
    return [""] if any(request.node_types[name].min_workers for name in kinds) else []


def _difference(text: str, source: str, fixed_in: str, effect: ReleaseEffect, since: str = "0.0") -> Difference:
    return Difference(text, f"autoscaler/{source}", (fixed_in,), effect, lambda now: (), (since,))


_DIFFERENCES: Final[dict[Difference, _Affected]] = {
    _difference(
        "ignores label selectors when it launches nodes", "v2/scheduler.py", "2.49.0", ReleaseEffect.BLOCKS
    ): _selecting,
    _difference(
        "ignores the priority of KubeRay's worker groups, so it may launch other node types",
        "_private/kuberay/autoscaling_config.py",
        "2.59.0",
        ReleaseEffect.NODES,
    ): _launching_by_priority,
    _difference(
        "may launch nodes for requests without CPUs or other declared resources, although running nodes have room",
        "v2/scheduler.py",
        "2.60.0",
        ReleaseEffect.NODES,
        since="2.57.0",
    ): _only_implicit,
    _difference(
        "may keep other idle nodes for min_workers", "v2/scheduler.py", "2.60.0", ReleaseEffect.NODES
    ): _keeping_a_minimum,
    _difference(
        "has no idle timeout for nodes that are still starting", "v2/scheduler.py", "2.60.0", ReleaseEffect.NODES
    ): lambda request, reply: [""] if request.pending_idle_timeout_s is not None else [],
}


class _RayReleases(Releases):
    def caveats(self, prediction: Prediction) -> Iterator[Caveat]:
        """Yield nothing: Ray's release does not change where kube-scheduler puts the pods of a RayCluster."""
        yield from ()


RELEASES: Final[Releases] = _RayReleases("Ray", "2.60.0", "ray", tuple(_DIFFERENCES))


def release_caveats(request: SchedulingRequest, reply: SchedulingReply) -> Iterator[Caveat]:
    """Yield what the running release may do differently from ``reply``, the modelled decision."""
    version = version_of(request.release)
    for each in RELEASES.differences_of(version):
        for name in _DIFFERENCES[each](request, reply):
            yield each.effect.caveat(f"{each.sentence(RELEASES.title, version)} ({each.source})", name)
    if text := RELEASES.outside_checked(version):
        yield Caveat("release", text, effects=Effect.ASSUMES)
        # Support for label selectors was added over several releases.
        for name in _selecting(request, reply):
            yield ReleaseEffect.BLOCKS.caveat(f"{text}, and may launch no nodes for its label selector", name)
