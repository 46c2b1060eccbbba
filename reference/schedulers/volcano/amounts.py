"""Mutable resource amounts, in the units of ``reference.cluster``."""

from collections.abc import Mapping
from fractions import Fraction

from reference.cluster import MEMORY, PODS
from reference.cluster.amounts import resource_name, show

Amounts = dict[str, int]
Exact = Mapping[str, Fraction | int]
"""Amounts that may be exact fractions."""
_ZERO = Fraction(0)
"""Tuples compare identical elements without calling them, and most waiting jobs have this share."""


def change(amounts: Amounts, by: Mapping[str, int], sign: int = 1) -> None:
    """Add ``by`` to ``amounts``, or subtract it if ``sign`` is -1."""
    for name, amount in by.items():
        amounts[name] = amounts.get(name, 0) + sign * amount


def dimensions(amounts: Mapping[str, int]) -> list[str]:
    """Return the requested resources without ``pods``, which upstream does not compare for a queue."""
    return [name for name, amount in amounts.items() if amount > 0 and name != PODS]


def within(amounts: Exact, limit: Exact, names: list[str]) -> bool:
    """Return whether ``amounts`` is at most ``limit`` in each of ``names``. A missing limit is 0."""
    return all(amounts.get(name, 0) <= limit.get(name, 0) for name in names)


def dominant_share(part: Exact, whole: Exact) -> Fraction:
    """Return the largest part / whole over the resources of ``whole``. A positive part of 0 counts as 1."""
    top, bottom = 0, 1  # integers: this runs for every comparison of jobs and queues
    for name, amount in whole.items():
        if have := part.get(name, 0):
            a, b = (have.numerator * amount.denominator, have.denominator * amount.numerator) if amount else (1, 1)
            if a * bottom > top * b:
                top, bottom = a, b
    return Fraction(top, bottom) if top else _ZERO


def rounded(name: str, amount: int) -> str:
    """Format an amount. Shares and sums of memory are rarely whole units, so long numbers are shown in Gi."""
    text = show(name, amount)
    if name != MEMORY or len(text) <= len("99999Mi") or amount < 2**30:
        return text
    whole, hundredths = divmod(amount * 100 // 2**30, 100)
    return f"{whole}.{hundredths:02}Gi"


def quantity(name: str, amount: int) -> str:
    """Format an amount for a message, such as ``6 nvidia.com/gpu``."""
    return f"{rounded(name, amount)} {resource_name(name)}"
