"""Reads the INPUT of the functions that work on a cluster."""

from __future__ import annotations

import re
from collections.abc import Sequence

_RAY_KEY = re.compile(
    r'^available_node_types:|"(node_types|node_?[sS]tates|gangs|requests|instances|constraints)"\s*:', re.MULTILINE
)
_OTHER_KEY = re.compile(r'"(apiVersion|kind|gangproof|applicationID|partitions)"\s*:|^(apiVersion|kind):', re.MULTILINE)


def is_ray_input(paths: Sequence[str]) -> bool:
    """Return whether a file is a Ray launcher configuration, Ray demand, or the output of ``ray status``."""
    from reference.parsing.files import small_files
    from reference.schedulers.ray.status_text import is_status

    texts = (data.decode(errors="replace") for data in small_files(paths))
    return any(not _OTHER_KEY.search(text) and (_RAY_KEY.search(text) or is_status(text)) for text in texts)
