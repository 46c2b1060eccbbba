"""The budget of a search, and the means to watch and stop it. Unlike ``engine``, this does not load OR-Tools."""

# float: seconds only
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from fractions import Fraction


class Watch:
    """Receives progress, and can stop the solver from another thread. The best solution so far is then returned."""

    def __init__(self, tell: Callable[[int, int], None] | None = None) -> None:
        self.stopped = False
        self.phase = "weight"
        """The objective that the reported values belong to."""
        self.max_weight: int | None = None
        """No reported bound on the admitted weight exceeds this."""
        self._tell = tell
        self._stop_run: Callable[[], None] | None = None

    def stop(self) -> None:
        """Stop the current run and prevent further ones."""
        self.stopped = True
        if (stop_run := self._stop_run) is not None:
            stop_run()

    @contextmanager
    def stopping(self, stop_run: Callable[[], None]) -> Iterator[None]:
        """Let ``stop`` call ``stop_run`` while the block runs."""
        self._stop_run = stop_run
        try:
            yield
        finally:
            self._stop_run = None

    def tell(self, weight: int, bound: int) -> None:
        """Report the best value so far and its bound."""
        if self.max_weight is not None and self.phase in ("weight", "admission"):
            bound = min(bound, self.max_weight)
        if self._tell is not None:
            self._tell(weight, bound)


@dataclass(frozen=True, slots=True)
class Effort:
    """The budget and settings of a search.

    ``deadline`` is a ``time.monotonic`` value. ``patience`` limits the first attempt, in CP-SAT's deterministic
    seconds. ``fewest_nodes`` is False if only the weight matters. A phase ends within ``gap`` of its bound, or after
    ``steps`` search steps. ``all_linear`` keeps every constraint in the linear program, which is slower but proves
    more.
    """

    deadline: float
    workers: int = 2
    seed: int = 0
    patience: float = 2.0
    fewest_nodes: bool = True
    all_linear: bool = False
    gap: Fraction = Fraction(0)
    steps: int | None = None
    watch: Watch = field(default_factory=Watch)
    tie_break_limit: float | None = None

    def left(self) -> float:
        """Return the seconds until the deadline, or 0 after a stop request."""
        return 0.0 if self.watch.stopped else max(0.0, self.deadline - time.monotonic())

    def reached(self, value: float, bound: int) -> bool:
        """Return whether ``value`` is within the gap of ``bound``."""
        return abs(bound - value) <= self.gap * abs(bound)

    def for_weight(self) -> Effort:
        """Return the budget of the first phase: three quarters of the time if a second phase follows."""
        return self.until(0.75 * self.left()) if self.fewest_nodes else self

    def for_tie_break(self) -> Effort:
        """Return the budget of a final phase ``nodes`` that begins now."""
        return self if self.tie_break_limit is None else self.until(self.tie_break_limit)

    def until(self, seconds: float) -> Effort:
        """Return a copy that ends at most ``seconds`` from now."""
        return replace(self, deadline=min(self.deadline, time.monotonic() + seconds))
