"""The sorts and enums, as they were released."""

from __future__ import annotations

from model.language import Sort
from specs._released.sharing import shared_with


@shared_with("specs.volcano.slice.machine")
class Job(Sort):
    """The jobs of one queue, whatever their namespace, by number."""
