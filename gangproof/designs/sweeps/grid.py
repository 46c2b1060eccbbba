"""Grids of parameters. Values are strings, as ``gangproof check`` takes them, so they can be sent and stored."""

import itertools
import math
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from gangproof.runtime.arguments import value_text
from gangproof.runtime.ranges import MAX_POINTS, expanded
from specs._support.parameters import Parameter, ParameterError, check_known


@dataclass(frozen=True, slots=True)
class Grid:
    """The values of each parameter, in the order in which they were given."""

    values: Mapping[str, tuple[str, ...]]

    @property
    def axes(self) -> list[str]:
        """The parameters that have several values."""
        return [name for name, values in self.values.items() if len(values) > 1]

    def points(self) -> list[dict[str, str]]:
        """Return every combination. The last parameter changes fastest."""
        return [dict(zip(self.values, each, strict=True)) for each in itertools.product(*self.values.values())]


def read_grid(known: Sequence[Parameter], assignments: Sequence[str]) -> Grid:
    """Parse ``apps=1..4``, ``quota=2..8..2`` or ``policy=fifo,fair``. Repeating a name adds values.

    For a parameter that takes a tuple, ``3,2`` is one value. Raises ParameterError for an unknown name, a value of the
    wrong type, an empty range, or more than MAX_POINTS points.
    """
    by_name = {p.name: p for p in known}
    values: dict[str, tuple[str, ...]] = {}
    for assignment in assignments:
        name, equals, text = assignment.partition("=")
        if not equals:
            raise ParameterError(f"{assignment!r} is not NAME=VALUES, such as apps=1..4")
        check_known(by_name, name)
        if re.fullmatch(r"\d+-\d+", text):
            raise ParameterError(f"for a range, write {name}={text.replace('-', '..')}")
        parameter = by_name[name]
        parts = [text] if tuple in parameter.kinds else text.split(",")
        more = [value_text(parameter.parse(each)) for part in parts for each in expanded(name, part)]
        values[name] = tuple(dict.fromkeys([*values.get(name, ()), *more]))
    if (count := math.prod(map(len, values.values()))) > MAX_POINTS:
        raise ParameterError(f"the grid has {count:,} configurations, but a sweep takes at most {MAX_POINTS:,}")
    return Grid(values)


def assignments_of(parameters: Mapping[str, object]) -> list[str]:
    """Return ``name=value`` strings, one for each value of a list or a range."""
    return [
        f"{name}={value_text(value)}"
        for name, values in parameters.items()
        for value in (values if isinstance(values, list | range) and len(values) else [values])
    ]
