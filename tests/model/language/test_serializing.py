"""A machine that was written as JSON and read again has the same meaning."""

import json

import pytest
from hypothesis import HealthCheck, given, settings

from model.language import Machine
from model.language.storage.digest import digest
from model.language.storage.serializing import from_nodes, to_nodes
from model.strategies.machines import machines
from specs._support.loading import load_spec
from specs.registry import SHIPPED
from tests.helpers.model import breadth_first

pytestmark = pytest.mark.extended


def read_again(machine, like=None):
    return from_nodes(json.loads(json.dumps(to_nodes(machine))), like or Machine("other"))


@settings(max_examples=25, deadline=None, suppress_health_check=[HealthCheck.too_slow])
@given(machines(40))
def test_a_generated_machine(machine):
    before, after = breadth_first.explore(machine), breadth_first.explore(read_again(machine))
    assert (after.distance, after.transitions, after.fired) == (before.distance, before.transitions, before.fired)


@pytest.mark.extended(cases=2)
@pytest.mark.parametrize("spec", SHIPPED)
def test_a_bundled_spec(spec):
    machine = load_spec(spec)
    again = read_again(machine, machine)
    assert to_nodes(read_again(again, machine)) == to_nodes(again)
    assert (again.views, again.picture_function) == (machine.views, machine.picture_function)
    assert digest(again) == digest(machine)


@pytest.mark.parametrize(("folder", "stored"), [("clone", "specs/mine.py"), ("elsewhere", "mine.py")])
def test_no_absolute_path_is_stored(tmp_path, monkeypatch, folder, stored):
    file = tmp_path / "clone" / "specs" / "mine.py"
    file.parent.mkdir(parents=True)
    file.write_text("import gangproof\nmine = gangproof.vary('gang').add_guard('submit', lambda: True)\n")
    (tmp_path / folder).mkdir(exist_ok=True)
    monkeypatch.chdir(tmp_path / folder)
    machine = load_spec(f"{file}:mine")
    text = json.dumps(to_nodes(machine))
    assert tmp_path.name not in text
    assert json.dumps(stored) in text
    assert read_again(machine, machine).actions[0].guards[-1].at == machine.actions[0].guards[-1].at
