"""Divides the sets of a `Question` into boxes that can be opened, and single sets.

To *open* a box is to build the spec with symbols in place of its numbers, so that one program stands for many sets.

A cover tries one box for all sets. If a parameter is in the way, it takes the values of that parameter one after
another, and tries again for the rest. Each such attempt adds a parameter to ``by_value``, so this ends, at worst in
single sets.

With ``gangs=2..3 size=1..3``, the first attempt fails because ``gangs`` is a size. For ``gangs=2``, one box then has
the 9 sets of ``size[0]`` and ``size[1]``, and for ``gangs=3`` another has 27.
"""

import abc
from collections.abc import Mapping, Sequence
from typing import Final, Protocol

from model.parameters.budget import WorkBudget
from model.parameters.points import Point
from model.parameters.ranges.box import Box, Numbers, parameter_of
from model.parameters.ranges.lengths import default_lengths
from model.parameters.ranges.program import NeedsValues, OpenProgram
from model.parameters.ranges.question import Question

_MAX_PLAIN: Final = 4
"""So few sets are checked one by one, because one program and its spot checks would cost more."""


class WithPrograms(Protocol):
    """What the calls on the open numbers of a box have given."""

    @property
    def programs(self) -> Sequence[OpenProgram]:
        """The nearest to the defaults comes first."""

    @property
    def rejected(self) -> Sequence[Numbers]:
        """One set of each path that rejects."""


class Cover[BuildT: WithPrograms](abc.ABC):
    """Gives each set to `_cover_set`, or as part of a box to `_cover_at_once`."""

    def __init__(self, budget: WorkBudget) -> None:
        self.budget: Final = budget
        self.by_value: Final[dict[str, str | None]] = {}
        """The parameters that no program stands for, with the reason if the user can remove it."""

    @abc.abstractmethod
    def _lengths(self, question: Question) -> Mapping[str, int] | None:
        """The length of each table, unless it must be one number. None if no set is known to be accepted."""

    @abc.abstractmethod
    def _begin(self, question: Question, box: Box, lengths: Mapping[str, int] | None) -> None:
        """Note that ``box`` comes next. It has the sets of ``question``, which may be a part of the first one."""

    @abc.abstractmethod
    def _try(self, point: Point) -> object:
        """Check one set plainly, without counting it."""

    @abc.abstractmethod
    def _open(self, box: Box, *, assuming: bool) -> BuildT:
        """Open ``box`` with or without the question's assumption. Raises NeedsValues for one parameter."""

    @abc.abstractmethod
    def _cover_set(self, point: Point) -> None:
        """Decide and count one set."""

    @abc.abstractmethod
    def _cover_at_once(self, box: Box, found: BuildT) -> None:
        """Decide and count the sets of ``box``."""

    def _cover(self, question: Question) -> None:
        """Cover each value of a size with a box of its own, because the lengths of the tables may follow it."""
        if sizes := [name for name in question.possible_sizes if name in self.by_value]:
            for smaller in question.fixing(sizes[0]):
                self._cover(smaller)
            return
        lengths = self._lengths(question)
        box = question.box(default_lengths(question) if lengths is None else lengths)
        try:
            self._require_one_shape(question, box, lengths)
        except NeedsValues as needs:
            self.by_value[min(needs.parameters)] = needs.advice
            self._cover(question)
        else:
            self._begin(question, box, lengths)
            self._cover_box(box)

    def _require_one_shape(self, question: Question, box: Box, lengths: Mapping[str, int] | None) -> None:
        """Raise NeedsValues unless the tables have these ``lengths`` at all values of the other parameters."""
        sizes = question.possible_sizes
        if not sizes:
            return
        if lengths is None or box.count <= _MAX_PLAIN:
            raise NeedsValues(sizes)
        self._try(box.point(box.centre))
        only_sizes_vary = box.varying(sizes)
        found = self._open(only_sizes_vary, assuming=False)  # an assumption could exclude them all
        if not found.programs:
            raise NeedsValues(sizes)
        # A comparison may choose a size, as in `3 if is_large > 0 else 2`. The wrong length is then rejected.
        for numbers in dict.fromkeys([*found.rejected, *(program.nearest for program in found.programs[1:])]):
            if self._lengths(question.at(only_sizes_vary.point(numbers))) not in (None, lengths):
                raise NeedsValues(sizes)

    def _cover_box(self, box: Box) -> None:
        self.budget.deadline.check()
        if box.count == 1:
            self._cover_set(box.point(box.centre))
        elif (number := self._number_to_fix(box)) is not None:
            for smaller in box.fixing(number):
                self._cover_box(smaller)
        else:
            self._try(box.point(box.centre))  # most drafts are wrong, and this is the fastest way to see it
            try:
                found = self._open(box, assuming=True)
            except NeedsValues as needs:
                self.by_value[min(needs.parameters)] = needs.advice
                self._cover_box(box)
            else:
                self._cover_at_once(box, found)

    def _number_to_fix(self, box: Box) -> str | None:
        if self._is_cheaper_plainly(box):
            return box.open_numbers[0]
        return next((number for number in box.open_numbers if parameter_of(number) in self.by_value), None)

    def _is_cheaper_plainly(self, box: Box) -> bool:
        return box.count <= _MAX_PLAIN
