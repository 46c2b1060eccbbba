"""The mean of a metric over several seeds, with Student's 95 % confidence interval."""

# float: statistics of finished runs, which decide nothing

import functools
import math
import statistics
from collections.abc import Sequence
from dataclasses import dataclass
from fractions import Fraction

_CONFIDENCE = 0.95


@dataclass(frozen=True, slots=True)
class Estimate:
    """The 95 % confidence interval is ``mean`` plus and minus ``margin``, which is None for a single seed."""

    mean: Fraction
    margin: float | None

    @staticmethod
    def of(values: Sequence[Fraction | int]) -> Estimate:
        """Return the estimate from one value for each seed."""
        mean, count = Fraction(sum(values), len(values)), len(values)
        if count == 1:
            return Estimate(mean, None)
        return Estimate(mean, _t_quantile(count - 1) * statistics.stdev(map(float, values)) / math.sqrt(count))


@functools.cache
def _t_quantile(degrees: int) -> float:
    """Return Student's two-sided quantile, by bisection on the angle atan(t / sqrt(degrees))."""
    low, high = 0.0, math.pi / 2
    for _ in range(50):
        middle = (low + high) / 2
        low, high = (middle, high) if _coverage(middle, degrees) < _CONFIDENCE else (low, middle)
    return math.sqrt(degrees) * math.tan(low)


def _coverage(angle: float, degrees: int) -> float:
    """Return P(|T| < t), which is a finite series for whole degrees of freedom."""
    is_odd = degrees % 2
    term, series = math.cos(angle) if is_odd else 1.0, 0.0
    for power in range(is_odd, degrees - 1, 2):
        series += term
        term *= math.cos(angle) ** 2 * (power + 1) / (power + 2)
    return (angle + math.sin(angle) * series) * 2 / math.pi if is_odd else math.sin(angle) * series
