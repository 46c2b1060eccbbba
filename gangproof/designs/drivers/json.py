"""The JSON of ``fuzz --spec``."""

from gangproof.designs.drivers.answer import cause
from gangproof.designs.json import steps_json
from gangproof.output.json_views import DIAGNOSTICS, At, View, each
from gangproof.output.text import to_text
from model.driving.failures import Failure
from model.results.json_types.traces import StepJson


def _run(failure: Failure) -> list[StepJson]:
    return steps_json(failure.trace)


def _cause(failure: Failure) -> str:
    return to_text(cause(failure))


_EXCHANGE = View("DriverExchange", "An input and the scheduler's steps, each a name and its arguments.", "input steps")
_FAILURE = View(
    "DriverFailure",
    """cause has the guard or the property with its values. run is that of the spec, up to the failure. The inputs were
    sent again in attempts runs, and failed counts those that failed.""",
    "kind message repeats attempts failed",
    minimal="is_minimal",
    exchanges=each("exchanges", _EXCHANGE),
    cause=_cause,
    run=_run,
)
_DRAWS = View(
    "DriverDraws",
    """The number of drawn sets that passed, and the ranges of the parameters that varied. The driver does not take
    those in fixed, and takes those in uniform only as one number. skipped counts the sets that could not be tested.""",
    "sets ranges fixed uniform skipped why_skipped",
)
_PLAYED = View(
    "DriverPlayed",
    """A counterexample of so many steps was played. parting_step is the number of the first that the code left out.
    other_failure describes a run that failed without violating the property. If the code's steps violate it in the
    spec, but perhaps not in the code, unshown has the cells that the driver must report.""",
    "steps parting_step parting_call other_failure unshown",
)
FUZZ_DRIVER = View(
    "FuzzDriverAnswer",
    """A driver against a spec. outcome is passed, violated, vacuous, or unknown with a reason. steps counts those of
    the scheduler, and covered those of each action. outgrown counts the runs that needed more elements than the spec
    has, and replays how often a saved run was sent. untaken has the reason for each action that was never taken.
    declined has the inputs that the driver never applied, with * for any argument.
    If the scheduler kept stopping short of a goal, missed_goal is its property and missed_action a step toward it.
    scopes has the further parameters with which a reference scheduler was tested. The counts are for all sets, and
    parameters is the first set or the one that did not pass. sought is the property of a played counterexample.""",
    "spec parameters driver outcome reason seed runs inputs steps observations covered unobserved file seconds"
    " outgrown replays untaken declined missed_goal missed_action scopes sought",
    DIAGNOSTICS,
    draws=At("draws", _DRAWS),
    played=At("played", _PLAYED),
    failure=At("failure", _FAILURE),
)
