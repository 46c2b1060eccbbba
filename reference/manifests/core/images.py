"""Recognises the container images of schedulers, whose tags tell which release runs."""

from __future__ import annotations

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
"""By system. A mirror changes the registry and the path, but keeps the end of the name."""


@dataclass(frozen=True, slots=True)
class SchedulerImage:
    """The image ``repository:prefix+tag``, without its registry. ``system`` is a value of ``System``."""

    system: str
    repository: str
    prefix: str
    tag: str


def scheduler_image(image: object) -> SchedulerImage | None:
    """Return the scheduler that an image contains, or None for any other image."""
    if isinstance(image, str) and ("scheduler" in image or "kueue" in image):
        for system, pattern in _IMAGES.items():
            if found := re.search(rf"(?:^|/){pattern}(?P<tag>\w[\w.-]{{0,127}})(?:@\w+:\w+)?$", image):
                return SchedulerImage(system, found["repository"], found.groupdict().get("prefix", ""), found["tag"])
    return None
