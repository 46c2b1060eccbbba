"""The JSON that says which values of a spec's parameters an answer covers.

A *set* has one value for each parameter, as in ``nodes=2 quota=3``. There are two ways to cover many sets:

    check gang quota=1..3     `RangesJson`    every set in the ranges
    check gang --draws 100    `DrawsJson`     a sample, and often every set of small values (`SmallValuesJson`)

A spec *rejects* a set by raising ValueError. A *scope* is a set that the spec declares by name. A *sort* is a finite
type, such as Job, and its *size* is the number of its elements. A *table* is a parameter with a value for each element.
"""

from typing import Any, Literal, NotRequired, TypedDict


class UndeclaredViolationJson(TypedDict):
    """The properties are violated at these other parameters, which have a 0 or a switch that no scope has."""

    properties: list[str]
    parameters: dict[str, Any]
    command: str


class ExcludedJson(TypedDict):
    """The sets that only --assume rejects, and how many of them violate each property. null is an unknown number."""

    sets: int | None
    faulty: dict[str, int | None]


class RangesJson(TypedDict):
    """The sets of values in the ranges. Some were searched in full, and the spec has rejected some, as for rejection.

    sets is null if the search ended before it was known. sizes has the sorts with one size in all sets. lengths has the
    numbers of items in each tuple. by_value says why a parameter was built value by value. faulty has the number of
    sets that violate a property, if they were counted. defaults_outside has the defaults that their ranges leave out.
    The answer's distinct_states and transitions count only the few sets that were also checked one by one.
    """

    ranges: dict[str, str]
    sets: int | None
    searched: int
    rejected: int
    rejection: str | None
    sizes: dict[str, int]
    lengths: dict[str, list[int]]
    by_value: dict[str, str]
    faulty: dict[str, int]
    defaults_outside: NotRequired[dict[str, str]]
    excluded: NotRequired[ExcludedJson | None]


class SmallValuesJson(TypedDict):
    """Every set of the ranges was searched at the given sizes, apart from those that the spec has rejected.

    The numbers and switches in fixed kept their values, and the spec computed those in derived. Each table in shared
    had one value for all elements. Each property holds in all sets, unless it is in violated.
    """

    ranges: dict[str, str]
    sets: int
    rejected: int
    fixed: list[str]
    derived: list[str]
    shared: list[str]
    violated: list[str]


# A draw is a set that the checker picks itself, to look for faults beyond the declared scopes.
class DrawsJson(TypedDict):
    """The drawn sets of sizes and values. Of those explored, the search was cut_short in some.

    not_drawn names the parameters with one value in all of them. remark says how to exclude the set of a fault.
    screened counts further sets, which were searched without a full build of the spec. reach has, for each sort whose
    size is drawn, the most elements that at least five complete searches have had, or else the given number. ran_out_of
    says why fewer were explored than asked for. undeclared has the faults that need a 0 or a flipped switch.
    """

    asked: int
    explored: int
    cut_short: int
    not_drawn: list[str]
    remark: str | None
    screened: NotRequired[int]
    reach: NotRequired[dict[str, int]]
    ran_out_of: NotRequired[Literal["work", "sets"] | None]
    undeclared: NotRequired[list[UndeclaredViolationJson]]
    small_values: NotRequired[SmallValuesJson | None]
