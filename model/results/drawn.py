"""What ``check --draws`` has explored beyond the declared sizes."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any, Literal

from model.results.exclusion import Exclusion
from model.results.json_types.sets import DrawsJson, SmallValuesJson, UndeclaredViolationJson
from model.results.wording import elements, format_values, listed


@dataclass(frozen=True, slots=True)
class UndeclaredViolation:
    """The ``properties`` are violated at a 0 or a switch that neither the defaults nor a scope has."""

    properties: tuple[str, ...]
    parameters: Mapping[str, Any]
    """Those that differ from the given ones."""
    command: str
    """The command, or the call in Python, that shows the run."""
    needs: tuple[str, ...] = ()
    """Those of the ``parameters`` whose values the spec does not declare."""

    @property
    def cause(self) -> str:
        """The undeclared values, as on a command line."""
        return format_values({name: value for name, value in self.parameters.items() if name in self.needs})

    def to_json(self) -> UndeclaredViolationJson:
        return {"properties": list(self.properties), "parameters": dict(self.parameters), "command": self.command}


@dataclass(frozen=True, slots=True, kw_only=True)
class SmallValues:
    """Every set of the ``ranges`` was searched at the given sizes. Each of those includes ``least`` to ``top``."""

    ranges: Mapping[str, str]
    least: int
    top: int
    sets: int
    rejected: int
    """Further sets, which the spec does not accept."""
    fixed: Mapping[str, object]
    """The switches of the user's function, and the numbers other than sizes, that have kept their values."""
    derived: tuple[str, ...] = ()
    """Those that the spec has computed from the others."""
    shared: tuple[str, ...] = ()
    """The parameters that may be a tuple, but have had one value for all elements."""
    violated: tuple[str, ...]
    """The properties that do not hold in all sets. Beside a green answer, the spec marks those as known."""

    def extends(self, other: SmallValues) -> bool:
        """Whether it says all that ``other`` says."""
        is_wider = self.least <= other.least and self.top >= other.top and self.fixed.keys() <= other.fixed.keys()
        return is_wider and set(self.violated) <= set(other.violated)

    @property
    def extent(self) -> str:
        """The configurations, for a sentence such as "It holds for ..."."""
        accepted = " that the spec accepts" if self.rejected else ""
        return f"every combination of {format_values(self.ranges)}{accepted}"

    @property
    def limits(self) -> list[str]:
        """Sentences on the parameters that did not get every value of the `extent`."""
        sentences = []
        if self.derived:
            sentences.append(f"The spec computed {listed(self.derived)} from the other parameters.")
        if self.shared:
            sentences.append(f"For {listed(self.shared)}, only single values were tried, and no lists.")
        return sentences

    def to_json(self) -> SmallValuesJson:
        return {
            "ranges": dict(self.ranges),
            "sets": self.sets,
            "rejected": self.rejected,
            "fixed": list(self.fixed),
            "derived": list(self.derived),
            "shared": list(self.shared),
            "violated": list(self.violated),
        }


@dataclass(frozen=True, slots=True, kw_only=True)
class Exceptions:
    """What the draws have seen that changes no outcome, but without which a headline would claim too much."""

    lacking: tuple[str, ...] = ()
    """The properties of the given set that the spec does not declare at some drawn one."""
    unhealed: Mapping[str, Mapping[str, Any]] = field(default_factory=dict)
    """For a change: each property that has healed in the declared sets, with a drawn set that still violates it."""


@dataclass(frozen=True, slots=True)
class Draws:
    """Of the ``explored`` sets of sizes and values, the search was ``cut_short`` in some."""

    asked: int
    explored: int = 0
    cut_short: int = 0
    not_drawn: Mapping[str, Any] = field(default_factory=dict)
    """The parameters that have one value in all drawn sets."""
    exclusion: Exclusion | None = None
    """How to leave out the set of the leading fault, if it has an undeclared value or a gang may not fit there."""
    exceptions: Exceptions = field(default_factory=Exceptions)
    screened: int = 0
    """Further sets, which were searched without a full build of the spec."""
    reach: Mapping[str, int] = field(default_factory=dict)
    """For each sort whose size is drawn, the most elements that several complete searches have had."""
    is_reach_joint: bool = True
    """Whether several searches have had all of those numbers at once."""
    ran_out_of: Literal["work", "sets"] | None = None
    """Why fewer sets were explored than asked for, unless a fault or an interruption is the reason."""
    undeclared: tuple[UndeclaredViolation, ...] = ()
    """Those of the faults that need such a value. They count like the others."""
    further: tuple[str, ...] = ()
    """The properties that are violated only at other drawn sets than that of the leading fault. They come last."""
    small_values: SmallValues | None = None
    """The largest box of small values in which every set was searched."""
    small_ranges: Mapping[str, str] = field(default_factory=dict)
    """The ranges of the whole box, for a user who would give it more time."""

    @property
    def sampled(self) -> int:
        """The sets that were searched in full, apart from `small_values`."""
        return self.explored - self.cut_short + self.screened

    @property
    def how_far(self) -> str:
        """The `reach`, to follow a number of sets, as in " with up to 5 pods and 3 queues". It may be empty."""
        counts = [elements(count, sort) for sort, count in self.reach.items()]
        if not counts:
            return ""
        return f" with up to {listed(counts)}" + (
            "" if self.is_reach_joint or len(counts) == 1 else " (but not at once)"
        )

    def to_json(self) -> DrawsJson:
        return {
            "asked": self.asked,
            "explored": self.explored,
            "cut_short": self.cut_short,
            "not_drawn": list(self.not_drawn),
            "remark": None if self.exclusion is None else f"{self.exclusion.advice} {self.exclusion.code}",
            "screened": self.screened,
            "reach": dict(self.reach),
            "ran_out_of": self.ran_out_of,
            "undeclared": [violation.to_json() for violation in self.undeclared],
            "small_values": None if self.small_values is None else self.small_values.to_json(),
        }
