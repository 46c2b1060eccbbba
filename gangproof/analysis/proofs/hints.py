"""What the solver tells the search about the states that it could not rule out."""

from collections.abc import Mapping
from dataclasses import dataclass


@dataclass(frozen=True)
class Hint:
    """A candidate state at rest, to guide the search to a real run."""

    lacking: frozenset[str]
    """The workloads that lack pods in it."""
    held: Mapping[tuple[str, str], int]
    """By gang and task group, the new pods that they hold."""
