"""The result of a driver's test."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from gangproof.designs.drivers.answer import document
from gangproof.designs.drivers.json import FUZZ_DRIVER
from gangproof.designs.drivers.record import DriverRecord
from gangproof.output.answer import Answer, Json
from gangproof.output.document import Block


@dataclass(frozen=True, slots=True, repr=False)
class FuzzedDriver(Answer, DriverRecord):
    """The ``failure`` of a driver, if any, after ``inputs`` inputs in ``runs`` runs.

    The counts are for all sets of sizes together. ``parameters`` is the first set, or the one that did not pass.
    """

    json_format = Json("fuzz_driver", FUZZ_DRIVER)

    def __repr__(self) -> str:
        """The whole answer, which is what a failed ``assert`` should show."""
        return str(self)

    def document(self, *, command: Sequence[str] = (), verbose: bool = False) -> Iterator[Block]:
        """Yield the answer. ``command`` has the words that repeat a saved run, apart from its file."""
        return document(self, command, verbose=verbose)

    @property
    def exit_status(self) -> int:
        """0 only for a pass."""
        return self.outcome.exit_status
