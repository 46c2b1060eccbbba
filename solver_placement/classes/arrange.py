"""The devices of one node, and whether shares fit on them: bin packing, small enough to try every way."""

from __future__ import annotations

import functools
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

MAX_STEPS = 20_000
"""Steps after which the search for an arrangement gives up."""

MAX_SHARES = 400
"""Shares beyond which it gives up at once: each is a level of recursion."""


@dataclass(frozen=True, slots=True)
class Devices:
    """``count`` devices of ``size`` each, whole ones of running pods not among them; ``held`` are running shares."""

    count: int
    size: int
    held: tuple[int, ...] = ()

    def free(self) -> list[int]:
        """What each device has left in one arrangement of the running shares."""
        taken = loads(self.held, self.count, self.size)
        assert taken is not None, "overcommitted devices are not offered"
        return [self.size - load for load in taken]


class GaveUp(Exception):
    """Whether the shares fit was not found out within ``MAX_STEPS``."""


def arrange(shares: Sequence[int], devices: int, size: int) -> list[int] | None:
    """A device for each of ``shares`` such that none holds more than ``size``; None where there is none.

    Every way is tried, largest shares first. Raises GaveUp.
    """
    if len(shares) > MAX_SHARES:
        raise GaveUp
    order = sorted(range(len(shares)), key=lambda i: -shares[i])
    free, at = [size] * devices, [0] * len(shares)
    left = [0] * (len(shares) + 1)
    for i in range(len(shares) - 1, -1, -1):
        left[i] = left[i + 1] + shares[order[i]]
    steps = 0

    def put(i: int) -> bool:
        nonlocal steps
        steps += 1
        if steps > MAX_STEPS:
            raise GaveUp
        if i == len(order):
            return True
        share = shares[order[i]]
        if sum(f for f in free if f >= shares[order[-1]]) < left[i]:
            return False
        tried: set[int] = set()
        # best fit first
        for d in sorted(range(devices), key=lambda d: free[d]):
            if free[d] >= share and free[d] not in tried:
                tried.add(free[d])
                free[d] -= share
                at[order[i]] = d
                if put(i + 1):
                    return True
                free[d] += share
        return False

    return at if put(0) else None


@functools.lru_cache(1 << 14)
def loads(shares: tuple[int, ...], devices: int, size: int) -> tuple[int, ...] | None:
    """What each device holds in an arrangement of ``shares``; None where there is none.

    It never gives up. That is for what cannot be passed over: the running pods, and an answer.
    """
    try:
        at = arrange(shares, devices, size)
    except GaveUp:
        return _by_completion(Counter(shares), devices, size)
    if at is None:
        return None
    return tuple(sum(share for share, on in zip(shares, at, strict=True) if on == d) for d in range(devices))


def _by_completion(shares: Counter[int], devices: int, size: int) -> tuple[int, ...] | None:
    """Fills one device after the other, each with the largest share left: quick where little may be wasted."""
    sizes, refuted = sorted(+shares, reverse=True), set[tuple[int, ...]]()

    def wastes(choices: range, free: int, most: int) -> Iterator[int]:
        """Takes each maximal filling out of ``shares`` in turn, and yields what it leaves of ``free``."""
        for i in choices:
            for k in range(min(shares[sizes[i]], free // sizes[i]), 0, -1):
                shares[sizes[i]] -= k
                left = free - k * sizes[i]
                yield from wastes(range(i + 1, len(sizes)), left, most)
                if left <= most and left < min(+shares, default=size):
                    yield left
                shares[sizes[i]] += k

    def fill(unused: int) -> tuple[int, ...] | None:
        if not +shares:
            return (0,) * unused
        slack, state = unused * size - sum(shares.elements()), (unused, *shares.values())
        if slack >= 0 and state not in refuted:
            largest = sizes.index(max(+shares))
            for waste in wastes(range(largest, largest + 1), size, slack):
                if (others := fill(unused - 1)) is not None:
                    return size - waste, *others
            refuted.add(state)
        return None

    return fill(devices)
