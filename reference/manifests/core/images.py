"""Recognises the container images of schedulers, whose tags tell which release runs.

No object states a scheduler's release, but its pod has an image such as ``docker.io/volcanosh/vc-scheduler:v1.13.0``.
The end of the repository's name gives the system, here Volcano, and the tag gives the release.
"""

import re
from dataclasses import dataclass
from typing import Final

_IMAGES: Final = {
    "volcano": r"(?P<repository>vc-scheduler|volcano-scheduler):",
    "yunikorn": r"(?P<repository>yunikorn):(?P<prefix>scheduler-(?:plugin-)?(?:amd64-|arm64v8-)?)",
    "kueue": r"(?P<repository>kueue):",
    "kai": r"(?P<repository>kai-scheduler/scheduler):",
    "coscheduling": r"(?P<repository>scheduler-plugins/kube-scheduler):",
    "kubernetes": r"(?P<repository>kube-scheduler(?:-amd64|-arm64)?):",
}
"""By system, the pattern of what comes before the release.

A mirror changes the registry and the path, but keeps the end of the name. The first match wins, so coscheduling must
come before kubernetes, whose pattern matches its image too.
"""
_TAG: Final = r"(?P<tag>\w[\w.-]{0,127})(?:@\w+:\w+)?$"
"""A tag has at most 128 characters, and a digest may follow it."""


@dataclass(frozen=True, slots=True)
class SchedulerImage:
    """The parts of a scheduler's image. ``system`` is a key of ``_IMAGES``, and ``tag`` names the release.

    Only YuniKorn has a ``prefix``, which precedes the release: ``apache/yunikorn:scheduler-1.6.0`` has the repository
    ``yunikorn``, the prefix ``scheduler-`` and the tag ``1.6.0``.
    """

    system: str
    repository: str
    prefix: str
    tag: str


def scheduler_image(image: object) -> SchedulerImage | None:
    """Return the scheduler that an image contains, or None for any other image."""
    # Every container of a cluster comes here, so most are dismissed before any pattern is tried.
    if not isinstance(image, str) or not ("scheduler" in image or "kueue" in image):
        return None
    for system, pattern in _IMAGES.items():
        found = re.search(f"(?:^|/){pattern}{_TAG}", image)
        if found:
            prefix = found.groupdict().get("prefix", "")
            return SchedulerImage(system=system, repository=found["repository"], prefix=prefix, tag=found["tag"])
    return None
