"""Finds a small part of the inductive invariant for the proof of each property."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

from model.prove.any_size.invariant import Blocking, Candidate, Keeping
from model.prove.any_size.terms import name_of
from model.prove.needs import all_below
from model.prove.solving import Deadline


class Support:
    """Selects from ``holding``, which is inductive. It prefers what is already selected, then properties, then
    lemmas."""

    def __init__(self, keeping: Sequence[Keeping], holding: Sequence[Candidate], deadline: Deadline) -> None:
        self.keeping: Final = keeping
        self.holding: Final = holding
        self._deadline: Final = deadline
        self._needs: Final[dict[str | int, list[Candidate] | None]] = {}
        self._chosen: Final[dict[int, Candidate]] = {id(c): c for c in holding if c.claim is not None}

    def of(self, claim: str, candidates: Sequence[Candidate]) -> list[Candidate] | None:
        """The candidates that the proof of ``claim`` depends on, or None if there is no proof."""
        parts = [c for c in candidates if c.claim == claim]
        if any(c not in self.holding for c in parts):
            return None
        if parts:
            return self.below(*parts)
        needed = self._core(claim)
        return None if needed is None else self.below(*needed)

    @property
    def chosen(self) -> list[Candidate]:
        """The properties, and the lemmas selected so far."""
        return [c for c in self.holding if id(c) in self._chosen]

    def fewer(self, claims: Sequence[str]) -> list[Candidate]:
        """Drop candidates one by one, longest first, while the rest is inductive and implies ``claims``."""
        left, again = self.chosen, True
        while again:
            # Dropping one candidate can make another unnecessary, so repeat.
            again = False
            for each in sorted((c for c in left if c.claim is None), key=lambda c: -len(name_of(c.body).text)):
                others = [c for c in left if c is not each]
                if self._enough(others, claims):
                    left, again = others, True
        return left

    def _enough(self, of: Sequence[Candidate], claims: Sequence[str]) -> bool:
        """Whether these are inductive together, and enough for ``claims``."""
        return all(
            not keeping.not_kept(of, of, self._deadline)
            and all(keeping.core(claim, of, self._deadline) is not None for claim in claims)
            for keeping in self.keeping
        )

    def below(self, *of: Candidate) -> list[Candidate]:
        """These candidates and their transitive dependencies."""
        by_id = {id(c): c for c in self.holding}

        def needs(each: int) -> list[int]:
            needed = self._core(by_id[each])
            assert needed is not None, "what is inductive together is not"
            return [id(c) for c in needed]

        found = all_below([id(c) for c in of], needs)
        return [c for c in self.holding if id(c) in found]

    def _core(self, goal: Candidate | str) -> list[Candidate] | None:
        key = goal if isinstance(goal, str) else id(goal)
        if key not in self._needs:
            self._needs[key] = self._all_cores(goal)
        return self._needs[key]

    def _all_cores(self, goal: Candidate | str) -> list[Candidate] | None:
        """The dependencies of ``goal`` over all steps."""
        found: dict[int, Candidate] = {}
        for each in self.keeping:
            core = each.core(goal, self.chosen, self._deadline)
            if core is None:
                core = each.core(goal, self.holding, self._deadline)
            if core is None:
                return None
            found |= {id(c): c for c in core}
            self._chosen.update(found)
        return list(found.values())

    def blocking(self, claim: str, candidates: Sequence[Candidate]) -> Blocking | None:
        """A counterexample to induction for ``claim``, assuming it and the whole invariant."""
        parts = [c for c in candidates if c.claim == claim]
        goals: list[Candidate | str] = [*parts] if parts else [claim]
        for goal in goals:
            assumed = [*self.holding, *(c for c in parts if c not in self.holding)]
            for each in self.keeping:
                found = each.blocking(goal, assumed, self._deadline)
                if found is not None:
                    return found
        return None


__all__ = ["Support"]
