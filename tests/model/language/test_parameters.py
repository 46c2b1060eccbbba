"""Every route to a spec gives a parameter the same meaning."""

import enum

import numpy as np
import pytest

import gangproof
from model.language import Machine, checked_parameters
from model.language.storage.digest import digest
from specs._support.loading import SpecLoadError, find_function, load_spec
from specs._support.parameters import parameters_of
from specs.registry import SHIPPED, SLICED
from specs.yunikorn.current import yunikorn_current
from specs.yunikorn.machine import yunikorn_design

FUNCTIONS = [*map(find_function, [*SHIPPED, *(f"{name}:slice" for name in SLICED)]), yunikorn_design, yunikorn_current]


class Policy(enum.Enum):
    FIFO = "fifo"
    FAIR = "fair"


def mine(policy: Policy = Policy.FIFO, lossy: bool = False, size: int | tuple[int, ...] = 1) -> Machine:
    m = Machine("mine", doc=repr((policy, lossy, size)))
    flag = m.scalar("flag", bool, init=False)

    @m.action
    def toggle():
        flag.next = ~flag

    return m


@pytest.mark.parametrize("build", [checked_parameters(mine), lambda **given: gangproof.machine(mine, **given)])
def test_values_are_converted(build):
    assert build(policy="FAIR", lossy="false", size="1,2").doc == repr((Policy.FAIR, False, (1, 2)))
    assert build(lossy=1, size=np.int64(3)).doc == repr((Policy.FIFO, True, 3))
    assert build(size=[1, 2]).doc == repr((Policy.FIFO, False, (1, 2)))


@pytest.mark.parametrize("given", [{"policy": 1}, {"policy": "lifo"}, {"lossy": "no"}, {"lossy": 2}, {"size": 1.5}])
def test_other_values_are_rejected(given):
    with pytest.raises(ValueError, match=f"{next(iter(given))} must be"):
        checked_parameters(mine)(**given)
    with pytest.raises(SpecLoadError, match=f"{next(iter(given))} must be"):
        gangproof.machine(mine, **given)


@pytest.mark.parametrize("function", FUNCTIONS, ids=lambda function: function.__name__)
def test_a_bundled_function_rejects_any_other_text(function):
    for parameter in parameters_of(function):
        with pytest.raises(ValueError, match=f"{parameter.name} must be"):
            function(**{parameter.name: "maybe"})


@pytest.mark.slow
@pytest.mark.parametrize(
    "scope", ["yunikorn queues=two_leaves reject_fair=false", "kubernetes ranked=false", "yunikorn gate=none size=2"]
)
def test_a_direct_call_reads_texts_like_the_command_line(scope):
    spec, *assignments = scope.split()
    direct = find_function(spec)(**dict(each.split("=") for each in assignments))
    assert digest(direct) == digest(load_spec(spec, assignments))


def test_a_type_alias_stands_for_its_types():
    type Order = Policy
    type Flags = tuple[bool, ...]

    def aliased(policy: Order = Policy.FIFO, lossy: bool | Flags = False) -> Machine:
        m = mine()
        m.doc = repr((policy, lossy))
        return m

    assert checked_parameters(aliased)(policy="FAIR", lossy="true,false").doc == repr((Policy.FAIR, (True, False)))
    assert [parameter.kinds for parameter in parameters_of(aliased)] == [(Policy,), (bool, tuple)]
