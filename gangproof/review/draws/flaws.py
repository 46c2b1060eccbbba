"""The flaws that a workload can show, and how bad each is."""

import enum
from typing import Final

from gangproof.analysis.verification import Question, Violation


class Flaw(enum.Enum):
    """The worst comes first. What stops work until someone acts is worse than what a timeout ends."""

    DEADLOCK = enum.auto()
    LOOP = enum.auto()
    NEVER_STARTS = enum.auto()
    DEADLOCK_UNTIL_TIMEOUT = enum.auto()
    WAIT_UNTIL_TIMEOUT = enum.auto()
    BELOW_MINIMUM = enum.auto()
    QUOTA = enum.auto()

    @staticmethod
    def of(question: Question, violation: Violation) -> Flaw:
        """Return the flaw that a violation shows."""
        match question:
            case Question.DEADLOCK:
                return Flaw.DEADLOCK_UNTIL_TIMEOUT if violation.timeout else Flaw.DEADLOCK
            case Question.NEVER_STARTS:
                return Flaw.WAIT_UNTIL_TIMEOUT if violation.timeout else Flaw.NEVER_STARTS
            case Question.BELOW_MINIMUM:
                return Flaw.BELOW_MINIMUM
            case Question.QUOTA:
                return Flaw.QUOTA

    @property
    def rank(self) -> int:
        """0 for the worst."""
        return list(Flaw).index(self)

    @property
    def question(self) -> Question | None:
        """The check that it violates. An eviction loop may violate none."""
        return _QUESTIONS.get(self)

    @property
    def code(self) -> str:
        """Its name in the JSON output."""
        return self.question.value if self.question else "eviction_loop"

    @property
    def text(self) -> str:
        """What goes wrong, as a clause."""
        return _TEXTS[self]


_QUESTIONS: Final = {
    Flaw.DEADLOCK: Question.DEADLOCK,
    Flaw.NEVER_STARTS: Question.NEVER_STARTS,
    Flaw.DEADLOCK_UNTIL_TIMEOUT: Question.DEADLOCK,
    Flaw.WAIT_UNTIL_TIMEOUT: Question.NEVER_STARTS,
    Flaw.BELOW_MINIMUM: Question.BELOW_MINIMUM,
    Flaw.QUOTA: Question.QUOTA,
}
_TEXTS: Final = {
    Flaw.DEADLOCK: "gangs can deadlock forever",
    Flaw.LOOP: "gangs can evict each other in a loop",
    Flaw.NEVER_STARTS: "a gang can be left waiting forever",
    Flaw.DEADLOCK_UNTIL_TIMEOUT: "gangs can deadlock until a timeout passes",
    Flaw.WAIT_UNTIL_TIMEOUT: "a gang can be left waiting until a timeout passes",
    Flaw.BELOW_MINIMUM: "a gang can run below its minimum",
    Flaw.QUOTA: "a quota can be exceeded",
}
