"""Finds the facts of every set in some ranges. Unlike `check`, it goes on after a violation, because it has to count.

A `Survey` says what the facts are, and has two routes to them: plainly for one set, and by diagrams for a whole box.
The census tries the diagrams first, and compares some of their results with the plain ones. If the diagrams cost too
much, it takes the sets one by one.
"""

import itertools
from collections.abc import Hashable, Iterable, Mapping, Set
from typing import Final, Protocol

from gangproof.runtime.deadline import OUT_OF_MEMORY, OutOfRoom, OutOfTime
from gangproof.runtime.diagnostic import Diagnostic
from model.parameters.budget import WorkBudget
from model.parameters.building import COST_TO_CALL
from model.parameters.points import Point
from model.parameters.ranges.box import Box, Numbers
from model.parameters.ranges.chart import Chart
from model.parameters.ranges.cover import Cover, WithPrograms
from model.parameters.ranges.one_set import PlainCosts
from model.parameters.ranges.question import Question
from model.parameters.ranges.spot_checks import Differs

_DIAGRAMS_SHARE: Final = 0.5
"""Of the work for taking the sets one by one. So a failed attempt adds at most half."""
_COST_PER_STEP: Final = 2e-4
"""To follow one step with diagrams, and to check it. Measured on YuniKorn's design."""
_HOPELESS: Final = 3_600.0
"""If the diagrams run out of room, the sets are not taken one by one for longer than this."""
_MAX_DOUBTFUL: Final = 500
"""Up to this many sets that the diagrams leave in doubt are decided plainly. For a small spec, that takes a minute."""
_SAMPLE_OF_DOUBTFUL: Final = 30
"""Of more, most stay in doubt anyway. A sample still finds a fault that many of them have."""
_RANDOM_SETS: Final = 2
_SAMPLE: Final = 200
"""So many sets show roughly how many of a box a spec accepts."""


class Survey[FactT: Hashable, BuildT: WithPrograms](Protocol):
    """What a census asks about each set."""

    @property
    def accepted(self) -> FactT:
        """The fact that a set has a verdict."""

    @property
    def costs(self) -> PlainCosts:
        """Those of the accepted sets that were decided plainly so far."""

    def lengths(self, question: Question) -> Mapping[str, int] | None:
        """The length of each table, unless it must be one number. None if no set is known to be accepted."""

    def facts_at(self, point: Point) -> Set[FactT]:
        """Decide one set plainly. A rejected one has no facts. Raises OutOfRoom if a limit ends that."""

    def open(self, box: Box, *, assuming: bool) -> BuildT:
        """Open ``box`` with or without the question's assumption. Raises NeedsValues for one parameter."""

    def chart(self, box: Box, built: BuildT, /) -> Chart[FactT]:
        """Decide all sets of ``box``. Raises OutOfRoom, OutOfTime or OutOfWork."""

    def is_exact(self, fact: FactT) -> bool:
        """Whether both routes must agree on ``fact``."""

    def examples(self, chart: Chart[FactT]) -> Iterable[Numbers]:
        """The sets whose plain results the answer needs."""


class FactReceiver[FactT: Hashable](Protocol):
    """Receives each set once."""

    def begin(self, question: Question, box: Box, lengths: Mapping[str, int] | None) -> None:
        """The sets of ``box`` come next."""

    def add_set(self, point: Point, facts: Set[FactT]) -> None:
        """Note one set."""

    def add_chart(self, chart: Chart[FactT]) -> None:
        """Note all sets of a chart."""

    def add_rejected(self, count: int) -> None:
        """Note sets that have no facts, because they have no machine."""


class Census[FactT: Hashable, BuildT: WithPrograms](Cover[BuildT]):
    """Puts the ``survey`` to each set of ``question``."""

    _record: FactReceiver[FactT]

    def __init__(self, question: Question, survey: Survey[FactT, BuildT], budget: WorkBudget) -> None:
        super().__init__(budget)
        self._question: Final = question
        self.survey: Final = survey
        self._too_costly: Final[list[Box]] = []
        """The boxes whose diagrams a further census need not try again."""

    def take(self, record: FactReceiver[FactT]) -> Diagnostic | None:
        """Give the facts of each set to ``record``. If something ends that early, return the reason."""
        self._record = record
        try:
            self._cover(self._question)
        except (OutOfTime, OutOfRoom, Differs) as stop:
            return stop.why
        except MemoryError:  # in a question to a finished chart
            return OUT_OF_MEMORY
        return None

    def _lengths(self, question: Question) -> Mapping[str, int] | None:
        return self.survey.lengths(question)

    def _begin(self, question: Question, box: Box, lengths: Mapping[str, int] | None) -> None:
        self._record.begin(question, box, lengths)

    def _try(self, point: Point) -> Set[FactT]:
        self.budget.deadline.check()
        return self.survey.facts_at(point)

    def _is_cheaper_plainly(self, box: Box) -> bool:
        """The diagrams follow at least the steps of the largest set, and do so far slower than the explorer."""
        if super()._is_cheaper_plainly(box):
            return True
        for numbers in (box.centre, box.highest):
            self._try(box.point(numbers))
        costs = self.survey.costs
        return costs.most_steps * _COST_PER_STEP > _DIAGRAMS_SHARE * box.count * costs.work

    def _open(self, box: Box, *, assuming: bool) -> BuildT:
        return self.survey.open(box, assuming=assuming)

    def _cover_set(self, point: Point) -> None:
        if facts := self._try(point):
            self._record.add_set(point, facts)
        else:
            self._record.add_rejected(1)

    def _cover_at_once(self, box: Box, found: BuildT) -> None:
        # Only a plain build tells a rejection from a mistake in the spec.
        on_each_path = [*found.rejected, *(program.nearest for program in found.programs)]
        for numbers in on_each_path:
            self._try(box.point(numbers))
        if not found.programs:
            self._record.add_rejected(box.count)
            return
        chart = None if box in self._too_costly else self._chart(box, found)
        if chart is None:
            self._too_costly.append(box)
            for numbers in box.nearest_first():
                self._cover_set(box.point(numbers))
            return
        random_sets = chart.sample(chart.facts.get(self.survey.accepted, chart.diagrams.circuit.false), _RANDOM_SETS)
        compared = self._compare(chart, [*on_each_path, box.highest, *random_sets])
        compared += self._compare(chart, self.survey.examples(chart))
        self._record.add_rejected(box.count - chart.count_of_any)
        are_few = chart.diagrams.count(chart.doubtful) <= _MAX_DOUBTFUL
        sample = chart.sample(chart.doubtful, _MAX_DOUBTFUL if are_few else _SAMPLE_OF_DOUBTFUL)
        plainly = list(filter(chart.is_doubtful, dict.fromkeys([*compared, *sample])))
        self._record.add_chart(chart.without(plainly))
        for numbers in plainly:
            self._cover_set(box.point(numbers))

    def _chart(self, box: Box, found: BuildT) -> Chart[FactT] | None:
        """None if the sets are better taken one by one."""
        one_by_one = box.count * (COST_TO_CALL + _accepted_share(box, found) * self.survey.costs.work)
        try:
            with self.budget.trying_within(_DIAGRAMS_SHARE * one_by_one):
                return self.survey.chart(box, found)
        except (OutOfRoom, MemoryError, RecursionError) as limit:
            if one_by_one > _HOPELESS:
                raise OutOfRoom(limit.why if isinstance(limit, OutOfRoom) else OUT_OF_MEMORY) from None
        return None

    def _compare(self, chart: Chart[FactT], sets: Iterable[Numbers]) -> list[Numbers]:
        """Raise Differs unless both routes give the same facts at these sets, and return them."""
        compared = []
        for numbers in sets:
            point = chart.box.point(numbers)
            differing = self._try(point) ^ chart.facts_of([numbers])[0]
            if not chart.is_doubtful(numbers) and any(map(self.survey.is_exact, differing)):
                raise Differs(point)
            compared.append(numbers)
        return compared


def _accepted_share(box: Box, found: WithPrograms) -> float:
    sample = list(itertools.islice(box.in_random_order(), _SAMPLE))
    accepted = sum(any(program.contains(numbers) for program in found.programs) for numbers in sample)
    return max(1, accepted) / len(sample)
