"""Compares the search of an open program with plain builds, at a few of its sets. Nothing else checks that search."""

import itertools
from collections.abc import Callable
from typing import Final

from gangproof.runtime.deadline import StopReason
from gangproof.runtime.diagnostic import Diagnostic
from model.parameters.points import Point
from model.parameters.ranges.box import Box
from model.parameters.ranges.findings import Findings, Summary
from model.parameters.ranges.program import OpenProgram
from model.results.wording import format_values

_RANDOM_SETS: Final = 2
_MAX_TRIES: Final = 1_000
"""To meet sets in the region of the program."""


class Differs(Exception):
    """A plain build at ``point`` does not give what the search has found."""

    def __init__(self, point: Point) -> None:
        message = (
            f"the search of the ranges differs from a plain check at {format_values(point)}. Either the spec depends "
            "on more than its parameters, or this is a fault in gangproof"
        )
        super().__init__(message)
        self.why = Diagnostic(StopReason.GAVE_UP, message)


def spot_check(
    program: OpenProgram, box: Box, findings: Findings, check_plainly: Callable[[Point], Summary | None]
) -> None:
    """Raise Differs unless both have the same number of states, and the same violations.

    The sets are the nearest one, the one with the greatest values, and some random ones.
    """
    if not findings.is_complete or findings.engine is None:
        return
    inside = filter(program.contains, itertools.islice(box.in_random_order(), _MAX_TRIES))
    chosen = [*filter(program.contains, [box.centre, box.highest]), *itertools.islice(inside, _RANDOM_SETS)]
    if all(value in values for value, values in zip(program.nearest, box.ranges.values(), strict=True)):
        chosen.append(program.nearest)
    for numbers in dict.fromkeys(chosen):
        plain = check_plainly(box.point(numbers)) or Summary(0, frozenset(), frozenset())
        if not plain.agrees_with(findings.engine.summary(numbers)):
            raise Differs(box.point(numbers))
