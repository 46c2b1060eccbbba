"""Each mistake of docs/reference/language.md is reported, wherever the user's code stands."""

import sys
import textwrap
from collections.abc import Callable, Iterator
from pathlib import Path
from types import ModuleType

import pytest

from gangproof.runtime import owners as _owners
from gangproof.runtime.user_files import neighbours_in
from model.language import SpecError

HEAD = """
import enum, operator, random
from model.language import *
class Job(Sort): pass
class Phase(enum.Enum):
    NEW = 0
    DONE = 1
class Marker(enum.Enum):
    UNSET = 0
weights, counts = iter([4, 1]), [0]
def can_start(j): return any_(k != j for k in Job)
"""
SPEC = """
def design():
    m = Machine("design")
    m.sort(Job, 2)
    held = m.variable("held", Job, range(9), init=0)
    phase = m.variable("phase", Job, Phase, init=Phase.NEW)
    free = m.scalar("free", range(9), init=4)
    holder = m.element("holder", Job)
    has_stepped = m.scalar("has_stepped", bool, init=False)
{nested}
    @m.action
    def step(j: Job):
{body}
        has_stepped.next = True
    return m
"""
CALL = "apply(held, phase, free, holder, j)"
MODULES = {"sibling": "own_rules", "subfolder": "own_library.rules"}
PLACES = ("body", "nested helper", "sibling", "subfolder", "specs")

MISTAKES = [
    "while held[j] < 2:\n    held[j] += 1",
    "j.held = 1",
    "counts[0] += 1\nheld[j] = counts[0]",
    "held[j] == 1",
    "can_start(j)",
    "held[j] = len(str(j))",
    "for k in Job:\n    held[k] = next(weights)",
    "for k in Job:\n    held[k] = random.randint(0, 3)",
    "has_room = free > 0\nheld[j] = 1",
    "if Phase.NEW == 'NEW':\n    held[j] = 1",
    "before = free\nfree.next = 0\nthen()\nheld[j] = before",
    "require(phase[j] == (Phase.NEW or Phase.DONE))",
    "require(any_(implies(held[k] > 0, phase[k] == Phase.NEW) for k in Job))",
]
RIGHT = [
    "if held[j] < 2:\n    held[j] = 2",
    "require(held[j] < 2 and free > 0)",
    "held[j] = 1 if free > 0 else 2",
    "require(0 < held[j] < 3)",
    "require(phase[j] in (Phase.NEW, Phase.DONE))",
    "held[j] = max(held[k] for k in Job)",
    "held[j] = len(Job)",
    "held[j] = sum_(held[k] for k in Job if held[k] > 0)",
    "total = 0\nfor k in Job:\n    total += held[k]\nfree.next = total",
    "held[j] = 1\nfree.next = held[j]",
    "held[j] = ite(phase[j] is Phase.DONE, 1, 0)",
    "held[j] = ite(any(p is Phase.DONE for p in [phase[j]]), 1, 0)",
    "held[j] = ite(operator.is_(phase[j], Phase.DONE), 1, 0)",
    "def both(a, b):\n    return b if a is True else a & b\nrequire(both(free > 0, held[j] < 2))",
    "held[j] = ite(holder is None, 1, 0)",
    "held[j] = ite(phase[j] == Phase.DONE, 1, 0)",
    "held[j] = ite(holder.is_none(), 1, 0)",
    "held[j] = sum(member is Phase.DONE for member in Phase)",
    "def size(given):\n    return 1 if given is Marker.UNSET else given\nheld[j] = size(free + 1)",
    "def given(value):\n    return value is not Marker.UNSET\nheld[j] = given(phase[j]) + given(holder)",
    "held[j] = sum(operator.is_(member, Phase.DONE) for member in Phase)",
    "options = {'last': Phase.DONE}\nheld[j] = 1 if options['last'] is Phase.DONE else 2",
]

Reports = Callable[[str, str], list[str]]


def files_with(code: str, place: str) -> dict[str, str]:
    """The files of a spec. The last one has ``code``."""
    helper = f"def {CALL}:\n{textwrap.indent(code, '    ')}\n"
    nested = textwrap.indent(helper, "    ") if place == "nested helper" else ""
    body = code if place in ("body", "specs") else CALL
    if place == "outside":
        nested, body = textwrap.indent(code, "    "), "held[j] = total"
    spec = SPEC.format(nested=nested, body=textwrap.indent(body, " " * 8))
    if module := MODULES.get(place):
        return {"design.py": f"from {module} import *\n{spec}", module.replace(".", "/") + ".py": HEAD + helper}
    return {"specs/reservation/design.py" if place == "specs" else "design.py": HEAD + spec}


@pytest.fixture
def reports(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Reports]:
    """Builds a spec, and gives the error or the warnings about it."""
    folder_of = _owners._folder_of
    monkeypatch.setattr(_owners, "_folder_of", lambda name: tmp_path / name if name == "specs" else folder_of(name))

    def build(code: str, place: str) -> list[str]:
        files = files_with(code, place)
        for name, text in files.items():
            (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
            (tmp_path / name).write_text(text)
        first = tmp_path / next(iter(files))
        module = sys.modules["own_design"] = ModuleType("own_design")
        module.__file__ = str(first)
        try:
            with neighbours_in(tmp_path):
                exec(compile(first.read_text(), first, "exec"), vars(module))  # noqa: S102
            return list(module.design().finish().warnings)
        except SpecError as error:
            return [str(error)]

    yield build
    _owners.forget_owners()
    for name in ("own_design", "own_library", *MODULES.values()):
        sys.modules.pop(name, None)


@pytest.mark.parametrize("place", PLACES)
@pytest.mark.parametrize("code", MISTAKES)
def test_a_mistake_is_reported(code: str, place: str, reports: Reports, tmp_path: Path) -> None:
    found = reports(code, place)
    assert any(text.startswith(str(tmp_path)) for text in found)


@pytest.mark.extended(cases=37)
@pytest.mark.parametrize("place", PLACES)
@pytest.mark.parametrize("code", RIGHT)
def test_right_code_is_accepted(code: str, place: str, reports: Reports) -> None:
    assert reports(code, place) == []


@pytest.mark.parametrize(
    "code",
    [
        "class Gang:\n    def is_done(self): return self.phase is Phase.DONE\n"
        "gang = Gang()\ngang.phase = phase[j]\nrequire(gang.is_done())",
        "tests = {'done': lambda *values: values[0] is Phase.DONE}\nrequire(tests['done'](phase[j]))",
    ],
)
def test_an_is_is_translated_in_a_method_and_through_other_functions(code: str, reports: Reports) -> None:
    assert reports(code, "subfolder") == []


HELPERS = """
mode = m.scalar("mode", Phase, init=Phase.NEW)
def cost(value, size=Marker.UNSET):
    return ite(value is Phase.DONE, 1 if size is Marker.UNSET else size, free)
def twice(value):
    return 2 * cost(value=value)
def either(value):
    return ite(value is Phase.DONE if isinstance(value, Phase) else value == Phase.DONE, 1, 0)
def present_cost():
    return ite(mode is Phase.DONE, 1, free)
class Rules:
    def cost(self, value):
        return ite(operator.is_not(value, Phase.NEW), 1, free)
rules = Rules()
modes, costs, defaults = {"now": mode}, {"plain": cost}, {"last": Phase.DONE, "now": mode}
listed, nested = [mode], {"all": [mode]}
"""


@pytest.mark.parametrize(
    "total",
    [
        "sum_(ite(phase[k] is Phase.DONE, 1, held[k]) for k in Job)",
        "sum_(cost(phase[k]) for k in Job)",
        "sum_({'cost': cost}['cost'](phase[k]) for k in Job)",
        "ite(mode is Phase.DONE, 1, free)",
        "ite(has_stepped is True, 1, free)",
        "cost(mode)",
        "twice(mode)",
        "present_cost()",
        "rules.cost(mode)",
        "ite(modes['now'] is Phase.DONE, 1, free)",
        "cost(defaults.get('now'))",
        "sum([cost(modes[name]) for name in modes])",
        "cost(nested['all'][0])",
        "costs['plain'](mode)",
        "sum([cost(value) for value in listed])",
        "sum([cost(value) for value in modes.values()])",
        "sum([rule(mode) for name, rule in costs.items()])",
    ],
)
def test_a_wrong_is_is_found_outside_the_bodies(total: str, reports: Reports) -> None:
    assert any("Use ==" in text for text in reports(f"{HELPERS}total = {total}", "outside"))


@pytest.mark.parametrize(
    "total",
    [
        "sum_(cost(Phase.DONE, held[k]) for k in Job)",
        "cost(Phase.NEW, free + 1)",
        "twice(Phase.DONE)",
        "either(mode)",
        "costs['plain'](defaults['last'])",
        "sum([(last := member).value + cost(last) for member in Phase])",
        "sum([cost(name) for name, value in modes.items()])",
        "sum([cost(value) for value in listed if isinstance(value, Phase)], free)",
    ],
)
def test_a_right_is_is_accepted_outside_the_bodies(total: str, reports: Reports) -> None:
    assert not any("Use ==" in text for text in reports(f"{HELPERS}total = {total}", "outside"))


@pytest.mark.parametrize(("mark", "slips"), [("", 1), ("# intended", 0)])
def test_asking_whether_an_optional_element_was_given_needs_a_mark(mark: str, slips: int, reports: Reports) -> None:
    code = f"def cost(skipped=None):\n    return 1 if skipped is None else 2  {mark}\nheld[j] = cost(holder)"
    assert len(reports(code, "body")) == slips


@pytest.mark.no_cover
def test_a_body_that_a_debugger_has_entered_is_not_trusted(reports: Reports) -> None:
    found = reports("import sys\nsys.settrace(None)\nheld[j] = ite(phase[j] is Phase.DONE, 1, 0)", "body")
    assert any("a debugger" in text for text in found)


@pytest.mark.parametrize(
    "total",
    [
        "sum(map(cost, [mode]))",
        "functools.partial(cost, size=2)(mode)",
        "ite((lambda: mode)() is Phase.DONE, 1, free)",
        "ite((mode if counts else Phase.NEW) is Phase.DONE, 1, free)",
        "(lambda *values: cost(values[0]))(mode)",
    ],
)
@pytest.mark.no_cover  # there is no watch beside another tracer
def test_a_wrong_is_is_found_however_the_value_arrives(total: str, reports: Reports) -> None:
    found = reports(f"import functools\n{HELPERS}total = {total}", "outside")
    assert any("Use ==" in text for text in found)
    assert sys.gettrace() is None


@pytest.mark.parametrize("total", ["sum(map(cost, [mode]))", "ite((lambda: mode)() is Phase.DONE, 1, free)"])
@pytest.mark.no_cover
def test_the_watch_goes_on_after_a_declaration(total: str, reports: Reports) -> None:
    earlier = "@m.always\ndef is_new():\n    return mode is Phase.NEW\n"
    found = reports(f"{HELPERS}{earlier}total = {total}", "outside")
    assert any("Use ==" in text for text in found)
    assert sys.gettrace() is None


@pytest.mark.parametrize(
    "total",
    [
        "int(mode in {Phase.DONE})",
        "int(mode not in frozenset(Phase) - {Phase.DONE})",
        "{Phase.DONE: 1}.get(mode, 0)",
        "collections.defaultdict(lambda: 1, {Phase.DONE: 2})[mode]",
        "collections.Counter([Phase.DONE])[mode]",
        "collections.ChainMap({Phase.DONE: 1}).get(mode, 0)",
        "{(Phase.DONE, 1): 1}.get((mode, 1), 0)",
        "(lambda get: get(free + 1, 0))({4: 1}.get)",
        "int({Phase.DONE}.isdisjoint([mode]))",
        "int(has_stepped in {True: 1}.keys())",
    ],
)
def test_a_lookup_of_the_state_is_found_outside_the_bodies(total: str, reports: Reports, tmp_path: Path) -> None:
    code = f"import collections\nmode = m.scalar('mode', Phase, init=Phase.NEW)\ntotal = {total}"
    (found,) = reports(code, "outside")
    assert found.startswith(str(tmp_path))
    assert "looked up" in found


@pytest.mark.parametrize(
    "code",
    [
        "total = {free: 1, has_stepped: 2}[free]",
        "total = len([v for v in (free, has_stepped) if v not in {free}])",
        "total = len([v for v in (free, has_stepped) if v is not free])",
        "total = len(dict.fromkeys([free], {1: 2}))",
        "import functools\ntotal = functools.cache(lambda value: value + 1)(free)",
        "rng = random.Random(7)\ntotal = rng.randint(1, 2)",
        "random.seed(7)\ntotal = random.randint(1, 2)",
        "import numpy as np\ntotal = int(np.random.default_rng(7).integers(2))",
        "import time\nstart = time.time()\ntotal = 1\ncounts.append(time.time() - start)",
        "print(random.random())\ntotal = 1",
    ],
)
def test_keys_and_seeds_are_accepted_outside_the_bodies(code: str, reports: Reports) -> None:
    assert reports(code, "outside") == []


@pytest.mark.parametrize("place", ["body", "nested helper", "sibling"])
@pytest.mark.parametrize(
    "code",
    [
        "held[j] = random.choices([2, 1], weights=[9999, 1])[0]",
        "held[j] = 1 if random.random() < 2 else 2",
        "held[j] = random.Random(0).randint(1, 2)",
        "from random import choice as pick\nheld[j] = pick([1, 2])",
        "import numpy as np\nheld[j] = int(np.random.randint(2))",
        "import numpy as np\nheld[j] = int(np.random.default_rng(1).integers(2))",
        "def flip(source): return source.randint(0, 1)\nheld[j] = flip(random)",
        "import secrets\nheld[j] = secrets.randbelow(2)",
        "import time\nheld[j] = int(time.time() > 0)",
        "from datetime import datetime\nheld[j] = datetime.now().hour // 12",
    ],
)
def test_chance_in_a_body_is_reported(code: str, place: str, reports: Reports) -> None:
    assert any("choose()" in text for text in reports(code, place))


@pytest.mark.parametrize(
    "code",
    [
        "total = random.randint(1, 2)",
        "rng = random.Random()\ntotal = rng.randint(1, 2)",
        "import numpy as np\nrng = np.random.default_rng()\nsize = int(rng.integers(2))\ntotal = size + 1",
        "sizes = [1, 2]\nrandom.shuffle(sizes)\ntotal = sizes[0]",
        "class Load:\n    def __init__(self): self.size = random.randint(1, 2)\ntotal = Load().size",
        "def drawn(): return random.randint(1, 2)\ntotal = drawn()",
        "total = m.scalar('spare', range(3), init=random.randint(0, 2))",
    ],
)
def test_chance_without_a_seed_is_reported_outside_the_bodies(code: str, reports: Reports) -> None:
    assert any("no seed" in text for text in reports(code, "outside"))
