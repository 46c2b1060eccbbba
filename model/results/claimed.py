"""`Claimed`, the result of `prove` for one property.

A property is proved by induction: it holds at the start, and no step from a state where it holds breaks it. That often
fails for a true property, because the step may begin in a state that no run reaches. So a result is one of these:

    HOLDS      with the `Lemma`s that rule such states out, such as "for all j in Job: held[j] <= size"
    VIOLATED   with a real run, and the `SearchElsewhere` that found it at other parameters
    UNKNOWN    with the state and the step at which the induction is `Blocked`

A proof is about one machine, or *for any size*: for any number of jobs, nodes and so on. A `PropertyVerdict` has the
property's name, the outcome, a phrase on how that was found, and any run. A *cell* is one variable at one index, such
as ``held[job1]``. The results are plain records, and ``to_json`` gives their part of the output of ``--json``.
"""

from __future__ import annotations

import enum
from collections.abc import Mapping
from dataclasses import KW_ONLY, dataclass, field
from typing import TYPE_CHECKING, Any

from model.results.json_types.proofs import (
    ClaimJson,
    InductionFailureJson,
    SearchJson,
)
from model.results.lemmas import Lemma
from model.results.trace import NamedState
from model.results.verdict import (
    Outcome,
    PropertyVerdict,
)

if TYPE_CHECKING:
    from model.results.argument import Argument


class Method(enum.Enum):
    """How an answer was found."""

    INDUCTION = "k-induction"
    LEMMAS = "induction with lemmas"
    SPACER = "Spacer"
    BOUNDED = "bounded model checking"
    EXPLORED = "exploration"
    ANY_SIZE = "induction for any size"
    ANY_VALUE = "induction for every value"


@dataclass(frozen=True, slots=True)
class Blocked:
    """A counterexample to induction at depth ``k``: ``call`` leads from ``state``, which may be unreachable, to a
    violation. For any size, ``conditions`` is that state in the syntax of a spec, and ``instance`` is the call with its
    arguments."""

    k: int
    state: NamedState
    call: str | None
    conditions: tuple[str, ...] = field(default=(), kw_only=True)
    instance: str | None = field(default=None, kw_only=True)
    sizes: Mapping[str, int] = field(default_factory=dict, kw_only=True)
    """For any size, an estimate of the size parameters that the state needs."""
    needed: str | None = field(default=None, kw_only=True)
    """The built-in property that ``call`` violates, if the proof fails only because that one is not proved."""
    is_real: bool = field(default=True, kw_only=True)
    """False if ``state`` has only some cells and sums, whose values may contradict each other."""
    parameters: Mapping[str, Any] = field(default_factory=dict, kw_only=True)
    """Those parameters of a real state that differ from the given ones."""

    def to_json(self) -> InductionFailureJson:
        """As JSON."""
        return {
            "k": self.k,
            "call": self.call,
            "state": dict(self.state),
            "conditions": list(self.conditions),
            "real": self.is_real,
            "parameters": _parameters_json(self.parameters),
        }


@dataclass(frozen=True, slots=True)
class SearchElsewhere:
    """A search for violations at other ``parameters``, of which only those are listed that differ from the given ones.

    It visited ``states``, which is 0 if the machine was too large. Then it took ``walks`` of up to ``steps`` steps.
    """

    parameters: Mapping[str, int | tuple[int, ...]]
    states: int
    is_complete: bool
    walks: int = 0
    steps: int = 0

    @property
    def magnitude(self) -> int:
        """The greatest number among the parameters."""
        numbers = (max(value) if isinstance(value, tuple) else value for value in self.parameters.values())
        return max(numbers, default=0)

    @property
    def has_zero(self) -> bool:
        """Whether the search has set a number to 0. Such a gang or node says little about real ones."""
        return any(0 in value if isinstance(value, tuple) else value == 0 for value in self.parameters.values())

    def to_json(self) -> SearchJson:
        """As JSON."""
        return {
            "parameters": _parameters_json(self.parameters),
            "states": self.states,
            "complete": self.is_complete,
            "walks": self.walks,
            "steps": self.steps,
        }


@dataclass(frozen=True, slots=True, kw_only=True)
class Reasoning:
    """In words, why a property holds that follows from the invariant without being part of it, such as liveness."""

    stages: tuple[str, ...] = ()
    """Facts about a state that would violate the property. Each follows from the earlier ones."""
    statement: str | None = None
    """What is proved of a liveness property, with its fairness."""
    rank: tuple[str, ...] = ()
    """For a liveness property: each step that changes the state lowers one of these, and raises no earlier one."""
    deductions: tuple[str, ...] = ()
    """For a liveness property without a rank: what holds from some point on, in a fair run that violates it."""


@dataclass(frozen=True, slots=True)
class Claimed:
    """The result for one property. It is true if the property holds."""

    verdict: PropertyVerdict
    method: Method | None = None

    # If it is proved:
    k: int | None = None
    """The induction step assumes the property for so many successive states."""
    lemmas: tuple[Lemma, ...] = ()
    helped_by: tuple[str, ...] = ()
    """The other proved properties that the proof uses."""
    _: KW_ONLY
    helping: int = 0
    """The number of comparisons in those."""
    reasoning: Reasoning = Reasoning()
    argument: Argument | None = field(default=None, repr=False, compare=False)
    """For any size, what a certificate needs of the proof."""

    # If it is violated:
    found_by: SearchElsewhere | None = None
    """For any size, the search that found the violation."""
    command: str | None = None
    """The command, or the call in Python, that repeats that search."""

    # If it is unknown:
    blocked: Blocked | None = None
    advice: str | None = None
    """For any size, what the proof lacks and what to write. It may refer to the state of ``blocked``."""

    seconds: float = 0.0
    """From the start of the run until this result."""

    def __str__(self) -> str:
        return "\n".join([str(self.verdict), *(f"  lemma: {lemma.text}" for lemma in self.lemmas)])

    def __bool__(self) -> bool:
        return self.outcome is Outcome.HOLDS

    @property
    def outcome(self) -> Outcome:
        """That of the ``verdict``."""
        return self.verdict.outcome

    @property
    def atoms(self) -> int:
        """The number of comparisons in the lemmas and the helping properties."""
        return sum(lemma.atoms for lemma in self.lemmas) + self.helping

    def withdrawn(self, why: str) -> Claimed:
        """UNKNOWN in place of this result, without its proof."""
        return Claimed(self.verdict.revised(Outcome.UNKNOWN, why), seconds=self.seconds)

    def to_json(self) -> ClaimJson:
        """As JSON."""
        verdict = self.verdict
        return {
            "name": verdict.name,
            "kind": verdict.kind,
            "verdict": verdict.outcome.value,
            "how": verdict.how,
            "basis": verdict.basis.value,
            "method": None if self.method is None else self.method.value,
            "k": self.k,
            "lemmas": [lemma.text for lemma in self.lemmas],
            "atoms": self.atoms,
            "helped_by": list(self.helped_by),
            "trace_length": None if verdict.trace is None else len(verdict.trace),
            "blocked_by": None if self.blocked is None else self.blocked.to_json(),
            "found_by": None if self.found_by is None else self.found_by.to_json(),
            "command": self.command,
            "stages": list(self.reasoning.stages),
            "statement": self.reasoning.statement,
            "rank": list(self.reasoning.rank),
            "deductions": list(self.reasoning.deductions),
            "advice": self.advice,
            "seconds": round(self.seconds, 3),
        }


def _parameters_json(parameters: Mapping[str, Any]) -> dict[str, Any]:
    return {name: list(value) if isinstance(value, tuple) else value for name, value in parameters.items()}
