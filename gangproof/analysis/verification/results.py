"""The questions about a cluster, and their answers."""

import enum
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Final

from gangproof.runtime.diagnostic import Diagnostic
from reference.cluster import VCORE, Caveat, Reason, Resources
from reference.dynamics.events import Event, Step
from reference.dynamics.scheduler import Timer

__all__ = ["Event", "Question", "Result", "Step", "Verdict", "Verification", "Violation"]


class Question(enum.Enum):
    """A property of a cluster. The values are part of the JSON output."""

    DEADLOCK = "no_deadlock"
    BELOW_MINIMUM = "gangs_keep_minimum"
    QUOTA = "quotas_honoured"
    NEVER_STARTS = "every_gang_can_start"

    @property
    def title(self) -> str:
        """A short name."""
        return self.value.replace("_", " ")

    @property
    def claim(self) -> str:
        """The meaning of HOLDS."""
        return _CLAIMS[self]


_CLAIMS: Final = {
    Question.DEADLOCK: "Partly placed gangs never block each other once the running work has finished.",
    Question.BELOW_MINIMUM: "No eviction, and no timeout of a stuck gang, leaves a gang running below its minimum.",
    Question.QUOTA: "No queue exceeds its maximum, and all guarantees can be met together.",
    Question.NEVER_STARTS: "Every waiting gang starts on the current nodes once the running work has finished.",
}


class Verdict(enum.Enum):
    """HOLDS has a proof or a complete search. VIOLATED has a run of the model, or evidence in the snapshot."""

    HOLDS = "holds"
    VIOLATED = "violated"
    UNKNOWN = "unknown"
    NOT_CHECKED = "not_checked"


@dataclass(frozen=True, slots=True)
class Holding:
    """The pods or placeholders that a gang has, and their total."""

    pods: int
    minimum: int
    resources: Resources


@dataclass(frozen=True, slots=True)
class Violation:
    """A bad state, and the steps from the snapshot to it."""

    summary: str
    reasons: Mapping[str, Reason] = field(default_factory=dict)
    """The gangs concerned, each with its situation in the bad state."""
    steps: tuple[Step, ...] = ()
    queues: tuple[str, ...] = ()
    resources: tuple[str, ...] = ()
    in_snapshot: bool = False
    """Whether the snapshot is already in the bad state."""
    holdings: Mapping[str, Holding] = field(default_factory=dict)
    """In a deadlock, what each gang holds."""
    timeout: Timer | None = None
    """For a deadlock or a wait that does not last for ever, the first of the timeouts that end it."""
    is_loop: bool = False
    """Whether the steps end in an eviction loop."""
    predicate: str = ""
    """If ``summary`` says the same of all its gangs, the words after their names."""
    states_reason: bool = False
    """Whether ``summary`` already has the reason of its only gang."""


@dataclass(frozen=True, slots=True)
class Result:
    """The answer to one question. ``summary`` gives the proof, the first violation or the reason for no answer."""

    question: Question
    verdict: Verdict
    summary: str
    by_design: bool = False
    """It holds for any ordinary gangs under this configuration. by_design.py says which those are."""
    rests_on_rule: bool = False
    """Its proof is a rule of the scheduler, such as binding a gang all at once, and does not count the room."""
    violations: tuple[Violation, ...] = ()
    caveats: tuple[Caveat, ...] = ()
    depends_on_order: bool = False
    """Whether some order of events avoids the violation. A review sets this and ``after_timeouts``."""
    after_timeouts: tuple[str, ...] = ()
    """The gangs whose timeout must pass before the gangs of the violations can go on."""
    doubtful: tuple[str, ...] = ()
    """If the verdict is UNKNOWN: the gangs that can be left behind work that may never end."""
    likely: Verdict | None = None
    """If the verdict is UNKNOWN only because not every order was tried: the verdict of those that were."""
    orders_tried: int = 0
    """How many orders ``likely`` rests on."""
    is_probable: bool = False
    """Whether enough of those orders are sample runs, which end one job at a time."""
    is_unrefuted: bool = False
    """If the verdict about future gangs is UNKNOWN: whether a search for a violation has ended without one."""
    doubt: Diagnostic | None = field(default=None, repr=False, metadata={"json": False})
    """If the verdict is UNKNOWN: why, with a `DoubtCode` or a `StopReason`."""

    @classmethod
    def unknown(cls, question: Question, doubt: Diagnostic, *, caveats: tuple[Caveat, ...] = ()) -> Result:
        """Return an UNKNOWN result."""
        return cls(question, Verdict.UNKNOWN, doubt.message, caveats=caveats, doubt=doubt)

    @classmethod
    def violated(cls, question: Question, *violations: Violation) -> Result:
        """Return a VIOLATED result."""
        more = f" (and {len(violations) - 1} more)" if violations[1:] else ""
        return cls(question, Verdict.VIOLATED, violations[0].summary + more, violations=violations)

    @property
    def gangs(self) -> tuple[str, ...]:
        """The gangs of all violations."""
        return tuple(sorted({name for each in self.violations for name in each.reasons}))

    @property
    def queues(self) -> tuple[str, ...]:
        """The queues of those gangs, and the queues whose limits are involved."""
        return tuple(sorted({name for each in self.violations for name in each.queues}))

    @property
    def resources(self) -> tuple[str, ...]:
        """The resources that run out, by their Kubernetes names."""
        return tuple(sorted({"cpu" if name == VCORE else name for each in self.violations for name in each.resources}))


@dataclass(frozen=True, slots=True)
class Verification:
    """The answers for one cluster. ``policy`` is the reference scheduler, or empty if nothing was checked."""

    system: str
    policy: str
    results: tuple[Result, ...]
    timed_out: tuple[Question, ...] = ()
    """The questions for which the time limit stopped a search."""

    def __getitem__(self, question: Question) -> Result:
        return {each.question: each for each in self.results}[question]
