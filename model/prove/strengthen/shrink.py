"""Shrinks an inductive invariant by dropping one part at a time, heaviest first.

Dropping a part also drops whatever cannot be proved without it. If the claim survives, the rest is still an invariant.
z3's own core minimisation can overflow the stack (5.4.1). The effort is bounded by the solver's work count, so the
result does not depend on load.
"""

from collections.abc import Callable, Collection, Mapping, Set
from typing import Final

from model.prove.needs import all_below

type Name = str | int
"""A claim's name or a lemma's number."""
type Core = frozenset[Name]


class Shrinker:
    """``ask`` returns the dependencies of a name among others, or None if they do not suffice. ``weigh`` gives a name's
    cost. ``may_go_on`` says whether work is left, given the weight without the goals. ``refuted`` is a cheap test that
    ``ask`` would return None."""

    def __init__(
        self,
        ask: Callable[[Name, Set[Name]], Collection[Name] | None],
        weigh: Callable[[Name], int],
        may_go_on: Callable[[int], bool],
        refuted: Callable[[Name, Set[Name]], bool] = lambda _name, _among: False,
    ) -> None:
        self._ask: Final = ask
        self._weigh: Final = weigh
        self._may_go_on: Final = may_go_on
        self._refuted: Final = refuted

    def shrunk(self, goals: Collection[Name], needs: Mapping[Name, Core]) -> dict[Name, Core]:
        """A smaller part of ``needs`` that contains ``goals`` and, like ``needs``, is closed under dependencies."""
        left = _closed(goals, needs)
        needed = set(goals)
        for name in sorted(left, key=lambda n: (self._falls_with(n, goals, left), str(n)), reverse=True):
            if name in needed or name not in left:
                continue
            if not self._may_go_on(sum(self._weigh(n) for n in left if n not in goals)):
                break
            without = self._without(name, needed, left)
            if without is None:
                needed.add(name)
            else:
                left = _closed(goals, without)
        return left

    def _falls_with(self, name: Name, goals: Collection[Name], needs: Mapping[Name, Core]) -> int:
        """The weight that is dropped together with ``name``."""
        rest = all_below(goals, lambda n: needs[n] - {name})
        return sum(self._weigh(n) for n in needs if n not in rest or n == name)

    def _without(self, name: Name, needed: Set[Name], needs: Mapping[Name, Core]) -> dict[Name, Core] | None:
        """``needs`` without ``name`` and whatever requires it, or None if that loses one of ``needed``."""
        left = {each: on for each, on in needs.items() if each != name}
        while open_ := [each for each, on in left.items() if not on <= left.keys()]:
            # Try the needed ones first, since one failure settles the answer.
            open_.sort(key=lambda each: each not in needed)
            among = frozenset(left)
            first = next((each for each in open_ if self._refuted(each, among)), open_[0])
            core = self._ask(first, among)
            if core is not None:
                left[first] = frozenset(core)
            elif first in needed:
                return None
            else:
                del left[first]
        return left


def _closed(goals: Collection[Name], needs: Mapping[Name, Core]) -> dict[Name, Core]:
    """The dependencies of ``goals``, in the order of ``needs``."""
    below = all_below(goals, needs.__getitem__)
    return {name: on for name, on in needs.items() if name in below}
