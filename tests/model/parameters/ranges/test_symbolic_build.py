"""Which parameters of a box must take their values one by one."""

import pytest

from gangproof.runtime.deadline import Deadline
from model.language import Machine, by_size, require
from model.parameters.budget import WorkBudget
from model.parameters.ranges.box import Box
from model.parameters.ranges.program import NeedsValues
from model.parameters.ranges.symbolic_build import open_box


def spec(quota=2, value=1):
    m = Machine("counter")
    count = m.scalar("count", range(9), init=0)
    most = len(by_size(lambda: "x" * quota))

    @m.action
    def add():
        require(count < most, count < value)
        count.next += 1

    return m


@pytest.mark.extended
def test_only_the_parameter_behind_a_result_of_by_size_is_blamed():
    """The message calls that result "a value of by_size", which must not implicate the parameter ``value``."""
    box = Box.of({}, {"quota": range(1, 4), "value": range(1, 4)}, {"quota": 2, "value": 1})
    with pytest.raises(NeedsValues) as raised:
        open_box(spec, box, WorkBudget(Deadline(None)))
    assert list(raised.value.parameters) == ["quota"]
