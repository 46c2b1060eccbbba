"""What `check` and `diff` with ranges both keep about the sets that they have covered."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Mapping
from dataclasses import dataclass, field

from model.covered import Covered
from model.language import Machine
from model.ranges.between import range_text
from model.ranges.box import Box
from model.ranges.question import Question
from model.wording import typed


class SortSizes:
    """The sizes that each sort has had in the machines so far."""

    def __init__(self) -> None:
        self._sizes: defaultdict[str, set[int]] = defaultdict(set)

    def add(self, machine: Machine) -> None:
        """Note the sizes of ``machine``."""
        for sort, declared in machine.sorts.items():
            self._sizes[sort.__name__].add(declared.size)

    @property
    def fixed(self) -> dict[str, int]:
        """The sorts that have had only one size."""
        return {sort: min(sizes) for sort, sizes in self._sizes.items() if len(sizes) == 1}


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
        self, *, sizes: SortSizes, rejection: str | None, faulty: Mapping[str, int], is_complete: bool
    ) -> Covered:
        """Return the counts for an answer. Those of ``faulty`` sets are told only if the search ``is_complete``."""
        return Covered(
            ranges={name: range_text(asked) for name, asked in self.question.ranges.items()},
            sets=self.searched + self.rejected if is_complete else self.sets,
            searched=self.searched,
            rejected=self.rejected,
            rejection=rejection if self.rejected else None,
            sizes=sizes.fixed,
            lengths={name: sorted(lengths) for name, lengths in self.lengths.items()},
            by_value={name: why for name, why in self.by_value.items() if why},
            faulty=faulty if is_complete else {},
            defaults_outside={name: typed(default) for name, default in self.question.defaults_outside.items()},
            assumption=self.question.assumption,
        )
