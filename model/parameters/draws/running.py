"""Runs Hypothesis so that the same input gives the same examples, whatever the caller's settings are."""

import contextlib
import itertools
import random
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Final

import hypothesis
from hypothesis.errors import NoSuchExample
from hypothesis.strategies import SearchStrategy

from model.explore.hypothesis_home import hypothesis_in_cache
from model.parameters.points import Point

_MAX_IDLE_RUNS: Final = 3
"""If so many in a row bring no new point, a small space is exhausted."""


def distinct_points(strategy: SearchStrategy[list[Point]], examples: int) -> Iterator[Point]:
    """Yield each point of ``strategy`` once, from runs of so many ``examples``."""
    points: dict[tuple[object, ...], Point] = {}

    def collect(example: list[Point]) -> bool:
        for point in example:
            points.setdefault(tuple(point.values()), point)
        return False

    idle = 0
    for seed in itertools.count():
        known = len(points)
        find(strategy, collect, examples=examples, seed=seed)
        yield from list(points.values())[known:]
        idle = idle + 1 if len(points) == known else 0
        if idle == _MAX_IDLE_RUNS:
            return


def find[T](strategy: SearchStrategy[T], condition: Callable[[T], bool], *, examples: int, seed: int = 0) -> T | None:
    """Return the simplest value found that satisfies ``condition``, or None if none of the ``examples`` does."""
    if hypothesis.currently_in_test_context():  # a nested run in this thread would fail the caller's health check
        with ThreadPoolExecutor(1) as pool:
            return pool.submit(lambda: find(strategy, condition, examples=examples, seed=seed)).result()
    settings = hypothesis.settings(
        hypothesis.settings.get_profile("default"),
        max_examples=examples,
        database=None,
        deadline=None,
        derandomize=False,
        phases=[hypothesis.Phase.generate, hypothesis.Phase.shrink],
        verbosity=hypothesis.Verbosity.quiet,
    )
    with hypothesis_in_cache(), contextlib.suppress(NoSuchExample):
        return hypothesis.find(strategy, condition, settings=settings, random=random.Random(seed))
    return None
