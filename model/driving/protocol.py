"""What the engine needs of a *driver*, the user's adapter to a scheduler under test.

The engine knows nothing of how a driver is started, or of the language that it is written in. A run is a dialogue. For
a spec in which the environment submits gangs and the scheduler allocates their pods:

    start(seed)                     inputs = ("submit", "finish"), urgent = ("allocate",)
    perform(("submit", "app1"))     steps = [("allocate", "app1", "node1")], observed = {"state[app1]": "RUNNING"}

A *cell* is one entry of a variable of the spec, such as ``state[app1]``.

`gangproof.designs.drivers.connecting` implements `Connection`, and `reference.external.drivers.DriverReply` is the
`Reply`. These are protocols because `model` and `reference` may not import each other. So a new field of a reply must
be added there too, with a default: users' drivers do not send it.
"""

from collections.abc import Mapping, Sequence
from typing import Any, Protocol

from gangproof.runtime.errors import UserError

type Call = tuple[str | int | bool | None, ...]
"""The name of an action or an event, and its arguments."""


class Crash(UserError):
    """The driver or its scheduler has raised an error or exited. That is a failure of the run."""

    def __init__(self, message: str, *, origin: str | int | None = None) -> None:
        super().__init__(message)
        self.origin = origin
        """What tells one crash from another: ``FILE:LINE`` of an exception, or the exit status of a process."""


class Hang(Crash):
    """It has not answered in time."""


class Misfit(UserError):
    """The driver refuses the parameters, or does not fit the spec. That is no fault of the scheduler."""


class Reply(Protocol):
    """What a driver says after its start, or after an input. None means that it says nothing of that."""

    @property
    def steps(self) -> Sequence[Call | Mapping[str, Any]] | None:
        """The scheduler's own steps in order, with any cells that the driver has observed between them."""

    @property
    def observed(self) -> Mapping[str, Any] | None:
        """Cells of the state after those steps."""

    @property
    def events(self) -> list[Call] | None:
        """The inputs that are possible now, and that are no actions of the spec."""

    @property
    def urgent(self) -> tuple[str, ...] | None:
        """The actions that must not be enabled after a reply, from now on."""

    @property
    def declined(self) -> bool:
        """Whether the driver could not apply the input, and has changed nothing."""

    @property
    def inputs(self) -> tuple[str, ...] | None:
        """At the start, the actions of the environment."""

    @property
    def unobserved(self) -> tuple[str, ...] | None:
        """At the start, the actions that may happen without a report."""


class Connection(Protocol):
    """Runs one scheduler after another. Each call may raise `Crash` or `Misfit`."""

    def start(self, seed: int) -> Reply:
        """Begin a run with a new scheduler."""

    def perform(self, call: Call) -> Reply:
        """Apply one input."""

    def fresh(self) -> Connection:
        """Return a connection to a new process, if the driver has its own."""

    def close(self) -> None:
        """End the process."""
