"""The JSON of ``prove`` (`ProofJson`), and of the check of a proof's certificate (`CertificateJson`).

A proof has a `ClaimJson` for each property. One that is not proved has either a real counterexample, or only a state at
which the induction fails (`InductionFailureJson`). These words occur:

    sort        a finite type, such as Job, whose values are its *elements*. Its *size* is their number.
    cell        one variable at one index, such as ``held[job1]``
    call        an action with its arguments
    lemma       an invariant that a proof by induction uses besides the property
    open        said of a parameter for which a proof covers a range of values, and not only the given one
"""

from typing import Literal, NotRequired, TypedDict

from gangproof.runtime.diagnostic import DiagnosticJson
from model.results.json_types.common import MainJson, OutcomeJson, PropertyJson, SpecJson, StateJson
from model.results.json_types.traces import TraceJson


# The induction assumed the property for k states. real is false if state has only some cells and sums, whose values may
# contradict each other. "For any size" means a proof that covers every size of the sorts, and not one machine.
class InductionFailureJson(TypedDict):
    """A state that satisfies the properties and lemmas, from which call leads to a violation. It may be unreachable.

    For any size, conditions is that state in the syntax of a spec.
    """

    k: int
    call: str | None
    state: StateJson
    conditions: list[str]
    real: bool
    parameters: dict[str, int | list[int]]


class SearchJson(TypedDict):
    """A search for violations. parameters has those that differ from the given ones.

    states is 0 if the spec was too large there. If it is not complete, random walks of up to steps steps may follow.
    """

    parameters: dict[str, int | list[int]]
    states: int
    complete: bool
    walks: int
    steps: int


class ClaimJson(PropertyJson):
    """The proof of one property. It also uses the properties in helped_by; atoms counts all its comparisons.

    For any size, found_by is the search that found a violation, and command repeats it. stages are facts about a state
    that would violate the property, the last of which is false. A liveness property has a statement of what is proved,
    and the levels of a rank that each step lowers, or else deductions about the end of a run that would violate it.
    advice says what a failed proof lacks.
    """

    method: str | None
    k: int | None
    lemmas: list[str]
    atoms: int
    helped_by: list[str]
    blocked_by: InductionFailureJson | None
    found_by: SearchJson | None
    command: str | None
    stages: list[str]
    statement: str | None
    rank: list[str]
    deductions: list[str]
    advice: str | None
    seconds: float


class OpenValueJson(TypedDict):
    """A proof covers each value of this parameter from least to most that the spec accepts.

    If each names a sort, then each of its elements has a value of its own.
    """

    name: str
    least: int
    most: int | None
    each: str | None


class FixedSizesJson(TypedDict):
    """The size of each sort, the numeric parameters that are fixed there, and further ones that are open."""

    sorts: dict[str, int]
    fixed: dict[str, int | list[int]]
    open: list[str]


class AnySizeJson(TypedDict):
    """The basis of a proof for any size.

    sorts gives the parameters that size each sort. The spec's text is the same at compared sizes, except for actions
    that are absent at the sizes in fewer. counters sums are tracked, with changes proved updates. explored counts the
    states searched at small sizes. values has the parameters that --any leaves open, and conditions what the spec
    requires of them. derived has each parameter whose default follows them, with its formula if that is known.
    If at_sizes is not empty, the values are covered only at those sizes, and conditions is about the given ones.
    """

    sorts: dict[str, list[str]]
    fewer: list[str]
    compared: int
    counters: int
    changes: int
    explored: dict[str, int]
    values: list[OpenValueJson]
    conditions: list[str]
    derived: dict[str, str | None]
    at_sizes: NotRequired[list[FixedSizesJson]]


class CertificateStatusJson(TypedDict):
    """Whether the requested certificate was written. If not, problem says why, and an older file is left alone."""

    file: str
    written: bool
    claims: list[str]
    problem: str | None
    older_file_remains: bool


# `model.results.proof.Proof` explains the keys.
class ProofJson(SpecJson, TraceJson):
    """The properties that hold in runs of any length."""

    verdict: OutcomeJson
    main: list[MainJson]
    properties: list[ClaimJson]
    left_out: list[str]
    left_out_violated: dict[str, SearchJson]
    never_fired: list[str]
    not_seen_to_fire: list[str]
    fired_only_with_zeros: list[str]
    without_case: list[str]
    why_fixed: dict[str, str]
    assumes: list[str]
    unbounded: dict[str, list[str]]
    length: int
    seconds: float
    any_size: AnySizeJson | None
    searches: list[SearchJson]
    certificate: CertificateStatusJson | None
    warnings: list[str]
    diagnostics: list[DiagnosticJson]


class CertificateJson(TypedDict):
    """Whether a certificate proves its claims. problem names the check that failed or ran out of time.

    any_size has the sizes and values that it covers, or is null for one machine. The parameters that it names are open.
    assumption is the text of --assume.
    """

    file: str
    spec: str
    parameters: list[str]
    verdict: Literal["verified", "refused", "unknown"]
    problem: str | None
    claims: list[str]
    assumes: list[str]
    assumption: NotRequired[str | None]
    k: int
    lemmas: int
    checks: int
    passed: int
    solver: str | None
    seconds: float
    any_size: AnySizeJson | None
    diagnostics: list[DiagnosticJson]
