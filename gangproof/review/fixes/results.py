"""The results of a search for fixes."""

import enum
from dataclasses import dataclass
from pathlib import Path

from gangproof.analysis.conditions import Condition
from gangproof.analysis.editing.steps import ApplyStep
from gangproof.analysis.verification import Question, Result, Verdict
from gangproof.review.fixes.patches import ObjectPatch
from gangproof.systems.remedies.setting import Risk


@dataclass(frozen=True, slots=True)
class PendingPods:
    """Of the waiting pods of a gang, pending do not start with the others."""

    gang: str
    pending: int
    waiting: int


class Harm(enum.Enum):
    """How a change leaves a gang worse off. The value continues a sentence about one gang or several."""

    STOPPED = "would be stopped by the change itself"
    EVICTED = "can then be evicted"
    OVERTAKEN = "can then be overtaken by another gang"
    WAITS = "must then wait for other work to end"
    UNSURE = "may then not start"
    TIMES_OUT = "may then have to wait for other work, and time out meanwhile"
    BLOCKED = "would then be blocked, or wait for a timeout"
    IN_VIOLATION = "can then be hit by the violation of a check"


@dataclass(frozen=True, slots=True)
class Fix:
    """A change and its effects. ``diff`` is empty if the input cannot be edited as text."""

    changes: tuple[str, ...]
    gains: tuple[str, ...]
    """Gangs that start only after the change, with nothing else happening."""
    loses: tuple[str, ...]
    """Gangs that no longer start, that may no longer start later, or that lose pods."""
    verdicts: tuple[tuple[Question, Verdict, Verdict], ...]
    """The checks whose verdict changes, with the verdict before and after."""
    diff: str
    patches: tuple[ObjectPatch, ...]
    manual: tuple[str, ...] = ()
    """The changes that no patch of a live object can make."""
    steps: tuple[ApplyStep, ...] = ()
    """All that an operator does to the cluster, in order. The patches are among them."""
    unblocks: tuple[str, ...] = ()
    """Gangs that are better off, and start at the latest when other work has finished, in whatever order."""
    risk: Risk = Risk.LIMIT
    """That of its riskiest part."""
    lasting: Result | None = None
    """Whether the problem stays resolved when more gangs of the same shapes arrive."""
    lasts_for: tuple[str, ...] = ()
    """If only the affected part of the cluster was examined, and the fix lasts there: the gangs of that part."""
    at_risk: tuple[str, ...] = ()
    """Gangs that can then be left waiting behind work that may never end, such as a RayJob that keeps its cluster."""
    undecided: tuple[str, ...] = ()
    """Gangs that are neither known to be worse off, nor proved not to be."""
    likely_holds: tuple[Question, ...] = ()
    """The violated checks that then hold in all the orders that were tried, without a proof."""
    likely_starts: tuple[str, ...] = ()
    """Gangs that are better off in all the orders that were tried, without a proof."""
    orders_tried: int = 0
    """For one of ``Problem.likely``: in how many orders it resolved the problem."""
    cautions: tuple[str, ...] = ()
    """What to check before applying it, because the input cannot show it."""
    still_pending: tuple[PendingPods, ...] = ()
    """The gangs that it starts with only some of their waiting pods."""
    may_time_out: tuple[str, ...] = ()
    """The gangs of the resolved checks that start only if other work ends before their own timeout."""
    deleted_pods: int = 0
    """How many running pods its steps end. Their gangs are in ``loses``."""
    prices: tuple[str, ...] = ()
    """What the new settings cost from then on."""
    assumptions: tuple[str, ...] = ()
    """For one of ``Problem.suggestions``: what its effects depend on, and the input does not show."""
    edits_workloads: bool = False
    """Whether it changes workloads. ``lasting`` is then about gangs that have the same change."""
    provided: tuple[Condition, ...] = ()
    """The conditions on admission policies under which it has these effects."""
    harms: tuple[tuple[str, Harm], ...] = ()
    """How each gang of ``loses`` is worse off."""

    @property
    def worsens(self) -> tuple[Question, ...]:
        """The checks whose verdict gets worse."""
        return tuple(q for q, old, new in self.verdicts if Verdict.VIOLATED is new or Verdict.HOLDS is old)


@dataclass(frozen=True, slots=True)
class Problem:
    """A violated check, or one pending gang if ``question`` is None. ``fixes`` are verified, the best first."""

    question: Question | None
    gangs: tuple[str, ...]
    fixes: tuple[Fix, ...] = ()
    complete: bool = False
    """Whether the search ended within the time limit."""
    queues: tuple[str, ...] = ()
    unplaceable: tuple[str, ...] = ()
    """Those of the gangs that have a pod which fits no node."""
    has_placeholders: bool = False
    """Whether those pods are YuniKorn placeholders, which a task group describes."""
    rejected: tuple[tuple[str, str], ...] = ()
    """The candidates that did not resolve it, each with the reason."""
    only_waits: bool = False
    """Whether nobody has asked about this gang, and nothing is known to block it. Its fixes make it start now."""
    is_outlook_unknown: bool = False
    """Whether such a gang is not known to start either."""
    likely: tuple[Fix, ...] = ()
    """Further changes that resolve it in all the orders that were tried, which were not all."""
    suggestions: tuple[Fix, ...] = ()
    """Further changes that resolve it only if an autoscaler adds nodes of a kind that the input does not show."""
    occupants: tuple[str, ...] = ()
    """The pods outside the queues, such as services, on nodes that an ``unplaceable`` pod would fit without them."""
    untried: tuple[str, ...] = ()
    """A sentence for each usual remedy that could not be tried, with what the input lacks for it."""
    gave_up: bool = False
    """Whether some combinations of remedies were left untried, so that a fix may exist although none was found."""

    @property
    def offered(self) -> tuple[Fix, ...]:
        """The verified fixes, the likely ones, and then the suggestions."""
        return (*self.fixes, *self.likely, *self.suggestions)

    @property
    def name(self) -> str:
        """The name of the check or of the gang."""
        return self.question.value if self.question else self.gangs[0]


@dataclass(frozen=True, slots=True)
class Fixes:
    """The result of a search. The paths in the diffs start at ``base``."""

    problems: tuple[Problem, ...] = ()
    base: Path = Path()
    is_quick: bool = False

    @property
    def untried(self) -> tuple[str, ...]:
        """The sentences about usual remedies that could not be tried, each once."""
        return tuple(dict.fromkeys(sentence for problem in self.problems for sentence in problem.untried))

    def also_resolving(self, problem: Problem) -> tuple[Fix, ...]:
        """Return the verified fixes of other problems that resolve this one too."""

        def resolves(fix: Fix) -> bool:
            if problem.question:
                return any(q is problem.question and after is Verdict.HOLDS for q, _, after in fix.verdicts)
            return not problem.only_waits and problem.name in (*fix.gains, *fix.unblocks)

        others = (fix for each in self.problems if each is not problem for fix in each.fixes)
        return tuple({fix.changes: fix for fix in others if resolves(fix)}.values())
