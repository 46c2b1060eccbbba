"""Amounts of resources as integers, and the two ways schedulers compare them.

Units are fixed by the resource's name, so that nothing is ever decided on a float:

====================================================  =======================
name                                                  unit
====================================================  =======================
``vcore`` (Kubernetes writes ``cpu``)                 thousandths of a core
``memory``, ``ephemeral-storage``, ``hugepages-*``    bytes
``gpu`` and names that end in ``/gpu``                thousandths of a device
everything else (``pods``, ...)                       a plain count
====================================================  =======================
"""

from collections.abc import ItemsView, Iterable, Iterator, KeysView, Mapping, Sequence, ValuesView
from fractions import Fraction
from typing import Final

VCORE: Final = "vcore"
MEMORY: Final = "memory"
PODS: Final = "pods"


class Resources(Mapping[str, int]):
    """An immutable amount per resource name; a name that is absent is 0 for requests and capacities.

    Zero amounts are kept: in a queue maximum, ``{"vcore": 0}`` (nothing allowed) and ``{}`` (no limit) differ.
    Iteration is in name order, so equal resources print and hash alike.
    """

    __slots__ = ("_amounts", "_hash")

    def __init__(self, amounts: Mapping[str, int] | None = None, /, **named: int) -> None:
        merged = {**(amounts or {}), **named}
        for name, amount in merged.items():
            if type(amount) is not int:
                if isinstance(amount, bool) or not hasattr(amount, "__index__"):
                    raise TypeError(f"resource {name!r}: amount must be an int in its base unit, got {amount!r}")
                merged[name] = int(amount)  # sums of NumPy's integers overflow in silence
        self._amounts: dict[str, int] = dict(sorted(merged.items()))
        self._hash: int | None = None

    def __getitem__(self, name: str) -> int:
        return self._amounts[name]

    def __iter__(self) -> Iterator[str]:
        return iter(self._amounts)

    def __len__(self) -> int:
        return len(self._amounts)

    def items(self) -> ItemsView[str, int]:
        """Return the dictionary's own view, which is several times faster than that of Mapping."""
        return self._amounts.items()

    def keys(self) -> KeysView[str]:
        return self._amounts.keys()

    def values(self) -> ValuesView[int]:
        return self._amounts.values()

    def __contains__(self, name: object) -> bool:
        return name in self._amounts

    def __hash__(self) -> int:
        if self._hash is None:
            self._hash = hash(tuple(self._amounts.items()))
        return self._hash

    def __reduce__(self) -> tuple[object, ...]:
        return _unchecked, (self._amounts,)  # without the cached hash, which differs between processes

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Resources) and self._amounts == other._amounts

    def __repr__(self) -> str:
        return f"Resources({self._amounts!r})"

    def amount(self, name: str) -> int:
        """Return the amount of ``name``, or 0 if it is not listed."""
        return self._amounts.get(name, 0)

    def __add__(self, other: Resources) -> Resources:
        return (self._plus(other, 1) if other._amounts else self) if self._amounts else other

    def __sub__(self, other: Resources) -> Resources:
        return self._plus(other, -1) if other._amounts else self

    def _plus(self, other: Resources, sign: int) -> Resources:
        """This is a hot path, so it skips validation, and sorts only if a name is added."""
        amounts = self._amounts.copy()
        try:
            for name, amount in other._amounts.items():
                amounts[name] += sign * amount
        except KeyError:
            names = sorted(self._amounts | other._amounts)
            amounts = {name: self._amounts.get(name, 0) + sign * other._amounts.get(name, 0) for name in names}
        made = Resources.__new__(Resources)
        made._amounts, made._hash = amounts, None
        return made

    def __mul__(self, count: int) -> Resources:
        amounts = {name: amount * count for name, amount in self._amounts.items()}
        return _unchecked(amounts) if type(count) is int else Resources(amounts)

    def fits_in(self, free: Resources) -> bool:
        """Return whether the request fits a node. A resource that ``free`` does not list is unavailable."""
        has = free._amounts
        for name, amount in self._amounts.items():  # noqa: SIM110  # a hot path
            if amount > has.get(name, 0) and amount > 0:
                return False
        return True

    def fits_in_limit(self, limit: Resources) -> bool:
        """Return whether the request fits a quota. An unlisted resource is unlimited, and a negative limit is 0."""
        has = limit._amounts
        for name, amount in self._amounts.items():  # noqa: SIM110  # a hot path
            if amount > has.get(name, amount) and amount > 0:
                return False
        return True

    def min_limit(self, other: Resources) -> Resources:
        """Return the lower limit of each resource that either side lists."""
        least = self._amounts.copy()
        for name, amount in other.items():
            if name not in least or amount < least[name]:
                least[name] = amount
        return _unchecked(least if len(least) == len(self._amounts) else dict(sorted(least.items())))

    def left_of_limit(self, used: Resources) -> Resources:
        """Return what ``used`` leaves of a limit. A resource that the limit does not list stays unlimited."""
        taken = used._amounts
        return _unchecked({name: most - taken.get(name, 0) for name, most in self._amounts.items()})

    def without_pods(self) -> Resources:
        """Return the amounts without the count of pods."""
        return _unchecked({name: amount for name, amount in self.items() if name != PODS})

    def is_zero(self) -> bool:
        """Return whether every amount is 0."""
        return not any(self._amounts.values())


NOTHING: Final = Resources()


def _unchecked(amounts: dict[str, int]) -> Resources:
    """Wrap integer amounts that are already in name order."""
    made = Resources.__new__(Resources)
    made._amounts, made._hash = amounts, None
    return made


def total(amounts: Iterable[Resources]) -> Resources:
    """Return the sum of the amounts."""
    if not (listed := list(amounts)):
        return NOTHING
    if len(listed) == 1 and type(listed[0]) is Resources:
        return listed[0]
    result: dict[str, int] = {}
    for each in listed:
        for name, amount in (each._amounts if type(each) is Resources else each).items():
            result[name] = result[name] + amount if name in result else amount
    return _unchecked(dict(sorted(result.items()))) if result else NOTHING


def dominant_share(used: Mapping[str, int], capacity: Mapping[str, int]) -> Fraction:
    """Return the largest used / capacity over the resources that have any capacity."""
    return max(
        (Fraction(used.get(name, 0), whole) for name, whole in capacity.items() if whole > 0), default=Fraction(0)
    )


def jain(shares: Sequence[Fraction]) -> Fraction | None:
    """Return Jain's fairness index, (sum x)^2 / (n sum x^2), or None if all shares are 0.

    It ranges from 1/n (one has everything) to 1 (equal shares).
    """
    squares = sum((x * x for x in shares), Fraction(0))
    return Fraction(sum(shares, Fraction(0)) ** 2, len(shares) * squares) if squares else None
