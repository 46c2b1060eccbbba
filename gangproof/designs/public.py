"""The classes of `model` that `gangproof` exports."""

from model.parameters.ranges.between import Between
from model.results.verdict import Outcome

__all__ = ["Between", "Outcome"]
