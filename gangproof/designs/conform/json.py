"""The JSON of ``conform``."""

from collections.abc import Sequence

from gangproof.designs.json import steps_json
from gangproof.output.json_views import DIAGNOSTICS, At, View, each
from model.conform import Conformance, Divergence
from model.results.json_types.common import StateJson
from model.results.json_types.traces import StepJson


def _states(result: Conformance) -> Sequence[StateJson]:
    return result.samples


def _run(result: Conformance) -> list[StepJson]:
    return steps_json(result.run)


_VIOLATION = View(
    "LogViolation",
    "A property that every run that explains the log has violated by this record.",
    "property where record",
)
CONFORM = View(
    "ConformAnswer",
    """Whether a log is a run of the spec. run explains the first matched records. After them the spec may be in
    candidates states, and states lists some.""",
    "spec parameters matched records candidates names budget not_checked",
    DIAGNOSTICS,
    verdict="ending",
    most_candidates="most",
    first_divergence=At("divergence", Divergence.to_json),
    broken=each("broken", _VIOLATION),
    states=_states,
    run=_run,
)
