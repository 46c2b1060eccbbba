"""How to leave out the set of a violation, if the spec's author may not have meant it.

A violation at a set that the checker has picked always counts. But that set may have a 0, a flipped switch, or a gang
that cannot fit. Only the author knows whether the design is meant for it, so the answer shows what to write if not.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field

from model.results.wording import format_values


@dataclass(frozen=True, slots=True, kw_only=True)
class Exclusion:
    """At most one of ``line``, ``assumption`` and ``switches`` is set."""

    line: str = ""
    """A statement for the spec's function, which raises ValueError for the set."""
    assumption: str = ""
    """A condition for ``--assume``, if the function is bundled or does not name the parameters."""
    switches: Mapping[str, object] = field(default_factory=dict)
    """The given values of the flipped switches. The draws leave a parameter alone if the command has its value."""
    missing_actions: tuple[str, ...] = ()
    in_words: str = ""
    """What ``line`` or ``assumption`` excludes, such as "size is more than quota"."""
    is_guess: bool = False
    """Whether the comparison was chosen from only two sets, so that it may well blame the wrong parameter."""

    @property
    def advice(self) -> str:
        """The words before `code`."""
        if self.switches:
            return "If the design is not meant for that setting, add this to the command:"
        how = "begin its function with this line" if self.line else "pass this condition to --assume"
        return f"If the design is not meant for values where {self.in_words}, {how}, so that gangproof skips them:"

    @property
    def code(self) -> str:
        """What to write."""
        return self.line or self.assumption or format_values(self.switches)
