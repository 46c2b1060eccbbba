"""The JSON of a search for violations: `VerdictJson` if it visits every state, and `WalksJson` for random walks.

    {"spec": "gang", "verdict": "holds", "distinct_states": 144, "complete": true, "budget": null, ...}

Both inherit the name and the parameters of the spec from `SpecJson`, and one counterexample from `TraceJson`.
``model.results.verdict`` and ``model.results.simulation`` fill them in, and explain the other keys.
"""

from gangproof.runtime.diagnostic import DiagnosticJson
from model.results.json_types.common import MainJson, OutcomeJson, PropertyJson, SpecJson
from model.results.json_types.coverage import CoverageJson, VacuityJson, ValuesJson
from model.results.json_types.traces import TraceJson


class VerdictJson(SpecJson, TraceJson):
    """The verdict of an exhaustive search. stop_reason is the code of budget, and diagnostics has those of warnings."""

    verdict: OutcomeJson
    main: list[MainJson]
    properties: list[PropertyJson]
    distinct_states: int
    transitions: int
    depth: int
    symmetry: str | None
    complete: bool
    budget: str | None
    stop_reason: str | None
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
    diagnostics: list[DiagnosticJson]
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
