"""The ties of a simulation, drawn by its seed.

Eight jobs of one GPU arrive on four idle nodes of equal score. If every tie went to the first node, they would be
packed perfectly, and a later gang would find three nodes free. The real scheduler scatters them, and the gang waits.

A simulation skips attempts that are sure to fail, and those must not shift later draws. So there is no single stream of
random numbers: a draw depends only on the seed, the time, and what is being decided.
"""

import hashlib
from collections.abc import Callable, Hashable, Sequence
from typing import Protocol, runtime_checkable

from reference.framework.ties import Attempt, Candidate, NodeChoices, Nodes


class SeededTies(NodeChoices):
    """Each of the tied nodes, domains, queues or victims is equally likely. A race takes its usual course."""

    def __init__(self, seed: int, now: int = 0) -> None:
        super().__init__(Nodes({}, is_additive=False, is_sampled=False))
        self._seed = seed
        self.now = now
        self._unnamed_draws = 0
        self._answered: dict[Hashable, int] = {}
        self.has_drawn = False
        """Whether there has been a tie. If not, every seed gives the same run."""

    def set_clock(self, now: int) -> None:
        """Begin an instant, in which every tie is drawn anew."""
        self.now = now
        self._unnamed_draws = 0
        self._answered.clear()

    def again(self) -> SeededTies:
        return SeededTies(self._seed, self.now)

    def take_seed(self) -> int:
        """Return the seed, for a policy that makes its own draws."""
        self.has_drawn = True
        return self._seed

    def draw(self, count: int, subject: object) -> int:
        """Return a number below ``count``. It is the same for the same ``subject`` throughout an instant."""
        if count == 1:
            return 0
        self.has_drawn = True
        digest = hashlib.blake2b(f"{self._seed}/{self.now}/{subject}".encode(), digest_size=8).digest()
        return int.from_bytes(digest) % count

    def node[T](self, pod: str, owner: Hashable, nodes: Sequence[T], describe: Callable[[T], Candidate]) -> str:
        return describe(nodes[self.draw(len(nodes), pod)]).name if nodes else ""

    def domain[T](self, tied: Sequence[T]) -> T:
        return self.break_tie(tied)

    def break_tie[T](self, options: Sequence[T], question: Hashable = None, *, may_last: bool = False) -> T:
        if question is None or question not in self._answered:
            self._unnamed_draws += 1
            self._answered[question] = self.draw(len(options), self._unnamed_draws)
        return options[self._answered[question]]

    # A search records its choices in order to try the others. A simulation has no use for that record.

    def choose[T](self, options: Sequence[T], question: Hashable = None) -> T:
        return options[0]

    def discard(self, attempt: Attempt) -> None:
        pass


@runtime_checkable
class DrawsTies(Protocol):
    """Implemented by a simulated scheduler whose real counterpart breaks ties at random."""

    def draw_ties(self, ties: SeededTies) -> None:
        """Take the ties of the run, before its first event. Without this call, the first name wins."""
        ...
