"""The text of an action means what plain Python computes from it, or the spec is refused with its line."""

import itertools
import random
import re

import pytest
from hypothesis import given, settings

from model.explain.listing import listing
from model.explain.stepping import Run
from model.explore import Exploration
from model.language import SpecError
from model.language.storage.digest import digest
from model.semantics import Fault, Semantics
from tests.helpers.model import breadth_first, concrete
from tests.helpers.model.peers_agreement import expected
from tests.helpers.model.source_texts import bodies, body_from, spec_text, working_copy_from
from tests.helpers.samples import example_count
from tests.model.export.test_peers import PEERS

pytestmark = pytest.mark.extended

STATES = [
    {"x": 0, "y": 1, "held": [2, 0, 1], "owner": 1, "marked": [], "line": [2, 0]},
    {"x": 3, "y": 0, "held": [0, 0, 3], "owner": 2, "marked": [0, 2], "line": []},
    {"x": 1, "y": 2, "held": [1, 2, 1], "owner": 0, "marked": [1], "line": [1, 2, 0]},
]


def built(body):
    """Return the machine, or None if the language names a line instead."""
    names = {}
    exec(compile(spec_text(body), "generated.py", "exec"), names)  # noqa: S102
    try:
        machine = names["spec"]()
    except SpecError as error:
        refusal = error
    else:
        # An unused name is a slip too, but it cannot excuse a wrong successor.
        doubts = [each for each in machine.warnings if "never used" not in each]
        assert all(re.match(r"generated.py:\d+: ", each) for each in doubts)
        return None if doubts else machine
    assert refusal.at.file == "generated.py"
    assert refusal.__cause__ is None, refusal
    return None


def raw(state, is_done, interpreter):
    jobs, line = range(3), state["line"]
    ahead = [a in line and b in line[line.index(a) :] for a, b in itertools.product(jobs, jobs)]
    flags = [*(j == state["owner"] for j in jobs), *(j in state["marked"] for j in jobs), *ahead, is_done]
    cells = (state["x"], state["y"], *state["held"], *map(int, flags))
    return cells + (0,) * (len(interpreter.cells) - len(cells))  # no index was none


def compare(body):
    """Return what became of each step."""
    if (machine := built(body)) is None:
        return []
    interpreter, code, outcomes = Semantics(machine), concrete.compiled(body), []
    for state, k in itertools.product(STATES, range(3)):
        before, instance = raw(state, False, interpreter), interpreter.instances[k]
        found = interpreter.fire(instance, before) if interpreter.is_enabled(instance, before) else "disabled"
        found = found.kind.value if isinstance(found, Fault) else found
        wanted = concrete.successor_of(code, state, k)
        allowed = wanted.split(" or ") if isinstance(wanted, str) else [raw(wanted, True, interpreter)]
        assert found in allowed, f"\n{body}\n{state} {k}"
        outcomes.append(wanted if isinstance(wanted, str) else "successor")
    return outcomes


@pytest.mark.slow
@pytest.mark.no_cover
@settings(max_examples=example_count(250), deadline=None)
@given(bodies(has_locals=False))
def test_names_helpers_conditions_and_loops(body):
    compare(body)


@pytest.mark.slow
@pytest.mark.no_cover
@settings(max_examples=example_count(120), deadline=None)
@given(bodies())
def test_local_values_nested_loops_and_late_guards(body):
    compare(body)


@pytest.mark.slow
@settings(max_examples=example_count(200, full=9000), deadline=None)
@given(bodies())
def test_many_more_bodies(body):
    compare(body)


def test_working_copies():
    bodies = [working_copy_from(random.Random(seed)) for seed in range(120)]
    accepted = [body for body in bodies if compare(body)]
    assert len(accepted) >= 5
    assert all("left = local(x)" in body for body in accepted)


def test_most_bodies_are_accepted_and_have_successors():
    outcomes = [compare(body_from(random.Random(seed))) for seed in range(40)]
    assert sum("successor" in each for each in outcomes) >= 24
    assert any("disabled" in each for each in outcomes)


def machines(seeds):
    return filter(None, (built(body_from(random.Random(seed))) for seed in seeds))


@pytest.mark.parametrize(
    "seeds", [range(12), pytest.param(range(12, example_count(40, full=200)), marks=pytest.mark.slow)]
)
def test_the_explorer_and_the_explanations_agree(seeds):
    found = list(machines(seeds))
    assert len(set(map(digest, found))) == len({listing(each).text() for each in found}) == len(found)
    for machine in found:
        assert set(map(tuple, Exploration(machine).states.tolist())) == set(breadth_first.explore(machine).distance)
        run = Run.start(machine)
        assert bool(run.why_not("act", "job1").reasons) == ("act(job1)" not in run.enabled())


@pytest.mark.peers
@pytest.mark.subset(2)
@pytest.mark.parametrize("peer", PEERS)
@pytest.mark.parametrize("seed", [0, 10, *(pytest.param(seed, marks=pytest.mark.slow) for seed in range(20, 80, 10))])
def test_spin_and_tlc_agree(seed, peer, tmp_path):
    machine = next(each for each in machines(itertools.count(seed)) if "afterwards" in repr(each.actions[0].guard))
    assert PEERS[peer](machine, expected(machine), tmp_path) is None


def test_an_error_inside_a_context_manager_of_the_language_names_the_users_line():
    assert built("owner.next = successor(owner, wrap=True)\nline.append(owner)") is None
