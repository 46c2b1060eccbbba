"""Each worker group of a Ray cluster as an instance of the ray spec: its instances, the loop, a cloud that fails."""

from __future__ import annotations

from collections.abc import Iterator

from gangproof.review.instances.abstraction import Abstraction
from reference.schedulers.ray import NodeKind, SchedulingRequest
from specs.loading import build_spec

_DROPPED = (
    "sizes: at most two workers; the check keeps whether the group has a minimum and whether it can grow beyond it",
    "other worker groups, the head, the maximum of the whole cluster",
    "your demand and instances: the cluster starts empty, and up to two jobs come and go, each taking a whole node",
    "the version: the spec follows Ray 2.60 (edition=seed is 2.48)",
    "timeouts and upscaling speed: a node may count as idle at any time; a launch times out only if it is lost",
    "drains by others and changes of the maximum: off; add drains=true or reconfigure=true to the command",
)
_RACE = (
    "falling below min_workers is a race in Ray 2.60, not a mistake in these files. It can hit any group with "
    "0 < minimum < maximum when a drain outlasts a loop, and lasts until a new node is up "
    "(specs/ray/findings/minimum-drains.md)"
)


def abstractions(request: SchedulingRequest, kuberay: bool) -> Iterator[Abstraction]:
    """An instance for each worker group that may have nodes."""
    heads = {each.node_type for each in request.instances if each.kind is NodeKind.HEAD}
    for name, group in request.node_types.items():
        if group.max_workers <= (name in heads):
            continue
        most = min(group.max_workers, 2)
        least = most if group.min_workers >= group.max_workers else min(group.min_workers, 1)
        dropped: tuple[str, ...] = _DROPPED
        if 0 < least < most and group.idle_timeout_s is None and request.idle_timeout_s is None:
            least = 0
            dropped += ("min_workers: this group has no idle timeout, and the spec always has one",)
        machine = build_spec("ray", {"min_workers": least, "max_workers": most, "kuberay": kuberay})
        mapping = (
            (f"{name}: {group.min_workers} to {group.max_workers} workers", f"min_workers {least}, max_workers {most}"),
            ("a RayCluster", "kuberay true") if kuberay else ("no RayCluster: Ray is installed", "kuberay false"),
        )
        covers = f"{most} of {group.max_workers} workers"
        yield Abstraction(
            f"group {name}",
            "Ray's autoscaler v2",
            covers,
            (),
            machine,
            mapping,
            dropped,
            "repaired=true",
            _RACE if 0 < least < most else "",
        )
