"""What ``check --draws`` has explored beyond the declared sizes."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from model.json_types import DrawsJson


@dataclass(frozen=True, slots=True)
class Draws:
    """Of the ``explored`` sets of sizes and values, the search was ``cut_short`` in some."""

    asked: int
    explored: int = 0
    cut_short: int = 0
    not_drawn: Mapping[str, Any] = field(default_factory=dict)
    """The parameters that have one value in all drawn sets."""
    remark: str | None = None
    """A sentence on a stuck run that may be due to a cluster in which a gang does not fit."""

    def to_json(self) -> DrawsJson:
        return {
            "asked": self.asked,
            "explored": self.explored,
            "cut_short": self.cut_short,
            "not_drawn": list(self.not_drawn),
            "remark": self.remark,
        }
