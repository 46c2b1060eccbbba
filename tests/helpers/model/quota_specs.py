"""Random spec functions in the style of users' schedulers, most of them wrong.

Their ranges end at a parameter, their counters count up or down, and their loops write several cells.
"""

import random
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from model.language import Machine, Sort, all_, by_size, require, sum_, when

PROPERTIES = ("within_quota", "counter_is_bounded", "no_debt", "none_above_quota", "counter_is_exact")
BUILT_IN = ("values_in_range", "one_write_per_cell")


class Job(Sort):
    """A job."""


@dataclass(frozen=True)
class QuotaSpec:
    """The choices that make one spec, and the properties to prove of it."""

    counts_down: bool
    admission: str
    release: str
    loop: str
    guards_loop: bool
    amount: int
    selected: tuple[str, ...]

    @classmethod
    def draw(cls, seed: int) -> QuotaSpec:
        chance = random.Random(seed)
        return cls(
            counts_down=chance.random() < 0.5,
            admission=chance.choice(["counter", "counter", "sum", "own", "one too many", "always"]),
            release=chance.choice(["never", "one", "all", "unguarded"]),
            loop=chance.choice(["none", "gather", "gather", "evict", "halve", "clash"]),
            guards_loop=chance.random() < 0.5,
            amount=chance.choice([1, 1, 2]),
            selected=tuple(chance.sample([*PROPERTIES, *BUILT_IN], chance.randint(1, 3))),
        )

    def function(self, slack: int = 0) -> Callable[..., Machine]:
        """With ``slack``, every range is that much wider at both ends."""

        def generated(jobs: int = 2, quota: int = 3) -> Machine:
            m = Machine("generated")
            m.sort(Job, jobs)
            amounts = by_size(lambda: range(-slack, quota + 1 + slack))
            held = m.variable("held", Job, amounts, init=0)
            counter = m.scalar("counter", amounts, init=quota if self.counts_down else 0)
            self._add_admission(m, held, counter, quota)
            self._add_loop(m, held, counter, quota)
            self._add_properties(m, held, counter, quota)
            return m

        return generated

    def _used(self, counter: Any, quota: int) -> Any:
        return quota - counter if self.counts_down else counter

    def _charge(self, counter: Any, amount: Any) -> None:
        counter.next += 0 - amount if self.counts_down else amount

    def _add_admission(self, m: Machine, held: Any, counter: Any, quota: int) -> None:
        @m.action
        def take(j: Job) -> None:
            taken = {
                "counter": lambda: self._used(counter, quota),
                "one too many": lambda: self._used(counter, quota) - 1,
                "sum": lambda: sum_(held[k] for k in Job),
                "own": lambda: held[j],
            }
            if self.admission != "always":
                require(taken[self.admission]() + self.amount <= quota)
            held[j] += self.amount
            self._charge(counter, self.amount)

        if self.release == "never":
            return

        @m.action
        def release(j: Job) -> None:
            require(self._used(counter, quota) > 0 if self.release == "unguarded" else held[j] > 0)
            amount = held[j] if self.release == "all" else 1
            self._charge(counter, 0 - amount)
            held[j] -= amount

    def _add_loop(self, m: Machine, held: Any, counter: Any, quota: int) -> None:
        if self.loop == "none":
            return

        @m.action
        def rebalance(j: Job) -> None:
            require(all_(held[k] > 0 for k in Job) if self.guards_loop else held[j] > 0)
            if self.loop == "gather":
                require(held[j] + sum_(1 for _ in Job) <= quota)
            for k in Job:
                if self.loop == "gather":
                    held[k] -= 1
                    held[j] += 1
                elif self.loop == "evict":
                    with when(k != j):
                        self._charge(counter, 0 - held[k])
                        held[k] = 0
                else:
                    with when(held[k] > 1):
                        held[k] = held[k] // 2
            if self.loop == "clash":
                held[j] = 0

    def _add_properties(self, m: Machine, held: Any, counter: Any, quota: int) -> None:
        @m.always
        def within_quota() -> Any:
            return sum_(held[j] for j in Job) <= quota

        @m.always
        def counter_is_bounded() -> Any:
            return self._used(counter, quota) <= quota

        @m.always
        def no_debt() -> Any:
            return all_(held[j] >= 0 for j in Job)

        @m.always
        def none_above_quota() -> Any:
            return all_(held[j] <= quota for j in Job)

        @m.always
        def counter_is_exact() -> Any:
            return self._used(counter, quota) == sum_(held[j] for j in Job)
