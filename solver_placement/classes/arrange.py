"""Exact bin packing of fractional requests (shares) onto the devices of one node."""

import bisect
import functools
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from reference.cluster.cards import GaveUp, assign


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

    def plus(self, amount: int, pods: int) -> Devices:
        """Return the devices with ``pods`` more pods that each ask for ``amount``."""
        whole, share = divmod(amount, self.size)
        return Devices(self.count - whole * pods, self.size, (*self.held, *(share,) * pods) if share else self.held)

    def hold(self) -> bool:
        """Return whether some arrangement holds the shares."""
        return self.count >= 0 and loads(self.held, self.count, self.size) is not None

    def room(self, amount: int, most: int) -> int:
        """Return how many of ``most`` pods fit that each ask for ``amount``."""
        return bisect.bisect_left(range(1, most + 1), True, key=lambda pods: not self.plus(amount, pods).hold())


def arrange(shares: Sequence[int], devices: int, size: int) -> list[int] | None:
    """Return a device for each share, or None if they do not fit. Raises GaveUp."""
    return assign(shares, [size] * devices)


@functools.lru_cache(1 << 16)
def have_room(shares: tuple[int, ...], devices: int, size: int) -> bool:
    """Return whether the sorted ``shares`` fit. A comparison solves many parts of one input. Raises GaveUp."""
    return arrange(shares, devices, size) is not None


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
