"""Explains why an action never fired: how often each conjunct of its guard was false, alone or with others.

The conjuncts of an instance are evaluated as a bit pattern for every state, and the patterns are counted. The work is
capped by `MAX_CONDITIONS` and by the size of the search; beyond that only the first instances are examined.
"""

import itertools
from collections import Counter
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Final

import numpy as np
from numpy.typing import NDArray

from model.explore.codegen.native import Native
from model.language import Action, Expr, Guard
from model.language.terms.walking import conjunction, in_text
from model.language.variations.guards import conditions_of, shown_guard
from model.lowering.grounding import Grounder
from model.results.coverage import BlockedAction, Conjunct
from model.results.node import Node
from model.semantics import Semantics

MAX_CONDITIONS: Final = 2_048
MAX_CONJUNCTS: Final = 64
_DENSE_BITS: Final = 12  # up to this width, every pattern has a counter

States = Callable[[], Iterator[NDArray[np.uint64]]]
"""Yields all packed states in chunks."""
Patterns = Counter[int]
"""How often each pattern of true conjuncts occurs: bit i is conjunct i."""


def conjuncts_of(action: Action) -> list[Expr]:
    """The conjuncts of an action's guard, split at each ``&`` that ``require`` is written with."""
    return [guard.condition for guard in _guards_of(action)]


def _guards_of(action: Action) -> list[Guard]:
    guards = conditions_of(action)
    if len(guards) > MAX_CONJUNCTS:
        rest = guards[MAX_CONJUNCTS - 1 :]
        guards[MAX_CONJUNCTS - 1 :] = [Guard(conjunction(tuple(guard.condition for guard in rest)), rest[0].at)]
    return guards


def _texts(guards: list[Guard]) -> list[str]:
    """The source of each guard. Where a Python loop has made several from one source, their values tell them apart."""
    sources = list(map(shown_guard, guards))
    is_unique = {source: count == 1 for source, count in Counter(sources).items()}
    return [source if is_unique[source] else in_text(g.condition) for g, source in zip(guards, sources, strict=True)]


@dataclass(frozen=True, slots=True)
class _Instance:
    arguments: tuple[tuple[str, str], ...]
    nodes: tuple[Node, ...]


class Blockers:
    """Explains actions that fire in none of ``count`` states. ``most_cases`` caps states times instances per action."""

    def __init__(
        self,
        semantics: Semantics,
        native: Native,
        grounder: Grounder,
        count: int,
        most_cases: int,
    ) -> None:
        self._semantics = semantics
        self._native = native
        self._grounder = grounder
        self._count = count
        self._most_cases = most_cases

    def explain(self, action: Action, states: States) -> BlockedAction:
        """The conjuncts that block ``action`` in ``states``."""
        guards = _guards_of(action)
        conjuncts = [guard.condition for guard in guards]
        all_instances = [i for i in self._semantics.instances if i.action is action]
        room = min(self._most_cases // max(1, self._count), MAX_CONDITIONS // max(1, len(conjuncts)))
        instances = [
            _Instance(self._semantics.arguments(i), tuple(self._grounder.ground(c, i.environment()) for c in conjuncts))
            for i in all_instances[: max(1, room)]
        ]
        found = self._patterns(instances, states)
        together: Patterns = sum(found, Counter())
        full = (1 << len(conjuncts)) - 1
        reports = []
        for number, (guard, text) in enumerate(zip(guards, _texts(guards), strict=True)):
            bit = 1 << number
            alone = [patterns[full ^ bit] for patterns in found]
            most = max(alone)
            nearest = instances[alone.index(most)].arguments if most else None
            false = sum(n for pattern, n in together.items() if not pattern & bit)
            reports.append(Conjunct(text, str(guard.at), false, sum(alone), nearest, most))
        return BlockedAction(
            action.name,
            len(all_instances),
            len(instances),
            self._count * len(instances),
            tuple(reports),
            never_together(set(together), len(conjuncts)),
        )

    def _patterns(self, instances: list[_Instance], states: States) -> list[Patterns]:
        """The pattern counts of each instance."""
        width = len(instances[0].nodes)
        each = MAX_CONJUNCTS // max(1, width)
        found: list[Patterns] = [Counter() for _ in instances]
        for first in range(0, len(instances), each):
            chosen = instances[first : first + each]
            evaluate = self._native.predicates_of([node for instance in chosen for node in instance.nodes])
            for part in states():
                words = np.empty(len(part), np.uint64)
                evaluate(part.ctypes.data, len(part), words.ctypes.data)
                for number, patterns in enumerate(found[first : first + each]):
                    patterns.update(_counted(words >> np.uint64(number * width) & np.uint64((1 << width) - 1), width))
        return found


def _counted(patterns: NDArray[np.uint64], width: int) -> dict[int, int]:
    if width > _DENSE_BITS:
        values, counts = np.unique(patterns, return_counts=True)
    else:
        counts = np.bincount(patterns.view(np.int64))
        values, counts = np.flatnonzero(counts).astype(np.uint64), counts[counts != 0]
    return dict(zip(values.tolist(), counts.tolist(), strict=True))


def never_together(patterns: set[int], width: int) -> tuple[tuple[int, ...], ...]:
    """The smallest sets of up to three bits that no pattern contains."""
    for size in (1, 2, 3):
        found = [
            chosen
            for chosen in itertools.combinations(range(width), size)
            if not any(all(pattern >> bit & 1 for bit in chosen) for pattern in patterns)
        ]
        if found:
            return tuple(found)
    return ()
