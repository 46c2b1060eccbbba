"""The smallest part of an invariant that is one, as far as leaving out one after the other finds it.

What is left out takes with it what rests on it and on nothing else; if the claim is not among that, the rest is an
invariant too. The heaviest are tried first. z3 could make cores small itself, but recurs without end on some (5.4.1),
and takes the process with it. How much is tried is bounded by what the solver counts as its work, not by time: the
answer does not depend on how busy the machine is.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Set
from typing import Final, TypeAlias

from model.prove.needs import all_below

Name: TypeAlias = str | int
"""Of a claim, or the number of a lemma."""
Core: TypeAlias = frozenset[Name]


class Shrinker:
    """``ask``: what the step of a name rests on among others, None if that is not enough. ``weigh``: what one costs.
    ``may_go_on``: whether there is work left, given the weight of all but the goals. ``refuted``: whether
    ``ask`` is known to answer None; it costs nothing."""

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
        """Of ``needs``, in which everything that something rests on is too, a part that has ``goals`` and is as closed,
        with what each rests on there."""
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
        """What is not needed any more if ``name`` is not."""
        rest = all_below(goals, lambda n: needs[n] - {name})
        return sum(self._weigh(n) for n in needs if n not in rest or n == name)

    def _without(self, name: Name, needed: Set[Name], needs: Mapping[Name, Core]) -> dict[Name, Core] | None:
        """The same without ``name``, and what cannot do without it; None if one of ``needed`` is among that."""
        left = {each: on for each, on in needs.items() if each != name}
        while open_ := [each for each, on in left.items() if not on <= left.keys()]:
            # Where one that is needed fails, nothing else has to be asked.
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
    """What ``goals`` rest on, in the order of ``needs``."""
    below = all_below(goals, needs.__getitem__)
    return {name: on for name, on in needs.items() if name in below}


__all__ = ["Core", "Name", "Shrinker"]
