"""Exact bin packing of fractional requests (shares) onto the devices of one node."""

from __future__ import annotations

import functools
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

MAX_STEPS = 20_000
"""The step budget of one search."""

MAX_SHARES = 400
"""The most shares to search over. Each is a level of recursion."""


@dataclass(frozen=True, slots=True)
class Devices:
    """``count`` devices of ``size`` each, excluding those used whole. ``held`` are the shares of running pods."""

    count: int
    size: int
    held: tuple[int, ...] = ()

    def free(self) -> list[int]:
        """Return each device's free amount in one arrangement of the running shares."""
        taken = loads(self.held, self.count, self.size)
        assert taken is not None, "overcommitted devices are not offered"
        return [self.size - load for load in taken]


class GaveUp(Exception):
    """The search exceeded ``MAX_STEPS`` or ``MAX_SHARES``."""


def arrange(shares: Sequence[int], devices: int, size: int) -> list[int] | None:
    """Return a device for each share, or None if they do not fit. Raises GaveUp."""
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
    """Return each device's load in an arrangement of ``shares``, or None if they do not fit.

    This has no budget. Use it where a decision is required: for running pods and final results.
    """
    try:
        at = arrange(shares, devices, size)
    except GaveUp:
        return _by_completion(Counter(shares), devices, size)
    if at is None:
        return None
    return tuple(sum(share for share, on in zip(shares, at, strict=True) if on == d) for d in range(devices))


def _by_completion(shares: Counter[int], devices: int, size: int) -> tuple[int, ...] | None:
    """Bin completion: fill one device at a time, starting with the largest share. Fast if there is little slack."""
    sizes, refuted = sorted(+shares, reverse=True), set[tuple[int, ...]]()

    def wastes(choices: range, free: int, most: int) -> Iterator[int]:
        """Remove each maximal filling from ``shares`` in turn, and yield the space that it leaves."""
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
