"""One difference between two reviews. ``what-if`` needs the type without loading the solver."""

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class Change:
    """One difference. ``kind`` is gang, property, future, lint, launches or setting. A missing side is "absent"."""

    kind: str
    name: str
    before: str
    after: str
    why: str = ""
    regression: bool = False
