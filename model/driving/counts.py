"""Adds up what the runs of one test of a driver have done, so that the answer can say how much was tested.

A driver is the user's adapter to a scheduler. In a run, we send it *inputs*, and it replies with the scheduler's
*steps*. For example, this run has 2 inputs and 1 step:

    submit(app1)  ->  allocate(app1, node1)
    finish(app1)  ->

Each search at one set of sizes has its own `RunTotals`, and `include` merges those. So a new figure needs a line in
both `add` and `include`.
"""

from collections import Counter
from dataclasses import dataclass, field

from model.driving.concurrency import Arrivals
from model.driving.declined import Acceptance
from model.driving.runs import DriverRun, Exchange

type ReplyKind = tuple[object, frozenset[tuple[object, bool]]]
"""The name of an input, and the name of each step in its reply with whether that came more than once."""


@dataclass
class RunTotals:
    """The totals of the runs that have ended."""

    runs: int = 0
    inputs: int = 0
    steps: int = 0
    observations: int = 0
    """How often the driver has reported cells of the state."""
    covered: Counter[str] = field(default_factory=Counter)
    """How often each action of the spec was taken."""
    acceptance: Acceptance = field(default_factory=Acceptance)
    """Which inputs the driver has applied, and which it has declined."""
    arrivals: Arrivals = field(default_factory=Arrivals)
    """How many gangs it has had at once. `add` leaves this to `DriverSearch.count`, because it needs the spec."""
    replies: set[ReplyKind] = field(default_factory=set)
    """The kinds of reply so far. Later draws of sizes go near those that had a rare kind."""
    has_urgent: bool = False
    """Whether the driver has named any step that the scheduler must take as soon as it is enabled."""
    outgrown: int = 0
    """The runs that needed more elements than the spec has."""
    lacking: str = ""
    """The first such element, in words."""

    def add(self, run: DriverRun) -> None:
        """Count a run."""
        self.runs += 1
        self.inputs += len(run.exchanges)
        self.steps += sum(len(exchange.steps) for exchange in run.exchanges)
        self.observations += run.evidence.observations
        self.covered.update(run.evidence.covered)
        self.acceptance.include(run.evidence.acceptance)
        self.replies.update(map(_kind_of, run.exchanges))
        self.has_urgent |= run.evidence.has_urgent
        if run.missing_element:
            self.outgrown += 1
            self.lacking = self.lacking or run.missing_element

    def include(self, other: RunTotals) -> None:
        """Count the runs at another set of sizes."""
        self.runs += other.runs
        self.inputs += other.inputs
        self.steps += other.steps
        self.observations += other.observations
        self.covered.update(other.covered)
        self.acceptance.include(other.acceptance)
        self.arrivals.include(other.arrivals)
        self.replies |= other.replies
        self.has_urgent |= other.has_urgent
        self.outgrown += other.outgrown
        self.lacking = self.lacking or other.lacking


def _kind_of(exchange: Exchange) -> ReplyKind:
    input_name = exchange.input[0]
    step_counts = Counter(step[0] for step in exchange.steps)
    return input_name, frozenset((name, count > 1) for name, count in step_counts.items())
