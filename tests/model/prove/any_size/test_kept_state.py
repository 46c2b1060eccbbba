"""The source shows where a spec may keep a value from an earlier call."""

import sys
from pathlib import Path
from types import ModuleType

import pytest

from model.parameters.family.kept_state import kept_state

OUTSIDE = """
import collections, contextvars, dataclasses, fractions, functools, heapq, logging, math, os, types
from model.language import Machine
TABLE, ITEMS, FIRST = {}, [], None
OPTIONS = types.SimpleNamespace(burst=None)

NESTED, SIZES = {"limits": {}, "base": 1}, [1, 2]
HOLDER, SAME, LOG = ([],), ITEMS, logging.getLogger("spec")
BURST, TENTH, COUNTS = contextvars.ContextVar("burst"), fractions.Fraction(1, 10), collections.Counter()
remember, look_up = TABLE.setdefault, TABLE.get
remember_burst = functools.partial(TABLE.setdefault, "burst")

@functools.cache
def cached():
    return {}

class Settings:
    base = 1
    burst = None
    def remember(self, value):
        self.burst = self.burst or value
    def read(self):
        return self.burst

class Builder:
    def __init__(self):
        self.parts = {}
    def declare(self, name):
        self.parts[name] = 1

class Config:
    def __init__(self, values):
        self.kept = values
    def option(self, name, default):
        return self.kept.setdefault(name, default)

class Derived(Config):
    def __init__(self):
        super().__init__(TABLE)

@dataclasses.dataclass
class Record:
    options: dict
    notes: list

SETTINGS = Settings()

def table():
    return TABLE

def store(place, value):
    place["burst"] = value

def counter():
    count = 0
    def advance():
        nonlocal count
        count += 1
        return count
    return advance

advance = counter()
"""


@pytest.mark.parametrize(
    ("body", "names"),
    [
        ("return TABLE.setdefault('burst', quota)", ["TABLE"]),
        ("if not ITEMS: ITEMS.append(quota)", ["ITEMS"]),
        ("global FIRST; FIRST = FIRST or quota", ["FIRST"]),
        ("OPTIONS.burst = OPTIONS.burst or quota", ["OPTIONS"]),
        ("Settings.burst = Settings.burst or quota", ["Settings"]),
        ("design.burst = getattr(design, 'burst', quota)", ["design"]),
        ("return memo.setdefault('burst', quota)", ["memo"]),
        ("options = None or TABLE; options.setdefault('burst', quota)", ["TABLE"]),
        ("table()['burst'] = quota", ["TABLE"]),
        ("store(TABLE, quota)", ["TABLE"]),
        ("SETTINGS.remember(quota)", ["SETTINGS"]),
        ("return advance()", ["count"]),
        ("return cached().setdefault('burst', quota)", ["cached"]),
        ("seen = ITEMS; seen += [quota]; return seen[0]", ["ITEMS"]),
        ("options = TABLE; options |= {'burst': quota} | options", ["TABLE"]),
        ("return remember('burst', quota)", ["remember"]),
        ("return remember_burst(quota)", ["remember_burst"]),
        ("keep = TABLE.setdefault; return keep('burst', quota)", ["TABLE"]),
        ("return dict.setdefault(TABLE, 'burst', quota)", ["TABLE"]),
        ("heapq.heappush(ITEMS, quota); return ITEMS[0]", ["ITEMS"]),
        ("COUNTS.subtract(burst=quota); return COUNTS['burst']", ["COUNTS"]),
        ("BURST.set(BURST.get(quota)); return BURST.get()", ["BURST"]),
        ("return os.environ.setdefault('BURST', str(quota))", ["os"]),
        ("ITEMS.append(quota); return SAME[0]", ["ITEMS"]),
        ("TABLE.setdefault('burst', quota); return look_up('burst')", ["TABLE"]),
        ("HOLDER[0].append(quota); return HOLDER[0][0]", ["HOLDER"]),
        ("return dict(NESTED)['limits'].setdefault('burst', quota)", ["NESTED"]),
        ("return [part.setdefault('burst', quota) for _, part in NESTED.items()]", ["NESTED"]),
        ("for part in [TABLE]: part.setdefault('burst', quota)", ["TABLE"]),
        ("return Config(TABLE).option('burst', quota)", ["TABLE"]),
        ("return Derived().option('burst', quota)", ["TABLE"]),
        ("return Record(TABLE, []).options.setdefault('burst', quota)", ["TABLE"]),
        ("return types.SimpleNamespace(own=TABLE).own.setdefault('burst', quota)", ["TABLE"]),
        ("new = Builder(); new.parts = TABLE; new.declare(quota); return len(new.parts)", ["TABLE"]),
        ("parts = {}; parts['a'] = TABLE; return parts['a'].setdefault('burst', quota)", ["TABLE"]),
        ("parts = []; parts.append(TABLE); return parts[0].setdefault('burst', quota)", ["TABLE"]),
        ("return dict(own=TABLE)['own'].setdefault('burst', quota)", ["TABLE"]),
        (
            "@dataclasses.dataclass\n    class Local:\n        own: dict\n    Local(TABLE).own.setdefault(1, TABLE[0])",
            ["TABLE"],
        ),
        ("return Config(dict(TABLE)).option('burst', quota)", []),
        ("record = Record(TABLE, []); record.notes.append(quota); return record.options.get('burst')", []),
        ("parts = {}; parts['a'] = TABLE; parts['b'] = quota; return parts['a'].get('burst')", []),
        ("tokens = Machine('m').variable('tokens', init=list(tokens)); tokens[0] = 1 - tokens[0]", []),
        ("total = SIZES[0]; total += quota; base = Settings.base; base += quota", []),
        ("for index, size in enumerate(SIZES): size += index", []),
        ("sizes = SIZES[:]; sizes += [quota]; options = {**NESTED}; options['burst'] = quota", []),
        ("LOG.info(quota); print(SIZES); return look_up(quota) + cached().get(quota) + SIZES.index(quota)", []),
        ("return math.prod(SIZES) + TENTH.limit_denominator(quota) + os.environ.get('BURST', quota)", []),
        ("return quota + TABLE.get('burst', 0) + len(ITEMS) + SETTINGS.read()", []),
        ("options = dict(TABLE); options['burst'] = quota; store(options, quota)", []),
        ("global FIRST; FIRST += 1; ITEMS.append(quota); TABLE['last'] = quota", []),
        ("Builder().declare(SETTINGS.read())", []),
        ("held = Machine('m').scalar('held', bool, init=TABLE['start']); held.next = True", []),
    ],
)
def test_the_places_that_are_written(
    body: str, names: list[str], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "spec.py").write_text(f"{OUTSIDE}\ndef design(quota, memo={{}}, tokens=(1, (2, 3))):\n    {body}")
    script = ModuleType("script")
    monkeypatch.setitem(sys.modules, "script", script)
    exec(compile((tmp_path / "spec.py").read_text(), tmp_path / "spec.py", "exec"), vars(script))  # noqa: S102
    assert [place.name for place in kept_state(script.design)] == names


def test_without_the_source_each_container_counts() -> None:
    names = {}
    exec("TABLE = {}\ndef design(quota):\n    return TABLE.get('burst')", names)  # noqa: S102
    assert [place.name for place in kept_state(names["design"])] == ["TABLE"]
