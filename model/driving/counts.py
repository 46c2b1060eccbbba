"""What the runs of one test have done so far."""

from __future__ import annotations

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
    covered: Counter[str] = field(default_factory=Counter)
    acceptance: Acceptance = field(default_factory=Acceptance)
    arrivals: Arrivals = field(default_factory=Arrivals)
    replies: set[ReplyKind] = field(default_factory=set)
    has_urgent: bool = False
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
        self.outgrown += bool(run.missing_element)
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
    steps = [step[0] for step in exchange.steps]
    return exchange.input[0], frozenset((name, steps.count(name) > 1) for name in steps)
