"""The command line accepts each value of a parameter as gangproof prints it."""

import enum
import shlex

import pytest

from gangproof.runtime.arguments import value_text
from model.results.wording import assignment
from specs._support.parameters import ParameterError, parameters_of, parse_assignments, shown


class Policy(enum.Enum):
    FIFO = "fifo"
    FAIR = "fair"


class Level(enum.Enum):
    LOW = 0
    HIGH = 1


def spec(
    gates: tuple[bool, ...] = (True,),
    size: int | tuple[int, ...] = 1,
    policies: tuple[Policy, ...] = (),
    levels: tuple[Level, Level] = (Level.LOW, Level.LOW),
    requests: tuple[tuple[int, ...], ...] = (),
    queues: tuple[tuple[Policy, int, bool], ...] = (),
    bare=(True, False),
):
    """Only the signature is read."""


def parsed(word):
    return parse_assignments(parameters_of(spec), [word])[word.partition("=")[0]]


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("gates", (True, False)),
        ("gates", (False,)),
        ("gates", (1, 0)),
        ("gates", ()),
        ("size", 3),
        ("size", (-1, 2)),
        ("policies", (Policy.FAIR, Policy.FIFO)),
        ("levels", (Level.HIGH, Level.LOW)),
        ("requests", ((1, 2), (3,), ())),
        ("requests", ((1, 2),)),
        ("queues", ((Policy.FAIR, 2, True),)),
        ("bare", (False, True)),
    ],
)
def test_a_printed_value_is_read_back(name, value):
    for printed in (f"{name}={value_text(value)}", assignment(name, shown(value))):
        (word,) = shlex.split(printed)
        assert repr(parsed(word)) == repr(value)


def test_values_as_certificates_store_them():
    assert (parsed("gates=True,False"), parsed("requests=[1, 2],[3]")) == ((True, False), ((1, 2), (3,)))


@pytest.mark.parametrize("word", ["size=true,false", "size=[1,2]", "gates=yes", "policies=0,1", "requests=[1,2"])
def test_an_item_of_another_kind_is_refused(word):
    with pytest.raises(ParameterError, match="comma-separated list"):
        parsed(word)
