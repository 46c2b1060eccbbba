"""Runs a body that the core has not accepted, with the user's functions translated."""

from collections.abc import Callable, Hashable

from gangproof.runtime.owners import Owner, owner_of
from model.language.python.errors import SpecError
from model.language.python.redirection import TRANSLATOR
from model.language.terms.tracing import Kind, Recording
from model.language.translation.calls import callback
from model.language.translation.checks import add_checks
from model.language.translation.compiling import NoSource
from model.language.translation.fusing import fuse_stages
from model.language.translation.reading import READING, Plan, Reading, Replan, current

type Recorder = Callable[[Callable[[Recording], None]], tuple[Recording, object]]
"""Records one run of a body, and passes the finished recording to a function that may rewrite it."""


def record_translated(recorder: Recorder, error: SpecError, *, was_core: bool) -> tuple[Recording, object]:
    """Return the recording and the result of a body. ``error`` is why the core has not accepted it."""
    has_bundled_cause = error.at is not None and owner_of(error.at.file) is Owner.BUNDLED

    def reading(plans: dict[Hashable, Plan]) -> Reading:
        return Reading(plans, was_core, has_bundled_cause=has_bundled_cause)

    return in_rounds(lambda: recorder(_fuse), reading, error)


def in_rounds[T](run: Callable[[], T], new_reading: Callable[[dict[Hashable, Plan]], Reading], error: SpecError) -> T:
    """Call ``run`` with translation switched on, until all its loops have a form that fits."""
    plans: dict[Hashable, Plan] = {}
    while True:  # each round gives one loop a more general form
        reading = new_reading(plans)
        tokens = READING.set(reading), TRANSLATOR.set(callback)
        try:
            return run()
        except Replan:
            continue
        except NoSource as missing:
            error.add_advice(f"Also, {missing.message}")
            raise error from None
        except SpecError as mistake:
            # It may be due to the form of a loop, in which a name holds a symbol in place of a Python value.
            loop = next((scope for scope in reversed(reading.scopes) if scope.plan is not None), None)
            if loop is None:
                raise
            loop.demote(error=mistake)
        finally:
            READING.reset(tokens[0])
            TRANSLATOR.reset(tokens[1])


def _fuse(recording: Recording) -> None:
    current().is_finished = True
    if recording.kind is Kind.ACTION:
        add_checks(recording)
        fuse_stages(recording, has_sequence=current().has_sequence)
        recording.is_hard_to_list = current().has_sequence or current().has_names or len(recording.stages) > 1
        if recording.machine is None and len(recording.stages) > 1:
            raise SpecError(
                "a function that extends an action cannot read what it has written. Declare the whole action "
                f"{recording.name} again",
                recording.stages[1].at,
            )
