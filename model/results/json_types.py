"""The JSON that ``to_json`` of each result about a spec returns, as typed dictionaries.

Scripts depend on these keys, so they are declared once. mypy checks each ``to_json`` against its type, and the
published schemas in ``gangproof/schemas`` are generated from the same types, with their docstrings as descriptions.
For example, ``gangproof check --json`` prints a `VerdictJson`, which has a `PropertyJson` for each property, and a
violated one has a `TraceJson`.

A *spec* describes a state machine. The docstrings below use these words:

    sort        a finite type, such as Job, whose values are its *elements*. Its *size* is their number.
    cell        one variable at one index, such as ``held[job1]``
    call        an action with its arguments. It is *enabled* if its guard is true, and *fires* when a step takes it.
    conjunct    one of the conditions of a guard, all of which must be true
    lasso       a run that ends in a loop, which is the counterexample to a liveness property
    variation   a changed copy of a spec
    mutant      a spec with one deliberate fault, which some property should notice
    set         one value for each parameter of the spec. A *scope* is a set that the spec declares by name.
    lemma       an invariant that a proof by induction uses besides the property
    open        said of a parameter for which a proof covers a range of values, and not only the given one

After a change, run ``make generated ONLY=schemas``.
"""

# No postponed annotations: on Python 3.14, msgspec cannot resolve those that another module inherits.
from collections.abc import Mapping
from typing import Any, Literal, NotRequired, TypeAlias, TypedDict

OutcomeJson: TypeAlias = Literal["holds", "violated", "unknown", "vacuous"]
StateJson: TypeAlias = Mapping[str, Any]
"""The value of each cell: an integer, a boolean, a name, a list (set or channel) or an object (record)."""


class SpecJson(TypedDict):
    """The spec that an answer is about."""

    spec: str
    parameters: Mapping[str, Any]


# ---- Traces: a run, and why it violates a property


# A base with total=False makes its key optional in the types that inherit it.
class _Fault(TypedDict, total=False):
    fault: str


class StepJson(_Fault):
    """A step and the state after it. Step 0 is the initial state. fault says why a step is an error in the spec."""

    step: int
    action: str | None
    arguments: dict[str, str]
    changed: StateJson
    state: StateJson


class ReasonJson(TypedDict):
    """A fact with its values. It explains the nearest one before it that has a smaller depth."""

    depth: int
    text: str


class QuantityJson(TypedDict):
    """An integer and its bound in each state of the trace. The violation has: text relation bound."""

    text: str
    values: list[int]
    relation: str
    bound: str
    bounds: list[int]


class AssumptionsJson(TypedDict):
    """The fairness under which a lasso is a counterexample, and the calls that its loop enables but never takes.

    The exits are the calls that could leave the loop, or null if it is too large to tell.
    """

    fairness: list[str]
    always_enabled: list[str]
    sometimes_enabled: list[str]
    exits: list[str] | None


class ConstantsJson(TypedDict):
    """Elements of one sort, separated by commas, and the constants that they share."""

    sort: str
    elements: str
    values: dict[str, str]


class StoryRowJson(TypedDict):
    """The steps from first to last, where 0 is the start. The notes have their decisions, and doc a docstring.

    The mark is "new" or "changed" for an action of a variation, and otherwise empty.
    """

    first: int
    last: int
    calls: str
    mark: str
    changes: str
    doc: str
    notes: list[ReasonJson]


class StoryJson(TypedDict):
    """The run as the text tells it. The ending says what is wrong, and what is blocked."""

    constants: list[ConstantsJson]
    parameters: dict[str, int]
    steps: list[StoryRowJson]
    ending: list[ReasonJson]


class EvidenceJson(TypedDict):
    """Why the trace violates its property. Only a lasso has assumptions."""

    heading: str
    reasons: list[ReasonJson]
    quantities: list[QuantityJson]
    assumptions: AssumptionsJson | None
    story: StoryJson | None


class TraceJson(TypedDict):
    """The trace of trace_property. It is empty if there is none."""

    trace_property: str | None
    trace: list[StepJson]
    evidence: EvidenceJson | None


# ---- Checks: the verdicts of one search, and what it never exercised


# A main property is one that the spec marks as its point. Its parts are step properties that state some of its promise.
# A property of kind sometimes is a goal, which holds if some reachable state satisfies it.
class MainJson(TypedDict):
    """A main property. Its verdict includes its parts. If one of kind sometimes holds, it can happen."""

    name: str
    kind: str
    verdict: OutcomeJson
    sentence: str


class PropertyJson(TypedDict):
    """The verdict of one property. how gives the reason."""

    name: str
    kind: str
    verdict: OutcomeJson
    how: str
    trace_length: int | None


class ConjunctJson(TypedDict):
    """In how many cases a conjunct of a guard was false, and in how many it was the only false one."""

    condition: str
    at: str
    false: int
    alone: int
    nearest: dict[str, str] | None
    nearest_states: int


class BlockedJson(TypedDict):
    """An action that never fired. A case is a state with arguments. never_together indexes conjuncts."""

    action: str
    instances: int
    looked_at: int
    cases: int
    conjuncts: list[ConjunctJson]
    never_together: list[list[int]]


class ValuesJson(TypedDict):
    """The values that a variable never takes."""

    variable: str
    domain: str
    size: int
    taken: int | None
    never: list[str]


class IdleJson(TypedDict):
    """How many steps of an action change nothing."""

    action: str
    idle: int
    fired: int


class StuckJson(TypedDict):
    """The states without a step, and the distance to the nearest."""

    states: int
    trace_length: int


class CoverageJson(TypedDict):
    """The parts of the spec that the search never exercised."""

    blocked: list[BlockedJson]
    values: list[ValuesJson]
    idle: list[IdleJson]
    stuck: StuckJson | None
    unfinished: str | None


class BrokenJson(TypedDict):
    """The first mutant that violates a property."""

    property: str
    mutant: str
    trace_length: int | None


# The mutation analysis. not_asked has the properties that fail without any mutation, and unchanged the mutants that
# have the same states and step counts as the spec. budget names the limit that was reached.
class VacuityJson(TypedDict):
    """unbroken properties survive every mutant. undecided ones had survived when a limit was reached."""

    mutants: int
    tried: int
    broken: list[BrokenJson]
    unbroken: list[str]
    undecided: list[str]
    not_asked: list[str]
    unchanged: list[str]
    budget: str | None
    seconds: float


class VerdictJson(SpecJson, TraceJson):
    """The verdict of an exhaustive search."""

    verdict: OutcomeJson
    main: list[MainJson]
    properties: list[PropertyJson]
    distinct_states: int
    transitions: int
    depth: int
    symmetry: str | None
    complete: bool
    budget: str | None
    actions: dict[str, int]
    never_fired: list[str]
    never_entered: list[str]
    not_tested: list[str]
    coverage: CoverageJson | None
    vacuity: VacuityJson | None
    seconds: float
    compile_seconds: float
    bytes_per_state: float
    warnings: list[str]
    loop_start: int | None
    trace_note: str | None


class WalksJson(SpecJson, TraceJson):
    """Random walks. The verdict is never holds, and the trace need not be the shortest.

    steps is the total, and depth the longest walk. dead_ends walks reached a state without a step. stopped says why
    there were fewer walks than walks_asked.
    """

    verdict: OutcomeJson
    properties: list[PropertyJson]
    seed: int
    walks: int
    walks_asked: int
    steps: int
    most_steps: int
    stopped: str | None
    depth: int
    dead_ends: int
    distinct_states: int
    distinct_states_exact: bool
    actions: dict[str, int]
    values: list[ValuesJson]
    seconds: float
    compile_seconds: float


# ---- Searches over parameters, and proofs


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


class UndeclaredViolationJson(TypedDict):
    """The properties are violated at these other parameters, which have a 0 or a switch that no scope has."""

    properties: list[str]
    parameters: dict[str, Any]
    command: str


class ExcludedJson(TypedDict):
    """The sets that only --assume rejects, and how many of them violate each property. null is an unknown number."""

    sets: int | None
    faulty: dict[str, int | None]


class RangesJson(TypedDict):
    """The sets of values in the ranges. Some were searched in full, and the spec has rejected some, as for rejection.

    sets is null if the search ended before it was known. sizes has the sorts with one size in all sets. lengths has the
    numbers of items in each tuple. by_value says why a parameter was built value by value. faulty has the number of
    sets that violate a property, if they were counted. defaults_outside has the defaults that their ranges leave out.
    The answer's distinct_states and transitions count only the few sets that were also checked one by one.
    """

    ranges: dict[str, str]
    sets: int | None
    searched: int
    rejected: int
    rejection: str | None
    sizes: dict[str, int]
    lengths: dict[str, list[int]]
    by_value: dict[str, str]
    faulty: dict[str, int]
    defaults_outside: NotRequired[dict[str, str]]
    excluded: NotRequired[ExcludedJson | None]


class SmallValuesJson(TypedDict):
    """Every set of the ranges was searched at the given sizes, apart from those that the spec has rejected.

    Of the other numbers, those in fixed kept their values, and the spec computed those in derived. Each table in shared
    had one value for all elements. Each property holds in all sets, unless it is in violated.
    """

    ranges: dict[str, str]
    sets: int
    rejected: int
    fixed: list[str]
    derived: list[str]
    shared: list[str]
    violated: list[str]


# A draw is a set that the checker picks itself, to look for faults beyond the declared scopes.
class DrawsJson(TypedDict):
    """The drawn sets of sizes and values. Of those explored, the search was cut_short in some.

    not_drawn names the parameters with one value in all of them. remark is about a stuck run that may be no fault.
    screened counts further sets, which were searched without a full build of the spec. reach has, for each sort whose
    size is drawn, the most elements that at least five complete searches have had, or else the given number. ran_out_of
    says why fewer were explored than asked for. The undeclared violations do not change the verdict.
    """

    asked: int
    explored: int
    cut_short: int
    not_drawn: list[str]
    remark: str | None
    screened: NotRequired[int]
    reach: NotRequired[dict[str, int]]
    ran_out_of: NotRequired[Literal["work", "sets"] | None]
    undeclared: NotRequired[list[UndeclaredViolationJson]]
    small_values: NotRequired[SmallValuesJson | None]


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


# ---- Explanations: why a call is enabled in a state, or is not


# compared shows the values of a comparison, as in "2 < 2". left_out counts the subexpressions that are not listed.
class PartJson(TypedDict):
    """An expression with its value, and the subexpressions that determine it."""

    text: str
    value: int | bool | str
    compared: str | None
    parts: list["PartJson"]
    left_out: int


class GuardJson(PartJson):
    """A conjunct of a guard, and its line in the spec."""

    holds: bool
    at: str


ChangeJson = TypedDict("ChangeJson", {"from": int | bool | str, "to": int | bool | str})


class ChoicesJson(TypedDict):
    """How many values of an action's choices are enabled."""

    enabled: int
    of: int


class EnablingJson(TypedDict):
    """Whether an action is enabled in a state."""

    call: str
    enabled: bool
    state: StateJson
    guards: list[GuardJson]
    changes: dict[str, ChangeJson]
    fault: str | None
    choices: ChoicesJson | None


# ---- Conformance: whether the records of a real system's log are a run of the spec


# `model.conform.answer.Divergence` explains the keys.
class DivergenceJson(TypedDict):
    """The first record that no run explains, and the steps that the spec allows there."""

    number: int
    where: str
    record: str
    tied: int
    expected: list[str]
    seen: dict[str, list[str]]
    fault: str | None
    nearest: str | None


# ---- Slices. A slice is an abstraction that drops variables of a spec and allows more steps. Each step of the full
# spec must be a step of the slice, or a stutter, which leaves the slice's state as it is.


class TransitionJson(TypedDict):
    """The states around a step."""

    before: StateJson
    after: StateJson


class BadStepJson(TypedDict):
    """A step of the spec that is not a step of the slice. For an initial state, step is 0 and call is null."""

    call: str | None
    step: int
    why: str
    full: TransitionJson
    slice: TransitionJson


class RefinementJson(TypedDict):
    """The comparison of a spec's steps with its slice."""

    states: int
    slice_states: int
    steps: int
    stutters: int
    seen_as: dict[str, list[str]]
    first_bad: BadStepJson | None


# ---- The mutants that a spec lists. One is caught if its property holds without the fault, and is violated with it.


class _OptionalTrace(TypedDict, total=False):
    trace: list[StepJson]


class TrialJson(_OptionalTrace):
    """One mutant. verdict is that of property with the fault; because says why the mutant is not caught.

    report is the ID of the upstream bug that it reproduces. trace is present with --mutant.
    """

    spec: str
    name: str
    report: str | None
    source: str
    what: str
    lines: int
    property: str
    also: list[str]
    verdict: OutcomeJson
    fate: Literal["caught", "survives", "unknown"]
    because: str | None
    trace_length: int | None
    distinct_states: int
    seconds: float
