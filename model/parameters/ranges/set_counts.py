"""What `check` and `diff` with ranges both keep about the sets that they have covered."""

from collections import defaultdict
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any, Final

from model.parameters.ranges.between import range_text
from model.parameters.ranges.box import Box
from model.parameters.ranges.question import Question
from model.results.covered import Covered
from model.results.wording import typed


class ValuesSeen:
    """Tells the sizes or the parameters that all machines so far agree on from those that have ``varied``."""

    def __init__(self) -> None:
        self._first: Final[dict[str, Any]] = {}
        self.varied: Final[set[str]] = set()

    def add(self, values: Mapping[str, Any]) -> None:
        """Note those of one more machine."""
        for name, value in values.items():
            if self._first.setdefault(name, value) != value:
                self.varied.add(name)

    @property
    def fixed(self) -> dict[str, Any]:
        """Those that have had only one value."""
        return {name: value for name, value in self._first.items() if name not in self.varied}


@dataclass
class SetCounts:
    """Each set of ``question`` is counted once, as ``searched`` or as ``rejected``. Spot checks are not counted."""

    question: Question
    by_value: Mapping[str, str | None]
    """That of the `Cover`."""
    sets: int | None = None
    """All of them, if that is known before the end."""
    searched: int = 0
    rejected: int = 0
    lengths: defaultdict[str, set[int]] = field(default_factory=lambda: defaultdict(set))
    """Those that each table of the question has had. It is 1 if all elements had to share a value."""

    def begin(self, question: Question, box: Box, lengths: Mapping[str, int] | None) -> None:
        """The search turns to ``box``, which has the sets of ``question``: the whole one, or a part of it."""
        self.sets = box.count if question is self.question else None
        if lengths is not None:
            for name in self.question.tables:
                self.lengths[name].add(lengths.get(name, 1))

    def covered(
        self, *, sizes: Mapping[str, int], rejection: str | None, faulty: Mapping[str, int], is_complete: bool
    ) -> Covered:
        """Return the counts for an answer. Those of ``faulty`` sets are told only if the search ``is_complete``."""
        return Covered(
            ranges={name: range_text(asked) for name, asked in self.question.ranges.items()},
            sets=self.searched + self.rejected if is_complete else self.sets,
            searched=self.searched,
            rejected=self.rejected,
            rejection=rejection if self.rejected else None,
            sizes=sizes,
            lengths={name: sorted(lengths) for name, lengths in self.lengths.items()},
            by_value={name: why for name, why in self.by_value.items() if why},
            faulty=faulty if is_complete else {},
            defaults_outside={name: typed(default) for name, default in self.question.defaults_outside.items()},
            assumption=self.question.assumption,
        )
