"""What ``check --draws`` has explored beyond the declared sizes."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any, Literal

from model.json_types import DrawsJson, UndeclaredViolationJson
from model.verdict import assignment


@dataclass(frozen=True, slots=True)
class UndeclaredViolation:
    """The ``properties`` are violated at a 0 or a switch that neither the defaults nor a scope has."""

    properties: tuple[str, ...]
    parameters: Mapping[str, Any]
    """Those that differ from the given ones."""
    command: str
    """The command, or the call in Python, that shows the run."""

    @property
    def finding(self) -> str:
        """What is violated, and where."""
        values = " ".join(assignment(name, value) for name, value in self.parameters.items())
        return f"{', '.join(self.properties)} {'is' if len(self.properties) == 1 else 'are'} violated with {values}"

    @property
    def warning(self) -> str:
        """The finding for a caller that does not read the headline."""
        return f"Not counted, because no scope has such a value: {self.finding}. To repeat it: {self.command}"

    def to_json(self) -> UndeclaredViolationJson:
        return {"properties": list(self.properties), "parameters": dict(self.parameters), "command": self.command}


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
    screened: int = 0
    """Further sets, which were searched without a full build of the spec."""
    ran_out_of: Literal["work", "sets"] | None = None
    """Why fewer sets were explored than asked for, unless a fault or an interruption is the reason."""
    undeclared: tuple[UndeclaredViolation, ...] = ()

    def to_json(self) -> DrawsJson:
        return {
            "asked": self.asked,
            "explored": self.explored,
            "cut_short": self.cut_short,
            "not_drawn": list(self.not_drawn),
            "remark": self.remark,
            "screened": self.screened,
            "ran_out_of": self.ran_out_of,
            "undeclared": [violation.to_json() for violation in self.undeclared],
        }
