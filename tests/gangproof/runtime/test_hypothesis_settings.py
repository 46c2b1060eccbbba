"""`assert_conforms` follows Hypothesis's seed, budget and example database."""

import functools
import os
import shutil
import subprocess
import sys

import hypothesis
import pytest
from hypothesis import Phase, given, settings
from hypothesis import strategies as st
from hypothesis.database import InMemoryExampleDatabase

import gangproof
from gangproof.designs.drivers import hypothesis_settings
from gangproof.testing import assert_conforms
from tests.helpers.gangproof.drivers import EXAMPLE, Driver, LostWakeUp
from tests.helpers.samples import PROFILE

pytestmark = pytest.mark.extended


@pytest.fixture
def use_settings():
    def use(**changes):
        settings.register_profile("of_this_test", settings.get_profile("default"), derandomize=False, **changes)
        settings.load_profile("of_this_test")

    yield use
    settings.load_profile(PROFILE)


def entries(database):
    return [value for values in database.data.values() for value in values]


def switchable():
    """Return a driver whose bug can be repaired without a change of its name."""

    def driver(size, nodes, capacity, quota):
        return driver.version(size, nodes, capacity, quota)

    driver.version = LostWakeUp
    return driver


@pytest.mark.slow
def test_a_failure_is_tried_first_until_it_is_repaired(use_settings):
    use_settings(database=(database := InMemoryExampleDatabase()))
    driver = switchable()
    with pytest.raises(AssertionError):
        assert_conforms("gang", driver, apps=3, inputs=300)
    assert len(entries(database)) == 1

    with pytest.raises(AssertionError, match="example database"):
        assert_conforms("gang", driver, apps=3, inputs=1)
    assert assert_conforms("gang", driver, apps=3, inputs=1, seed=0)
    assert assert_conforms("gang", driver, apps=4, inputs=1)

    driver.version = Driver
    assert not hypothesis_settings.fuzz_with_settings("gang", driver, {"apps": 3, "time_limit": 0})
    assert len(entries(database)) == 1
    assert assert_conforms("gang", driver, apps=3, inputs=300).inputs == 300
    assert not entries(database)


def test_another_driver_in_the_same_test_keeps_the_failure(use_settings):
    def make(base, size, nodes, capacity, quota):
        return base(size, nodes, capacity, quota)

    use_settings(database=(database := InMemoryExampleDatabase()))
    with pytest.raises(AssertionError):
        assert_conforms("gang", functools.partial(make, LostWakeUp), apps=3, inputs=300)
    assert_conforms("gang", functools.partial(make, Driver), apps=3, inputs=30)
    assert len(entries(database)) == 1


def test_a_damaged_entry_is_dropped_and_reuse_can_be_turned_off(use_settings):
    use_settings(database=(database := InMemoryExampleDatabase()), phases=[Phase.generate])
    with pytest.raises(AssertionError):
        assert_conforms("gang", LostWakeUp, apps=3, inputs=300)
    assert assert_conforms("gang", LostWakeUp, apps=3, inputs=1)

    use_settings(database=database)
    (values,) = database.data.values()
    values.clear()
    values.add(b"\xff{")
    assert assert_conforms("gang", LostWakeUp, apps=3, inputs=1)
    assert not entries(database)


@pytest.mark.parametrize(("examples", "given_inputs", "sent"), [(5, None, 100), (250, None, 250), (250, 40, 40)])
def test_a_profile_raises_the_budget_but_never_lowers_it(examples, given_inputs, sent, use_settings, monkeypatch):
    monkeypatch.setattr(hypothesis_settings, "default_inputs", lambda _: 100)
    use_settings(max_examples=examples, database=None)
    assert assert_conforms("gang", Driver, apps=3, inputs=given_inputs).inputs == sent


def test_a_test_of_hypothesis_keeps_its_budget_and_its_database(monkeypatch):
    calls = []
    monkeypatch.setattr(hypothesis_settings, "fuzz_driver", lambda *_, **keywords: calls.append(keywords) or True)

    @settings(max_examples=1000, derandomize=False, database=InMemoryExampleDatabase())
    @given(st.just(3))
    def inner(apps):
        assert_conforms("gang", Driver, apps=apps)

    inner()
    assert calls == [{"seed": 0, "apps": 3}]


@pytest.mark.slow
def test_only_the_assertion_follows_the_forced_seed(monkeypatch):
    plain = gangproof.fuzz_driver("gang", Driver, apps=3, inputs=300)
    assert assert_conforms("gang", Driver, apps=3, inputs=300).covered == plain.covered
    monkeypatch.setattr(hypothesis.core, "global_force_seed", "any text")
    assert assert_conforms("gang", Driver, apps=3, inputs=300).covered != plain.covered
    assert assert_conforms("gang", Driver, apps=3, inputs=300, seed=0).covered == plain.covered
    assert gangproof.fuzz_driver("gang", Driver, apps=3, inputs=300).covered == plain.covered


USERS_TEST = """
from driver import LostWakeUp
from gangproof.designs.drivers import hypothesis_settings
from gangproof.testing import assert_conforms

def test_mine(monkeypatch):
    fuzz_driver = hypothesis_settings.fuzz_driver

    def printing_the_seed(*arguments, **keywords):
        result = fuzz_driver(*arguments, **keywords)
        print("seed", result.seed)
        return result

    monkeypatch.setattr(hypothesis_settings, "fuzz_driver", printing_the_seed)
    assert_conforms("gang", LostWakeUp, apps=3)
"""


@pytest.mark.slow
def test_under_pytest_the_seed_is_followed_and_the_failure_outlives_the_process(tmp_path):
    for name in ("driver.py", "scheduler.py"):
        shutil.copy(EXAMPLE / name, tmp_path)
    (tmp_path / "test_mine.py").write_text(USERS_TEST)
    environment = {name: value for name, value in os.environ.items() if name not in ("CI", "GITHUB_ACTIONS")}

    def output(*options):
        command = [sys.executable, "-m", "pytest", "-q", "-p", "no:cacheprovider", *options]
        done = subprocess.run(command, cwd=tmp_path, env=environment, capture_output=True, text=True, check=False)
        assert done.returncode == 1, done.stdout
        return done.stdout

    first = output("--hypothesis-seed=77")
    assert "seed 77" in first
    assert "example database" not in first
    assert "example database" in output()
