"""Connects the engine in `model.driving` to a user's driver.

`reference.external` starts and guards a driver as it does a user's policy, and raises a policy's errors. Neither of
those two packages imports the other, so this module turns the errors into the engine's. It also keeps the `Incidents`
of a test, which are no failure of any run, but rule out a pass.
"""

import contextlib
import time
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, field
from functools import partial
from typing import Final

from gangproof.runtime.cpu_wait import CpuWait
from gangproof.runtime.hangs import Hangs
from model.conform.candidates import BudgetSpent
from model.driving.protocol import Call, Crash, Hang, Misfit, Reply
from reference.errors import InputError
from reference.external import drivers
from reference.external.errors import PolicyError, PolicyTimeout

_PATIENCE: Final = 4
"""After a late reply, a call may take so many times as long, in case the machine is busy."""


class TimeIsUp(BudgetSpent):
    """The time limit ends the whole test, as do late replies. Another budget only ends the search at one set."""


@dataclass
class Incidents:
    """What has happened in all connections of one test."""

    hangs: Hangs = field(default_factory=Hangs)
    kept_errors: dict[str, bool] = field(default_factory=dict)
    """The errors in tasks and futures that the scheduler has kept, and whether it has ever read each."""

    @property
    def doubt(self) -> str:
        """Why a test without a failure is no pass, or ""."""
        for error, was_read in self.kept_errors.items():
            if not was_read:
                return f"a background task failed with {error}, and the scheduler never read its result"
        return self.hangs.doubt


def connect(
    driver: str | Callable[..., object],
    parameters: Mapping[str, object],
    options: Mapping[str, object],
    incidents: Incidents | None = None,
) -> DriverConnection:
    """Return a connection that gives each scheduler the spec's ``parameters``, and ``options``. Raises Misfit."""
    with _engine_errors():
        return DriverConnection(drivers.connect(driver, parameters, options), incidents or Incidents())


class DriverConnection:
    """A `model.driving.protocol.Connection`, which can also start its driver with other parameters."""

    def __init__(self, guarded: drivers.GuardedDriver, incidents: Incidents) -> None:
        self._guarded: Final = guarded
        self._incidents: Final = incidents

    def start(self, seed: int) -> Reply:
        """Begin a run with a new scheduler."""
        return self._ask(partial(self._guarded.start, seed))

    def perform(self, call: Call) -> Reply:
        """Apply one input."""
        return self._ask(partial(self._guarded.perform, call))

    def _ask(self, within: Callable[[float], drivers.DriverReply]) -> Reply:
        with _engine_errors():
            reply = (
                self._ask_patiently(within) if self._incidents.hangs.have_occurred else within(self._guarded.seconds)
            )
        known = self._incidents.kept_errors
        for error, was_read in reply.kept_errors.items():
            known[error] = was_read or known.get(error, False)
        return reply

    def _ask_patiently(self, within: Callable[[float], drivers.DriverReply]) -> drivers.DriverReply:
        """Only a call that has computed, or been blocked, for its whole timeout is a hang."""
        timeout = self._guarded.seconds
        waiting = CpuWait(timeout)
        started = time.monotonic()
        try:
            with waiting:
                reply = within(_PATIENCE * timeout)
        except PolicyTimeout:
            if time.monotonic() - started - waiting.seconds >= timeout:
                raise
            raise TimeIsUp(
                "the driver did not answer in time, but the machine was too busy to run it. Repeat the test on a "
                "quieter machine, or allow more time with the option timeout=SECONDS"
            ) from None
        if time.monotonic() - started > timeout:
            self._incidents.hangs.add(f"the driver did not answer in {timeout:g} s")
        return reply

    def signature(self) -> drivers.Signature:
        """Return which parameters of the spec the driver receives."""
        with _engine_errors():
            return self._guarded.signature()

    def fresh(self, parameters: Mapping[str, object] | None = None) -> DriverConnection:
        """Return a connection to a new process if the driver has its own, with these or the same ``parameters``."""
        with _engine_errors():
            return DriverConnection(self._guarded.fresh(parameters), self._incidents)

    def close(self) -> None:
        """End the process."""
        self._guarded.close()


@contextlib.contextmanager
def _engine_errors() -> Iterator[None]:
    try:
        yield
    except PolicyTimeout as error:
        raise Hang(str(error)) from None
    except PolicyError as error:
        raise Crash(str(error), origin=error.origin) from error.__cause__
    except InputError as error:
        raise Misfit(str(error)) from None
