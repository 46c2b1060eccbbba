"""An operation on a symbolic value gives a symbolic value or an error, and never one Python value for all states."""

import enum
import itertools
import linecache
import re

import pytest

import model.language
from model.language import Machine, Sort, SpecError, record
from model.language.terms.attributes import DOCUMENTED, Symbolic


class Job(Sort):
    colour = "blue"


class Mode(enum.Enum):
    NORMAL = 0
    BURST = 1


VALUES = (
    *("mode", "free", "held", "held[j]", "held[holder]", "held[j] + 1", "j", "size", "size[j]", "urgent[j]"),
    *("holder", "boss", "boss[j]", "team", "team[j]", "root", "successor(j)", "argmin(Job, lambda k: held[k])"),
    *("waiting", "members", "members[j]", "waiting | waiting", "pending", "pendings", "pendings[j]", "pending.head()"),
    *("line", "lines", "lines[j]", "line.receive()", "pod", "timer", "share(held[j], 3)"),
    *("let(held)", "let(held[j] + 1)", "local(0)", "local(0, over=Job)", "choose(Mode)", "choose_subset(Job)"),
)
OPERATIONS = (
    *("bool(v)", "hash(v)", "len(v)", "list(v)", "int(v)", "float(v)", "round(v)", "str(v)", "repr(v)", "f'{v}'"),
    *("v == 1", "v != Mode.BURST", "v == 'BURST'", "v == None", "v == v", "v < 1", "1 in v", "v in [1]", "[1] * v"),
)
_files = itertools.count()


class Result(BaseException):
    """Carries a value out of a body, and ends it."""


def evaluated(value, operation, *, is_translated=False):
    """Return what ``operation`` gives in an action where ``v`` is ``value``. Raise SpecError if it is refused."""
    m = Machine("values")
    m.sort(Job, 2, ordered=True)
    flag = record(up=bool)
    names = {
        "mode": m.scalar("mode", Mode, init=Mode.NORMAL),
        "free": m.scalar("free", range(3), init=0),
        "held": m.variable("held", Job, range(3), init=0),
        "size": m.constant("size", Job, [1, 2]),
        "urgent": m.constant("urgent", Job, [True, False]),
        "holder": m.element("holder", Job),
        "boss": m.element("boss", Job, over=Job),
        "team": m.mapping("team", Job, Job, [0, 0]),
        "root": m.named_element("root", Job, 0),
        "waiting": m.set("waiting", Job),
        "members": m.set("members", Job, over=Job),
        "pending": m.queue("pending", Job),
        "pendings": m.queue("pendings", Job, over=Job),
        "line": m.channel("line", flag, 1),
        "lines": m.channel("lines", flag, 1, over=Job),
        "pod": m.record("pod", Job, record(up=bool, type=Mode), {"up": False, "type": Mode.NORMAL}),
        "timer": m.timer("timer", most=2),
    }
    names |= vars(model.language) | {"Job": Job, "Mode": Mode, "Result": Result}
    names["__name__"], names["__file__"] = "values", "values.py"
    text, file = f"def act(j: Job):\n    v = {value}\n    found = {operation}\n    raise Result(found)\n", "<string>"
    if is_translated:
        text, file = text.replace("\n", "\n    require(not free)\n", 1), f"closed_{next(_files)}.py"
        linecache.cache[file] = len(text), None, text.splitlines(keepends=True), file
    exec(compile(text, file, "exec"), names)  # noqa: S102
    with pytest.raises(Result) as ended:
        m.action(names["act"])
    return ended.value.args[0]


def gives_a_python_value(value, operation):
    try:
        return not isinstance(evaluated(value, operation), Symbolic)
    except SpecError:
        return False


@pytest.mark.extended(cases=10)
@pytest.mark.parametrize("value", VALUES)
def test_no_operator_gives_a_python_value(value):
    assert [operation for operation in OPERATIONS if gives_a_python_value(value, operation)] == []


@pytest.mark.extended(cases=10)
@pytest.mark.parametrize("value", VALUES)
def test_every_other_attribute_is_refused(value):
    attributes = [name for name in dir(evaluated(value, "v")) if re.match("[a-z]", name)]
    for name in set(attributes) - DOCUMENTED - {"colour"}:
        for operation in (f"v.{name}", f"getattr(v, {name!r})"):
            with pytest.raises(SpecError, match=name):
                evaluated(value, operation)


NEVER_NONE = ("mode", "choose(Mode)", "j", "team[j]", "root", "argmin(Job, lambda k: held[k])")


@pytest.mark.extended(cases=10)
@pytest.mark.parametrize("value", [*VALUES, "when(free > 0)"])
def test_in_plain_python_only_what_holds_in_every_state_is_a_python_value(value):
    certain = {"v == None": False, "v == v": True} | ({"bool(v)": True} if value in NEVER_NONE else {})
    for operation in (*OPERATIONS, "v.name", "v.type"):
        try:
            found = evaluated(value, operation, is_translated=True)
        except SpecError:
            continue
        assert isinstance(found, Symbolic) or found is certain.get(operation, ...), operation


def test_the_users_own_attributes_stay():
    assert evaluated("j", "v.colour") == "blue"
    assert isinstance(evaluated("pod", "v.type[j] == Mode.BURST"), Symbolic)


@pytest.mark.parametrize("operation", ["v or when(free > 1)", "not v", "v == 1"])
def test_a_when_block_is_no_condition(operation):
    with pytest.raises(SpecError):
        evaluated("when(free > 0)", operation)


def test_the_engines_get_their_attributes_back():
    with pytest.raises(SpecError):
        evaluated("mode", "v.name")
    assert "__getattribute__" not in vars(Symbolic)
