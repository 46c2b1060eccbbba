"""Invariants that are generalised from all reachable states."""

import itertools
from pathlib import Path

import numpy as np
import pytest
from hypothesis import given

from model.explore import Exploration
from model.language import Expr, Machine, implies, one_of, require
from model.lowering.lower import lower
from model.parameters.smt.solving import Deadline
from model.prove import prove
from model.prove.certificate.check import Answer, check_certificate
from model.prove.certificate.making import write_certificate
from model.prove.certificate.read import read_certificate
from model.prove.claims import claims
from model.prove.encoding import Encoding
from model.prove.needs import ProofLimits
from model.prove.strengthen import infer
from model.prove.strengthen.reachable import ReachableLearner, Separator
from model.prove.strengthen.samples import States, Values
from model.prove.strengthen.vocabulary import plain_atoms
from model.results.verdict import Outcome
from model.semantics import Fault, Semantics
from model.strategies import machines
from tests.helpers.model.breadth_first import explore
from tests.helpers.model.few_examples import a_few

pytestmark = pytest.mark.no_cover


def orbit() -> Machine:
    """x visits 11 scattered values of a domain that is too large to have an atom for each value."""
    m = Machine("orbit")
    x = m.scalar("x", range(-7, 82), init=-6)

    @m.action
    def double() -> None:
        x.next = (x + 7) * 2 % 89 - 7

    @m.always
    def avoids_forty() -> Expr:
        return x != 40

    return m


def learner(machine: Machine, states: States) -> ReachableLearner:
    program = lower(machine)
    violated = explore(machine).violated
    holding = [c for c in claims(program) if not c.is_goal and c.name not in violated]
    atoms = plain_atoms(program, holding)
    return ReachableLearner(Encoding(program), holding, atoms, states, Deadline(None))


def test_a_cube_holds_in_its_state_and_in_no_reachable_one() -> None:
    machine = orbit()
    atoms, states = plain_atoms(lower(machine), []), Exploration(machine).states
    separator, values = Separator(atoms, states), Values(atoms)
    for x in range(-7, 82):
        cube = separator.cube((x,))
        assert (cube is None) == (x in states)
        if cube is not None:
            inside = [y for y in (x, *states[:, 0]) if all(values.truth((y,))[n // 2] != n % 2 for n in cube)]
            assert inside == [x]


@pytest.mark.extended
@a_few(8)
@given(machines(100))
def test_the_invariant_is_inductive_for_the_interpreter(machine: Machine) -> None:
    states = Exploration(machine).states
    if not len(states):
        return
    found = learner(machine, states)
    learned = found.learn(10**6)
    assert learned is not None
    clauses = [Values(lemma.clauses[0]) for lemma in learned.lemmas.values()]
    bad = Values([c.state for c in claims(lower(machine)) if c.state is not None and c.name in learned.needs])

    def holds(state: tuple[int, ...]) -> bool:
        return all(clause.truth(state).any() for clause in clauses) and not bad.truth(state).any()

    assert all(holds(tuple(state)) for state in states.tolist())
    s = Semantics(machine)
    every = itertools.product(*(machine.values(cell.variable.domain) for cell in machine.cells()))
    for state in filter(holds, itertools.islice(every, 300)):
        after = (s.fire(i, state) for i in s.instances if s.is_enabled(i, state))
        assert all(isinstance(each, Fault) or holds(each) for each in after)


def test_learning_pauses_and_continues() -> None:
    found = learner(orbit(), Exploration(orbit()).states)
    assert found.learn(1) is None
    assert found.learn(100) is not None


def test_an_explorer_that_loses_a_state_yields_no_proof() -> None:
    with pytest.raises(AssertionError, match="steps"):
        learner(orbit(), Exploration(orbit()).states[:3]).learn(100)


def test_an_explorer_that_loses_an_initial_state_yields_no_proof() -> None:
    m = Machine("starts")
    x = m.scalar("x", range(4), init=one_of(0, 2))

    @m.action
    def up() -> None:
        require(x != 0)
        x.next += 1

    @m.always
    def small() -> Expr:
        return x < 3

    program = lower(m)
    asked = [c for c in claims(program) if c.name == "small"]
    atoms = plain_atoms(program, asked)
    with pytest.raises(AssertionError, match="initial"):
        ReachableLearner(Encoding(program), asked, atoms, np.array([[0]]), Deadline(None)).learn(100)


@pytest.fixture
def no_short_lemmas(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(infer, "_SHORT_LEMMAS", -1)


@pytest.mark.extended
@pytest.mark.usefixtures("no_short_lemmas")
def test_the_certificate_carries_the_invariant(tmp_path: Path) -> None:
    proof = prove(orbit(), most_k=1)
    assert proof.outcome is Outcome.HOLDS
    assert "all 11 reachable states" in proof["avoids_forty"].verdict.how
    write_certificate(orbit(), proof, tmp_path / "orbit.smt2")
    checked = check_certificate(read_certificate(tmp_path / "orbit.smt2"), orbit())
    assert (checked.answer, checked.lemmas) == (Answer.VERIFIED, len(proof["avoids_forty"].lemmas))


@pytest.mark.extended
def test_an_incomplete_exploration_is_not_taken_for_the_reachable_set() -> None:
    machine = orbit()
    [x] = machine.variables

    @machine.always
    def avoids_the_last() -> Expr:
        return x != 38

    proof = prove(machine, most_k=1, length=2, samples=3)
    assert proof["avoids_the_last"].verdict.outcome is Outcome.UNKNOWN
    assert prove(machine, most_k=1, length=2)["avoids_the_last"].verdict.outcome is Outcome.VIOLATED


def test_a_limit_on_atoms_applies_only_if_given() -> None:
    assert prove(orbit(), most_k=1, limits=ProofLimits(atoms=2)).outcome is Outcome.UNKNOWN


@pytest.mark.extended
def test_a_premise_that_no_reachable_state_satisfies_is_vacuous() -> None:
    machine = orbit()
    [x] = machine.variables

    @machine.always
    def forty_is_large() -> Expr:
        return implies(x == 40, x > 9)  # type: ignore[operator]

    assert prove(machine, most_k=1)["forty_is_large"].verdict.outcome is Outcome.VACUOUS
