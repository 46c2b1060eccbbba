"""Makes the tries of a run within its budget, and returns to those that it has given up."""

import contextlib
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from typing import Final, NamedTuple

from model.prove.any_size.search.budget import Exhausted, GuessingBudget
from model.prove.any_size.search.support import Support

# Of what is left of the budget. The first share is the smaller, because other lemmas often make the proof easy.
_FIRST_SHARE: Final = 1 / 3
_SECOND_SHARE: Final = 0.75
_SHARE_ASIDE: Final = 0.25


class _Try(NamedTuple):
    name: str
    support: Support
    prove: Callable[[Support], None]


class Tries:
    """``is_open`` tells whether a property still lacks an answer."""

    def __init__(self, budget: GuessingBudget, is_open: Callable[[str], bool]) -> None:
        self.budget: Final = budget
        self.dropped: Final[dict[str, set[bool]]] = {}
        """What the tries of each property have added to `Support.dropped`."""
        self._is_open: Final = is_open
        self._given_up: Final[list[_Try]] = []
        self._cost_of_given_up: Final = Counter[str]()

    def make(
        self, name: str, support: Support, prove: Callable[[Support], None], *, is_last_hope: bool = False
    ) -> None:
        """Call ``prove`` if the property ``name`` is open. The last hope of a run gets its second share at once."""
        self._run(_Try(name, support, prove), _SECOND_SHARE if is_last_hope else _FIRST_SHARE)

    def _run(self, tried: _Try, share: float) -> None:
        if not self._is_open(tried.name):
            return
        earlier = len(tried.support.dropped)
        left = self.budget.left
        try:
            with self.budget.trying(lambda: not self._is_open(tried.name), share):
                tried.prove(tried.support)
        except Exhausted:
            self._given_up.append(tried)
            self._cost_of_given_up[tried.name] += left - self.budget.left
        finally:
            self.dropped.setdefault(tried.name, set()).update(tried.support.dropped[earlier:])
        if not self._is_open(tried.name):  # the tries that were given up have done a part of this proof
            self.budget.refund(self._cost_of_given_up.pop(tried.name, 0))

    def resume(self) -> None:
        """Give the rest of the budget to the tries that were given up. The steps remember what those have decided."""
        while self._given_up and not self.budget.is_spent:
            earliest = self._given_up.pop(0)
            earliest.support.resume()
            self._run(earliest, _SECOND_SHARE)

    @contextlib.contextmanager
    def aside(self) -> Iterator[None]:
        """The block only explains a failure or shortens a proof, so it is left once it has used a share."""
        with contextlib.suppress(Exhausted), self.budget.trying(lambda: False, _SHARE_ASIDE):
            yield

    def finished(self, name: str, supports: Sequence[Support]) -> list[Support]:
        """Those ``supports`` with which no try for ``name`` was given up."""
        unfinished = [given_up.support for given_up in self._given_up if given_up.name == name]
        return [support for support in supports if support not in unfinished]
