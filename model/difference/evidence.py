"""The evidence that a diff of two specs gives beside the verdicts: what was edited, and how the runs differ.

For a change that limits restarts, an answer has:

    action restart: changed                                                    an `Edited`, in the `Effect`
    +   require restarts < 1
    Only the old spec allows a run of 4 steps, ending with restart(job1)       an `Inclusion`
    In the new spec, at step 4, restart(job1) is blocked by restarts = 1       its `Parting`
    in one run, at most: restart   no limit -> 1                               `MostCalls`

These are plain records. `declarations`, `inclusion`, `parting` and `costs` compute them, and `gangproof.designs.diff`
prints them. Users can read them from the result of `diff`, so a field must keep its name, and a new one needs a
default.
"""

import math
from dataclasses import dataclass
from typing import Final, NamedTuple

from gangproof.runtime.diagnostic import Diagnostic
from model.results.doubts import ResultCode
from model.results.outcome import Outcome
from model.results.trace import Trace, in_steps

NO_EFFECT: Final = Diagnostic.note(
    ResultCode.NO_EFFECT, "The change has no effect at these sizes, but it may have one at others"
)
"""The warning for an `Effect` that ``is_none``. A note changes no outcome."""


@dataclass(frozen=True, slots=True)
class Edited:
    """A declaration that was added, removed or changed. ``lines`` begin with ``+``, ``-`` or a space."""

    kind: str
    name: str
    change: str
    lines: tuple[str, ...]

    @property
    def title(self) -> str:
        """As in ``action evict: changed``."""
        return f"{self.kind} {self.name}: {self.change}"


@dataclass(frozen=True, slots=True, kw_only=True)
class Effect:
    """The ``edits`` in the text of the spec, and whether they do anything."""

    edits: tuple[Edited, ...] = ()
    never_run: tuple[str, ...] = ()
    """The new or changed actions and ``when`` blocks that no step runs."""
    is_none: bool = False
    """Whether both specs have the same states, properties and steps, apart from steps that change nothing."""


@dataclass(frozen=True, slots=True)
class Parting:
    """The other spec first differs at this ``step`` of a run, where 0 is the start. ``sentence`` says how.

    If the step is blocked there, ``facts`` has the guards and the values that decide them, each with its indentation.
    """

    step: int
    sentence: str
    facts: tuple[tuple[int, str], ...] = ()

    def __str__(self) -> str:
        lines = (f"{'  ' * (depth + 1)}{text}" for depth, text in self.facts)
        return "\n".join([f"{self.sentence}{', because:' if self.facts else '.'}", *lines])


@dataclass(frozen=True, slots=True)
class Inclusion:
    """Whether every run of one spec, the ``side`` "old" or "new", is a run of the other.

    If not, the outcome is VIOLATED, ``trace`` is a shortest such run, and ``why`` says why the other spec cannot take
    its last step. For UNKNOWN, ``why`` names the limit.
    """

    side: str
    outcome: Outcome
    trace: Trace | None = None
    why: str = ""
    parting: Parting | None = None
    """The parts of ``why``, for a trace."""
    is_due_to_warning: bool = False
    """Whether it is UNKNOWN although the search was complete, because a spec may not mean what it says."""

    @property
    def summary(self) -> str:
        """The answer in one line."""
        other = "old" if self.side == "new" else "new"
        if self.trace is not None:
            last = f", ending with {self.trace.steps[-1].call}" if self.trace.steps else ""
            return f"Only the {self.side} spec allows this sequence of {in_steps(len(self.trace))}{last}"
        if self.outcome is Outcome.UNKNOWN:
            return (
                f"gangproof cannot tell whether the {other} spec allows every run of the {self.side} spec: {self.why}"
            )
        return f"The {other} spec can do everything that the {self.side} spec can do"


class MostCalls(NamedTuple):
    """The most times that an action happens in one run of each spec. None means that there is no limit."""

    old: int | None
    new: int | None

    @property
    def increase(self) -> float:
        """How many more calls the new spec allows. It is infinite if only one spec has a limit."""
        before, after = (math.inf if figure is None else figure for figure in self)
        return 0 if before == after else after - before
