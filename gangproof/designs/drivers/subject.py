"""The driver under test. It can be started at any set of sizes, and counts the runs at all of them."""

import sys
from collections.abc import Callable, Collection, Iterator, Mapping
from contextlib import closing, contextmanager

from gangproof.designs.drivers.connecting import Incidents, TimeIsUp, connect
from gangproof.designs.drivers.reference import REFERENCE, reference_driver, supported_parameters
from gangproof.runtime.deadline import Deadline
from gangproof.runtime.streams import redirected
from model.driving.counts import RunTotals
from model.driving.flaws import SoughtViolation, other_properties
from model.driving.protocol import Connection, Crash, Hang, Reply
from model.driving.search import DriverSearch
from model.driving.vocabulary import Vocabulary
from model.language import Machine
from reference.external.drivers import Signature, name_of


class DriverUnderTest:
    """``machine`` is the spec at the first set. ``ignored`` are the properties that the user leaves out."""

    _first_reply: Reply

    def __init__(
        self,
        driver: str | Callable[..., object],
        machine: Machine,
        *,
        options: Mapping[str, object],
        ignored: Collection[str],
        seed: int,
        deadline: Deadline,
        progress: Callable[[int], None] | None,
    ) -> None:
        self.name = name_of(driver)
        self.machine = machine
        self.is_reference = driver == REFERENCE
        self.seed = seed
        self.deadline = deadline
        self.sought = ""
        """If it is set, each search looks only for the flaw of this property."""
        self.incidents = Incidents()
        self._options = options
        self._ignored = ignored
        self._progress = progress
        self._stderr = sys.stderr
        self._connection = connect(
            reference_driver(machine) if self.is_reference else driver, machine.parameters, options, self.incidents
        )
        self._sent = 0
        self._counts: list[RunTotals] = []

    def close(self) -> None:
        """End the driver's process."""
        self._connection.close()

    @property
    def counts(self) -> RunTotals:
        """The totals of all searches."""
        total = RunTotals()
        for counts in self._counts:
            total.include(counts)
        return total

    def is_late(self) -> bool:
        """Whether the time limit has been reached."""
        return self.deadline.left == 0

    def signature(self) -> Signature:
        """Return which parameters of the spec reach the scheduler."""
        if self.is_reference:
            return Signature(frozenset(supported_parameters(self.machine)), receives_all=False)
        return self._connection.signature()

    def first_search(self, unchecked: Collection[str] = ()) -> DriverSearch:
        """Start the driver at the first set. Raises Crash if it crashes."""
        self._first_reply = self._start(self._connection)
        return self._search(self._vocabulary(self.machine, self._first_reply, unchecked), self._connection)

    @contextmanager
    def search_at(self, machine: Machine, unchecked: Collection[str]) -> Iterator[DriverSearch]:
        """Start the driver in a new process, at a further set. Raises Misfit if it refuses that."""
        with closing(self._connect(machine)) as connection:
            yield self._search(self._vocabulary(machine, self._reply_to_start(connection), unchecked), connection)

    @contextmanager
    def misinformed(self, search: DriverSearch, told: Mapping[str, object]) -> Iterator[DriverSearch]:
        """Judge the driver as ``search`` does, but give it the values in ``told``. Its runs are not counted."""
        with closing(self._connection.fresh({**search.vocabulary.machine.parameters, **told})) as connection:
            yield DriverSearch(
                search.vocabulary,
                connection,
                self.seed,
                self._check_time,
                show_progress=lambda _: None,
                flaw=search.flaw,
                hangs=search.hangs,
                is_isolated=search.is_isolated,
            )

    def _connect(self, machine: Machine) -> Connection:
        if self.is_reference:
            return connect(reference_driver(machine), machine.parameters, self._options, self.incidents)
        return self._connection.fresh(machine.parameters)

    def _start(self, connection: Connection) -> Reply:
        """Return the first reply. Raises Hang only if that shows again."""
        try:
            return connection.start(0)
        except Hang as hang:
            self.incidents.hangs.add(str(hang))
        return connection.start(0)

    def _reply_to_start(self, connection: Connection) -> Reply:
        try:
            return self._start(connection)
        except Crash:  # the first run then fails in the same way, and is shrunk like any other
            return self._first_reply

    def _vocabulary(self, machine: Machine, first: Reply, unchecked: Collection[str]) -> Vocabulary:
        if self.sought:
            return Vocabulary(machine, self.name, first, other_properties(machine, self.sought))
        return Vocabulary(machine, self.name, first, {*self._ignored, *unchecked})

    def _search(self, vocabulary: Vocabulary, connection: Connection) -> DriverSearch:
        hangs = self.incidents.hangs
        search = DriverSearch(vocabulary, connection, self.seed, self._check_time, self._show_progress, hangs=hangs)
        search.flaw = SoughtViolation(vocabulary, self.sought) if self.sought else None
        self._counts.append(search.counts)
        return search

    def _check_time(self) -> None:
        if self.is_late():
            raise TimeIsUp("the time limit was reached")
        if self.incidents.hangs.are_frequent:  # thousands of such replies would take days
            raise TimeIsUp("several replies took longer than the timeout. The option timeout=SECONDS allows more time")

    def _show_progress(self, inputs: int) -> None:
        self._sent += inputs
        if self._progress:
            with redirected("stderr", self._stderr):  # or it would be discarded with the driver's output
                self._progress(self._sent)
