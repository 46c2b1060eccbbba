"""Connects the engine in `model.driving` to a user's driver.

`reference.external` starts and guards a driver as it does a user's policy, and raises a policy's errors. Neither of
those two packages imports the other, so this module turns the errors into the engine's.
"""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterator, Mapping
from typing import Final

from model.driving.protocol import Call, Crash, Hang, Misfit, Reply
from reference.errors import InputError
from reference.external import drivers
from reference.external.errors import PolicyError, PolicyTimeout


def connect(
    driver: str | Callable[..., object], parameters: Mapping[str, object], options: Mapping[str, object]
) -> DriverConnection:
    """Return a connection that gives each scheduler the spec's ``parameters``, and ``options``. Raises Misfit."""
    with _engine_errors():
        return DriverConnection(drivers.connect(driver, parameters, options))


class DriverConnection:
    """A `model.driving.protocol.Connection`, which can also start its driver with other parameters."""

    def __init__(self, guarded: drivers.Connection) -> None:
        self._guarded: Final = guarded

    def start(self, seed: int) -> Reply:
        """Begin a run with a new scheduler."""
        with _engine_errors():
            return self._guarded.start(seed)

    def perform(self, call: Call) -> Reply:
        """Apply one input."""
        with _engine_errors():
            return self._guarded.perform(call)

    def signature(self) -> drivers.Signature:
        """Return which parameters of the spec the driver receives."""
        with _engine_errors():
            return self._guarded.signature()

    def fresh(self, parameters: Mapping[str, object] | None = None) -> DriverConnection:
        """Return a connection to a new process if the driver has its own, with these or the same ``parameters``."""
        with _engine_errors():
            return DriverConnection(self._guarded.fresh(parameters))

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
        raise Crash(str(error)) from error.__cause__
    except InputError as error:
        raise Misfit(str(error)) from None
