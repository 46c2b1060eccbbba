"""A test without sizes finds the bugs that need other sizes, and blames no driver for a value that it does not take."""

import json
import random
import shlex
import sys
from pathlib import Path

import jsonschema
import pytest

import gangproof
from model.language import Machine, require
from tests.helpers.gangproof.drivers import Driver
from tests.helpers.gangproof.quota import Right, quota_spec
from tests.helpers.paths import ROOT

pytestmark = pytest.mark.extended


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def fuzz(driver, spec=quota_spec, **keywords):
    return gangproof.fuzz_driver(spec, driver, **{"inputs": 1500, "draws": 20, **keywords})


def with_rule(fits):
    return type("Faulty", (Right,), {"fits": fits})


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    ("fits", "gangs", "length"),
    [
        pytest.param(lambda self, sizes: sum(sizes) < self.quota, 2, 1, id="an exact fit"),
        pytest.param(lambda self, sizes: sum(sizes) <= (self.quota or 99), 2, 1, id="a zero"),
        pytest.param(lambda self, sizes: sum(sizes[-2:]) <= self.quota, 3, 3, id="three gangs"),
    ],
)
def test_a_bug_at_other_sizes_is_found_shrunk_and_replayed(fits, gangs, length):
    faulty = with_rule(fits)
    assert fuzz(faulty, draws=0, inputs=300)
    result = fuzz(faulty, output="run.json")
    assert result.parameters["gangs"] <= gangs
    assert len(result.failure.exchanges) <= length + 1
    assert gangproof.fuzz_driver(quota_spec, faulty, replay="run.json").failure.message == result.failure.message
    assert gangproof.fuzz_driver(quota_spec, Right, replay="run.json").outcome == "passed"


@pytest.mark.slow
def test_the_shortest_call_draws_and_a_given_number_does_not():
    result = gangproof.fuzz_driver(quota_spec, Right, inputs=4000)
    assert (result.outcome, result.inputs) == ("passed", 4000)
    assert result.draws.sets >= 3
    assert result.draws.fixed == ("counts_launching",)
    assert f"gangs={result.draws.ranges['gangs']}" in str(result)
    schema = json.loads((ROOT / "gangproof/schemas/fuzz_driver.json").read_text())
    jsonschema.validate(gangproof.to_json(result), schema)
    given = gangproof.fuzz_driver(quota_spec, Right, inputs=1000, quota=5)
    assert given.draws is None
    assert "size=2,3 quota=5" in " ".join(str(given).split())


def test_a_given_number_stays_in_drawn_sets():
    assert fuzz(Right, quota=5, draws=4, inputs=400).draws.ranges.keys() == {"gangs", "size"}


def test_a_value_that_the_driver_has_in_its_code_stays_fixed():
    result = fuzz(lambda size: Right(size, 4))
    assert result.outcome == "passed"
    assert "quota" in result.draws.fixed


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("urgent", [("allocate",), ()])
def test_gangs_are_drawn_without_being_taken_but_nodes_are_not(urgent):
    kind = type("Kind", (Driver,), {"urgent": urgent})
    result = fuzz(lambda size, capacity, quota: kind(size, 2, capacity, quota), "gang", draws=8)
    assert (result.outcome, result.draws.fixed) == ("passed", ("nodes",))
    assert "apps" in result.draws.ranges


def test_a_count_that_also_sets_a_limit_stays_fixed():
    def spec(gangs: int = 2):
        return quota_spec(gangs, size=2, quota=gangs)

    result = fuzz(lambda: Right([2] * 8, 2), spec)
    assert (result.outcome, result.draws.fixed) == ("passed", ("gangs",))


def test_a_driver_that_takes_only_one_number_gets_no_list():
    def spec(gangs: int = 2, size: int | tuple[int, ...] = 2):
        return quota_spec(gangs, size)

    result = fuzz(lambda size: Right([size] * 8, 4), spec, draws=8)
    assert (result.outcome, result.draws.uniform) == ("passed", ("size",))


def test_a_set_that_the_driver_refuses_is_left_out_and_named():
    def picky(size, quota):
        if quota < 3:
            raise ValueError("too small for me")
        return Right(size, quota)

    result = fuzz(picky)
    assert result.outcome == "passed"
    assert result.draws.ranges["quota"].startswith("3..")
    assert "too small for me" in " ".join(str(result).split())


def test_a_bad_reply_at_a_drawn_set_is_not_skipped():
    class Garbling(Right):
        def perform(self, action, gang):
            return [("oops",)] if len(self.phase) > 2 else list(super().perform(action, gang))

    with pytest.raises(gangproof.UserError, match=r"with gangs=.*'oops'"):
        fuzz(Garbling)


def test_a_set_that_lacks_an_observed_cell_is_skipped():
    class TwoGangs(Right):
        def observed(self):
            return {} if "gang2" in self.phase else {"phase[gang2]": "NEW"}

    result = fuzz(TwoGangs)
    assert result.outcome == "passed"
    assert "phase[gang2]" in result.draws.why_skipped


def test_a_crash_at_the_start_of_a_drawn_set_is_a_failure():
    result = fuzz(lambda size, quota: Right(size, quota + 0 // quota))
    assert (result.outcome, result.changed) == ("violated", {"quota": 0})


def test_a_switch_that_the_driver_takes_is_drawn():
    result = fuzz(lambda size, quota, counts_launching: Right(size, quota))
    assert (result.outcome, result.changed) == ("violated", {"counts_launching": False})


PROGRAM = """
import json, sys
for request in map(json.loads, sys.stdin):
    if "start" in request:
        size, quota, phase = request["start"]["size"], {quota}, {{}}
        print(json.dumps({{"inputs": ["submit", "pods_up", "finish"], "urgent": ["admit"]}}), flush=True)
        continue
    gang, steps = request["arguments"][0], []
    phase[gang] = request["action"]
    for name in phase:
        used = sum(size[int(other[4:]) - 1] for other in phase if other == name or phase[other] in ("admit", "pods_up"))
        if phase[name] == "submit" and used {fits} quota:
            phase[name] = "admit"
            steps.append(["admit", name])
    print(json.dumps({{"steps": steps}}), flush=True)
"""


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    ("quota", "fits", "outcome", "is_fixed"),
    [('request["start"]["quota"]', "<", "violated", False), ("4", "<=", "passed", True)],
)
def test_a_program_is_blamed_only_for_the_values_that_it_reads(quota, fits, outcome, is_fixed):
    Path("mine.py").write_text(PROGRAM.format(quota=quota, fits=fits))
    result = fuzz(f"exec:{shlex.quote(sys.executable)} -S mine.py", draws=12, inputs=1000)
    assert (result.outcome, "quota" in result.draws.fixed) == (outcome, is_fixed)


@pytest.mark.extended(only=["violated"])
@pytest.mark.parametrize(("quota", "outcome"), [(lambda given: 4, "passed"), (lambda given: given or 9, "violated")])
def test_replies_that_depend_on_chance_do_not_show_that_a_value_is_read(quota, outcome):
    chance = random.Random(1)  # as the order of a map in Go, it does not follow the seed of a run

    class Shuffling(Right):
        def __init__(self, **given):
            super().__init__(given["size"], quota(given["quota"]))

        def observed(self):
            return {f"phase[{gang}]": "DONE" for gang in self.phase if self.is_done(gang) and chance.random() < 0.5}

        def is_done(self, gang):
            return self.phase[gang] == "DONE"

    result = fuzz(Shuffling)
    assert (result.outcome, "quota" in result.draws.fixed) == (outcome, outcome == "passed")


def counting(limit: int = 2) -> Machine:
    """At a limit of 0, its first step leaves the range."""
    m = Machine("counting")
    count = m.scalar("count", range(limit + 1), init=0)

    @m.action
    def add():
        require((count == 0) | (count < limit))
        count.next = count + 1

    @m.action
    def reset():
        count.next = 0

    return m


class Counter:
    inputs = ("add", "reset")

    def __init__(self, limit):
        self.count = 0

    def perform(self, action):
        self.count = self.count + 1 if action == "add" else 0

    def observed(self):
        return {"count": self.count}


def test_an_error_in_the_spec_at_a_drawn_zero_counts():
    result = fuzz(Counter, counting, draws=8, inputs=400)
    assert result.outcome == "violated"
    assert result.failure.is_error_in_spec
    assert fuzz(Counter, counting, draws=0).outcome == "passed"


def test_the_headline_blames_the_spec_for_its_own_error():
    for keywords in ({"limit": 0}, {"replay": gangproof.check(counting, limit=0)}):
        text = " ".join(str(fuzz(Counter, counting, draws=0, **keywords)).split())
        assert "the spec itself has an error: in add(), count becomes 1" in text


def test_a_saved_value_that_the_driver_does_not_take_is_refused():
    fuzz(lambda size, quota: Right(size, quota or 9), output="run.json")
    with pytest.raises(gangproof.UserError, match="does not take quota"):
        gangproof.fuzz_driver(quota_spec, lambda size: Right(size, 4), replay="run.json")


def test_draws_need_a_function():
    with pytest.raises(gangproof.UserError, match="draws"):
        fuzz(Right, quota_spec())
