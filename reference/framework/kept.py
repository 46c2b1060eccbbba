"""What a scheduler keeps from one run to the next. The transition model runs it on many snapshots that differ little.

A table is valid only for the input that it was made from, so the snapshots may come in any order. Inputs are compared
by equality, which is quick because the states of a run share the records that an event does not change.
"""

from collections.abc import Callable, Hashable, Mapping
from typing import Any, Final, cast

from reference.cluster import Reason
from reference.framework.causes import DeferredCauses
from reference.framework.choices import Choices
from reference.framework.ties import TIE_SEED, DrawnTies, NodeChoices

_EXPLAINED_RUNS: Final = 4
"""The first runs lead to the present state, whose reasons every answer reads."""


class Kept:
    """Tables by key, each with its source. With a new one, a run starts from nothing."""

    def __init__(self) -> None:
        self._tables: dict[Hashable, tuple[object, Any]] = {}
        self._runs = 0
        self._causes: DeferredCauses | None = None
        self._rerun: Callable[[], Mapping[str, Reason]] = dict
        self.choices: Choices | None = None
        """The random choices of this run. Without them, each takes its first option."""

    @property
    def ties(self) -> NodeChoices | None:
        """The same choices, if they include the ties between nodes. Otherwise the first name wins."""
        return self.choices if isinstance(self.choices, NodeChoices) else None

    def apply_tie_seed(self, options: Mapping[str, object]) -> dict[str, object]:
        """Draw the ties of this run from the option, unless it has its choices already. Return the other options."""
        if TIE_SEED in options and self.choices is None:
            self.choices = DrawnTies(str(options[TIE_SEED]))
        return {name: value for name, value in options.items() if name != TIE_SEED}

    def next_run(self, rerun: Callable[[], Mapping[str, Reason]]) -> Kept:
        """Begin a run. ``rerun`` repeats it from nothing for its reasons, if those are read after the next one."""
        if self._causes is not None:
            earlier = self._rerun
            self._causes.explain, self._causes = lambda _: earlier(), None
        self._runs, self._rerun = self._runs + 1, rerun
        return self

    def get[T](self, key: Hashable, source: object, make: Callable[[], T]) -> T:
        """Return the value that was made from ``source``, or else make it. Runs must not change it."""
        if (found := self._tables.get(key)) is None or found[0] != source:
            found = self._tables[key] = source, make()
        return cast("T", found[1])

    def take(self, key: Hashable, source: object) -> Any:
        """Remove a table and return it, or None if it has another source. An interrupted run thus leaves none."""
        found = self._tables.pop(key, None)
        return found[1] if found and found[0] == source else None

    def put(self, key: Hashable, source: object, table: object) -> None:
        """Leave a table for the next run."""
        self._tables[key] = source, table

    def defer(
        self, known: Mapping[str, Reason | None], explain: Callable[[str], Mapping[str, Reason]]
    ) -> Mapping[str, Reason]:
        """Return the reasons of this run by name. ``explain`` is only called until the next run begins."""
        causes = DeferredCauses(dict(sorted(known.items())), explain)
        if self._runs <= _EXPLAINED_RUNS:
            return dict(causes)
        self._causes = causes
        return causes
