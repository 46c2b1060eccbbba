"""Slips that Python accepts, and that would silently change a spec, are errors with their line."""

import runpy
import textwrap
from pathlib import Path
from typing import Any

import pytest

from model.explore import explore
from model.language import Machine, SpecError, require
from model.language.storage.digest import digest

SPEC = """
import collections, itertools, random, sys
from model.language import *
class Job(Sort): pass
class Slot(Sort): pass
runs = 0
class Dealer:
    def __init__(self): self.cards, self.dealt, self.limit = iter([4, 1]), 0, None
    def draw(self): return next(self.cards)
    def count(self):
        self.dealt += 1
        return self.dealt
def spec():
    m = Machine("slip")
    m.sort(Job, names=["big", "small"])
    x = m.variable("x", Job, range(9), init=0)
    done, waiting, holder = m.scalar("done", bool, init=False), m.set("waiting", Job), m.element("holder", Job)
    boss = m.element("boss", Job, over=Job)
    spare, pod = m.element("spare", Job) if m.name else None, m.record("pod", Job, record(owner=Job), {{}})
    m.sort(Slot, 2, ordered=True)
    line, kept, limits_by_name = m.channel("line", record(up=bool), 1), [], {{"big": 1}}
    weights, numbers, queue, dealer, calls = [4, 1], itertools.count(), collections.deque([4, 1]), Dealer(), 0
    def idle(j):
        found = x[j] == 0
        return found
    def take(j):
        waiting.add(j)
        return x[j] + 1
    def collect(into, j): into.append(x[j] < 3)
    def draw(): return next(numbers)
    def note():
        global runs
        runs += 1
    def counted():
        nonlocal calls
        calls += 1
        return calls
    @m.action
    def act(j: Job):
        {action}
        done.next = True
    @m.always
    def claim():
        {claim}
        return done | ~done
    return m
"""


def build(folder: Path, place: str, line: str) -> Machine:
    folder.mkdir(exist_ok=True)
    path = folder / "slip.py"
    path.write_text(SPEC.format(**{"action": "pass", "claim": "pass", place: line}))
    machine: Machine = runpy.run_path(str(path))["spec"]()
    return machine


def error_of(folder: Path, place: str, line: str) -> str:
    with pytest.raises(SpecError) as caught:
        build(folder, place, line)
    assert caught.value.at is not None
    assert SPEC.splitlines()[caught.value.at.line - 1].strip() == f"{{{place}}}"
    return caught.value.message


@pytest.mark.parametrize(
    "line",
    [
        "x[j] == 1",
        "x[j] + 1",
        "x[j]",
        "~done",
        "done",
        "holder == j",
        "idle(j)",
        "x[j] == 1, x[j] == 2",
        "x[j] == 1 if weights else None",
        "waiting.contains(j)",
        "waiting - waiting",
        "waiting.clear",
        "all_(idle(k) for k in Job)",
        "implies(done, idle(j))",
        "[x[j] == k for k in weights]",
        "(waiting.add(k) for k in Job)",
        "for k in Job: x[k] == 0",
        "with when(done): x[j] == 0",
    ],
)
def test_a_statement_without_effect_in_an_action(tmp_path: Path, line: str) -> None:
    assert "has no effect" in error_of(tmp_path, "action", line)


def test_a_condition_that_a_property_does_not_return(tmp_path: Path) -> None:
    assert "has no effect" in error_of(tmp_path, "claim", "all_(idle(k) for k in Job)")


@pytest.mark.parametrize(
    ("place", "line"), [("claim", "return sum_(x[k] * ({}) for k in Job) < 5"), ("action", "for k in Job: x[k] = {}")]
)
@pytest.mark.parametrize(
    "value",
    [
        "4 if str(k) == 'big' else 1",
        "len(repr(k))",
        "len(f'{k}')",
        "len('%s' % (k,))",
        "len(k.name)",
        "len(str(x[k] + 1))",
        "len(str(done))",
        "len(str(holder))",
        "id(k) % 2",
        "next(numbers)",
        "weights.pop()",
        "queue.popleft()",
        "random.randint(1, 4)",
    ],
)
def test_a_python_value_per_element(tmp_path: Path, place: str, line: str, value: str) -> None:
    message = error_of(tmp_path, place, line.format(value))
    assert "m.constant" in message or "runs once" in message


@pytest.mark.parametrize("value", ["draw()", "dealer.draw()", "dealer.count()", "counted()"])
def test_a_helper_that_gives_a_python_value_per_element(tmp_path: Path, value: str) -> None:
    with pytest.raises(SpecError, match=r"m\.constant|not part of the state"):
        build(tmp_path, "action", f"for k in Job: x[k] = {value}")


@pytest.mark.parametrize(
    "line",
    [
        "if holder is None: x[j] = 1",
        "x[j] = 1 if holder is not None else 0",
        "if pod.owner[j] is None: x[j] = 1",
        "b = boss[j]; x[j] = 1 if b is None else 0",
        "require(all_(successor(s) is not None for s in Slot))",
        "if predecessor(choose(Slot)) is None: x[j] = 1",
    ],
)
def test_an_element_compared_with_none_by_identity(tmp_path: Path, line: str) -> None:
    with_equality = line.replace(" is not None", " != None").replace(" is None", " == None")
    assert digest(build(tmp_path, "action", line)) == digest(build(tmp_path / "other", "action", with_equality))


@pytest.mark.parametrize(
    "line",
    [
        "j.done = True",
        "waiting.next = waiting",
        "boss[j].next = j",
        "boss[j].value = j",
        "x[j].next = 1",
        "pod.next = j",
        "line.next = True",
        "line.receive().up = True",
        "x[j]: 1",
        "holder.next: j",
        "n = x[j]; n = n + 1",
        "b = boss[j]; b = j",
    ],
)
def test_a_write_that_would_not_reach_the_state(tmp_path: Path, line: str) -> None:
    error_of(tmp_path, "action", line)


@pytest.mark.parametrize(
    ("line", "name"),
    [
        ("nonlocal calls; calls += 1", "calls"),
        ("nonlocal calls; calls = j", "calls"),
        ("counted()", "calls"),
        ("note()", "runs"),
        ("kept.append(j)", "kept"),
        ("queue.popleft()", "queue"),
        ("limits_by_name['big'] += 1", "limits_by_name"),
        ("dealer.dealt += 1", "dealer"),
        ("dealer.count()", "dealer"),
    ],
)
def test_a_python_value_used_as_state(tmp_path: Path, line: str, name: str) -> None:
    with pytest.raises(SpecError, match=rf"slip.py:\d+: action act changes {name},"):
        build(tmp_path, "action", line)


def test_a_counter_inside_a_generator(tmp_path: Path) -> None:
    assert ":=" in error_of(tmp_path, "claim", "n = 0; return sum_((n := n + 1) * x[k] for k in Job) < 5")


@pytest.mark.parametrize(
    ("line", "guards"),
    [
        ("take(j)", 0),
        ("limits = [x for x in weights]; require(done | (limits[0] > 1))", 1),
        ("for k in Job: x[k] = sum([w for w in weights])", 0),
        ("require(all_(x[k] < sum([w for w in weights]) for k in Job))", 1),
        ("unused = idle(j)", 0),
        ("n = x[j]; n = n + 1; require(n < 3)", 1),
        ("if spare is not None: require(spare == j)", 1),
        ("b = boss[j] if weights else None; require(True if b is None else b == j)", 1),
        ("kept.append(~done); require(*kept)", 1),
        ("kept.append('act is declared')", 0),
        ("kept.append(('room', ~done)); require(kept[0][1])", 1),
        ("weights.sort(); require(x[j] < weights[0])", 1),
        ("dealer.limit = dealer.limit or 3; require(x[j] < dealer.limit)", 1),
        ("a, b = x[j], ~done; a, b = b, a; require(a)", 1),
        ("a = x[j]; require(a < 3); a, b = divmod(5, 2)", 1),
        ("require(x[j] < (3 if hasattr(x[j], 'next') else 2))", 1),
        ("assert holder is not None", 1),
        ("kept and x", 0),
        ("require(x[j] < limits_by_name.setdefault('small', 2))", 1),
        ("print(j, f'{x[j]}')", 0),
        ("for k in Job: print(k, file=sys.stderr)", 0),
        ("parts = []; collect(parts, j); require(*parts)", 1),
        ("parts = []; parts.extend(x[j] != k for k in weights); require(*parts)", 2),
        ("[require(x[j] != k) for k in weights]", 2),
        ("n = next(numbers); require(all_(x[k] >= n for k in Job))", 1),
        ("require(all_(x[k] < next(iter(weights)) for k in Job))", 1),
    ],
)
def test_similar_code_that_means_what_it_says(tmp_path: Path, line: str, guards: int) -> None:
    assert len(build(tmp_path, "action", line).actions[0].guards) == guards


@pytest.mark.parametrize(
    "line",
    [
        "x[j] == 1",
        "require(x[j] is True)",
        "x = 1",
        "n = x[j]; n += 1",
        "holder.value = j",
        "require(all_(x[k] < (weights.append(0) or len(weights)) for k in Job))",
        "require(*[idle(k) for k in Job])",
        "require(*[x[k] < w for w in weights for k in Job])",
        "for k in list(Job): x[k] = 1",
        "if boss[j] is None: x[j] = 1",
        "if idle: x[j] = 1",
        "for k in Job: x[k] = next(numbers)",
    ],
)
def test_slips_are_found_without_source_and_in_code_that_python_has_optimised(line: str) -> None:
    names: dict[str, Any] = {}
    exec(compile(SPEC.format(action=line, claim="pass"), "<stdin>", "exec"), names)  # noqa: S102
    for _ in range(20):
        with pytest.raises(SpecError) as caught:
            names["spec"]()
        assert caught.value.at is not None
        assert SPEC.splitlines()[caught.value.at.line - 1].strip() == "{action}"


FORGOTTEN = """
m = Machine("counter")
x = m.scalar("x", range(3), init=0)
def room(): return x < 2
def _spare(): return x > 0
@m.action
def up():
    require(room())
    x.next += 1
def declared_later(): return x >= 0
m.always(declared_later)
{}
"""


@pytest.mark.parametrize("in_function", [True, False], ids=["function", "notebook"])
@pytest.mark.parametrize(
    ("line", "name"),
    [
        ("def small(): return x < 2", "small"),
        ("def reset(): x.next = 0", "reset"),
        ("if m: \n def small(): return x < 2", "small"),
        ("pass", None),
        ("def small(): return x < 2\nm.attach([small])", None),
    ],
)
def test_a_function_without_its_decorator_gives_a_warning(line: str, name: str | None, in_function: bool) -> None:
    source = FORGOTTEN.format(line)
    if in_function:
        source = f"def spec():{textwrap.indent(source, '    ')}    return m\nm = spec()"
    else:
        source += "def unrelated(): return 1"
    names: dict[str, Any] = {"Machine": Machine, "require": require}
    exec(compile(source, "<stdin>", "exec"), names)  # noqa: S102
    expected = [] if name is None else [f"<stdin>:{13 if line.startswith('if') else 12}: {name}"]
    assert [text.partition(" is ")[0] for text in names["m"].warnings] == expected


def test_the_verdict_carries_the_warning_about_a_forgotten_decorator() -> None:
    names: dict[str, Any] = {"Machine": Machine, "require": require}
    exec(compile(FORGOTTEN.format("def small(): return x < 2"), "<stdin>", "exec"), names)  # noqa: S102
    assert [text.partition(" is ")[0] for text in explore(names["m"]).warnings] == ["<stdin>:12: small"]
