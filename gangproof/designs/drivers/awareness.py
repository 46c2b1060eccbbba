"""Finds out which parameters of the spec a driver can follow, so that a right scheduler is not blamed for the others.

A driver that does not take ``quota`` has the default in its code, and must not be tested at another value. But it need
not take the number of gangs, because it learns of each gang from an input. It may take ``size`` only as one number.

The driver says which parameters it names. Everything else is found by experiments, most of which repeat runs that have
passed at the first set. In doubt a parameter stays fixed, and the answer names it.
"""

import contextlib
import functools
import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, Final

from gangproof.designs.drivers.sets import Sets
from gangproof.designs.drivers.subject import DriverUnderTest
from gangproof.designs.specs import Instance
from gangproof.runtime.errors import FileError
from model.conform.candidates import BudgetSpent
from model.driving.protocol import Misfit
from model.driving.runs import DriverRun
from model.driving.search import DriverSearch
from model.parameters.points import Point, value_of
from model.parameters.tuples import fitted, is_numeric
from model.results.verdict import changed
from model.results.wording import assignment

_MISINFORMED_INPUTS: Final = 1000
"""A value such as a number of retries has an effect only late in a run, which the short samples do not reach."""


class Awareness:
    """``first`` is the search that has passed at the first set."""

    def __init__(self, subject: DriverUnderTest, first: DriverSearch, sets: Sets) -> None:
        self._subject = subject
        self._first = first
        self._sets = sets
        self._whole = sets.space()
        self._signature = subject.signature()
        self._drawable = [name for name in sets.given if name in (*self._whole.names, *self._whole.switches)]
        named = self._signature.named
        self.fixed: list[str] = []
        """The parameters that the driver does not take. One that receives them all is trusted at first."""
        if not self._signature.receives_all:
            self.fixed = [name for name in self._drawable if name not in named and not self._is_implied(name, named)]
        varied = (value for value in self._whole.values if value.name not in self.fixed)
        self.uniform = [value.name for value in varied if value.length and not self._takes_list(value.name)]
        """Those that it takes only as one number for all elements."""

    def takes(self, name: str) -> bool:
        """Whether the driver receives this parameter."""
        return self._signature.receives_all or name in self._signature.named

    def fix_unread(self, failing: DriverSearch, run: DriverRun) -> bool:
        """Fix what differs in a failing set and has no effect on the driver, and return whether there is any."""
        if not self._signature.receives_all:
            return False
        first = self._subject.machine.parameters
        differing = [
            name for name in self._drawable if failing.vocabulary.machine.parameters.get(name) != first.get(name)
        ]
        read = {name for name in differing if name in self._signature.named or self._reads(name, failing, run)}
        unread = [name for name in differing if name not in read and not self._is_implied(name, read)]
        self.fixed += unread
        return bool(unread)

    def _is_implied(self, name: str, taken: frozenset[str] | set[str]) -> bool:
        """Whether it is a size that the driver learns from the length of a list, or from its inputs."""
        if name not in self._whole.sizes:
            return False
        lists = (other for other, length in self._whole.lengths.items() if length == name)
        if any(other in taken and isinstance(self._sets.given[other], tuple) for other in lists):
            return True
        count = self._sets.given[name]
        neighbours = (self._whole.point({name: other}) for other in (count + 1, count - 1) if other > 0)
        return self._inputs_introduce(name) and all(map(self._passes_at, neighbours))

    def _inputs_introduce(self, size: str) -> bool:
        """Whether the scheduler has spoken of the elements only after an input had named them."""
        sorts = self._subject.machine.sorts.items()
        names = self._sets.shape.sizes[size]
        elements = {name for sort, declared in sorts if sort.__name__ in names for name in declared.names}
        by_input = []
        for run in self._first.samples:
            unnamed = set(elements)
            for record in run.records:
                text = repr(([pattern.arguments for pattern in record.patterns], record.state))
                if new := unnamed.intersection(re.findall(r"\w+", text)):
                    by_input.append(any(pattern.action in self._first.vocabulary.inputs for pattern in record.patterns))
                    unnamed -= new
        return bool(by_input) and all(by_input)

    def _takes_list(self, name: str) -> bool:
        """Try the given number as a list with that number for each element, which means the same to the spec."""
        given = self._sets.given
        if isinstance(given[name], tuple):
            return True
        return self._passes_at({**given, name: fitted(given[name], value_of(self._whole.lengths[name], given))})

    def _passes_at(self, point: Point) -> bool:
        if (machine := self._sets.machine(point)) is None:
            return True  # so it is never drawn
        every_property = [claim.name for claim in machine.properties]
        with (
            contextlib.suppress(Misfit, BudgetSpent),
            self._subject.search_at(machine, every_property) as search,
        ):
            search.is_isolated = self._first.is_isolated
            return not any(search.repeat(run).kind for run in self._first.samples)
        return False

    def _reads(self, name: str, failing: DriverSearch, run: DriverRun) -> bool:
        """Whether another value for the driver alone changes a reply, or makes it fail at the first set."""
        given = self._subject.machine.parameters[name]
        others = [{name: other} for other in (failing.vocabulary.machine.parameters[name], *_extremes(given))]
        if self._is_deterministic:
            if self._replies_change(failing, [run], {name: given}):
                return True
            if any(self._replies_change(self._first, self._first.samples, told) for told in others):
                return True
        return any(map(self._fails_if_told, others))

    @functools.cached_property
    def _is_deterministic(self) -> bool:
        """A scheduler that picks a node by chance changes its replies whatever it is told."""
        return not self._replies_change(self._first, self._first.samples * 3, {})

    def _fails_if_told(self, told: Mapping[str, object]) -> bool:
        with contextlib.suppress(Misfit), self._subject.misinformed(self._first, told) as other:
            return other.explore(_MISINFORMED_INPUTS) is not None
        return True

    def _replies_change(self, search: DriverSearch, runs: Sequence[DriverRun], told: Mapping[str, object]) -> bool:
        with contextlib.suppress(Misfit), self._subject.misinformed(search, told) as other:
            return any(_outcome(other.repeat(run)) != _outcome(run) for run in runs)
        return True


def check_receives(subject: DriverUnderTest, instance: Instance) -> None:
    """Raise FileError if a run to replay has changed a number of ``instance`` that the driver has in its code."""
    stored = changed(subject.machine.parameters, instance.machine.parameters)
    numbers = {name: value for name, value in stored.items() if isinstance(value, list) or is_numeric(value)}
    if not numbers or (signature := subject.signature()).receives_all:
        return
    for name, value in numbers.items():
        if name not in signature.named and name not in Sets(instance, (), ()).shape.sizes:
            raise FileError(
                f"the run to replay has {assignment(name, value)}, but the driver does not take {name}. "
                "If the scheduler's code assumes that value, give it as a parameter"
            )


def _outcome(run: DriverRun) -> object:
    return run.exchanges, run.records, run.kind


def _extremes(value: Any) -> Iterator[object]:
    """Yield values that a scheduler can hardly read without an effect."""
    for number in (1, 100):
        if type(value) is int:
            yield number
        elif isinstance(value, list):
            yield [number] * len(value)
