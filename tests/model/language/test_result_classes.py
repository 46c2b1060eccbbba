"""What the source of a function tells about its results."""

import math
from types import NoneType

import pytest

from model.language.python.result_classes import ANY_CLASS, result_classes

JOBS = 3


def listed():
    if JOBS > 9:
        return []
    return sorted(range(JOBS))


def falls_through():
    if JOBS < 9:
        return []


def recursive():
    return recursive() if JOBS > 9 else []


def generator():
    yield JOBS
    return []


@pytest.mark.parametrize(
    ("function", "classes"),
    [
        (lambda: [j + 1 for j in range(JOBS)], {list}),
        (lambda: sorted(range(JOBS), key=lambda j: -j), {list}),
        (lambda: listed() if JOBS else (1, 2), {list, tuple}),
        (lambda: None if JOBS > 9 else [JOBS], {list, NoneType}),
        (lambda: math.ceil(JOBS / 2) if JOBS else max(JOBS, 1), {object}),
        (lambda: max(range(JOBS), default=None), ANY_CLASS),
        (lambda: {3: []}.get(JOBS), ANY_CLASS),
        (lambda: [0] * JOBS or None, ANY_CLASS),
        (lambda listed=falls_through: listed(), ANY_CLASS),
        ((lambda listed: lambda: listed())(falls_through), ANY_CLASS),
        ((lambda: falls_through(), lambda: [JOBS])[0], ANY_CLASS),
        (recursive, ANY_CLASS | {list}),
        (generator, ANY_CLASS),
    ],
)
def test_every_possible_class_is_found(function, classes):
    assert result_classes(function) == classes
