"""Answers about steps, fresh or remembered, against every state of a small machine."""

import itertools
import random

import pytest

from model.language import Machine, require
from model.lowering.lower import Program, lower
from model.parameters.smt.solving import Deadline
from model.prove.encoding import Encoding, View
from model.prove.strengthen.consecution import Consecution
from model.prove.strengthen.samples import Values
from model.prove.strengthen.shrink import Name
from model.prove.strengthen.steps import GroundSteps
from model.results.node import Node
from model.semantics import Fault, Semantics

VALUES = range(-1, 3)


def three_places() -> Machine:
    """Steps that keep the total, change it by a constant, and change it by what a place holds."""
    m = Machine("places")
    a, b, c = (m.scalar(name, VALUES, init=0) for name in "abc")

    @m.action
    def move() -> None:
        a.next -= 1
        b.next += 1

    @m.action
    def pour() -> None:
        c.next = c + b
        b.next = 0

    @m.action
    def arrive() -> None:
        require(a + b + c + c < 2)
        a.next += 2

    @m.action
    def leave() -> None:
        require(c > a)
        c.next = 0

    return m


def random_condition(program: Program, chance: random.Random) -> Node:
    graph = program.graph
    total = graph.const(chance.randint(-1, 1))
    for _ in range(chance.randint(1, 3)):
        total = chance.choice([graph.add, graph.sub])(total, graph.cell(chance.randrange(3), VALUES, False))
    atom = chance.choice([graph.less, graph.equal])(total, graph.const(chance.randint(-2, 3)))
    return chance.choice([atom, graph.no(atom)])


@pytest.mark.parametrize("solvers", [1, 64])
@pytest.mark.parametrize("seed", range(5))
def test_cores_and_counterexamples_are_right(seed: int, solvers: int, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("model.prove.strengthen.consecution._MAX_SOLVERS", solvers)
    chance, machine = random.Random(seed), three_places()
    program, s = lower(machine), Semantics(machine)
    conditions = [random_condition(program, chance) for _ in range(8)]
    encoding, steps, graph = Encoding(program), GroundSteps(program), program.graph
    consecution = Consecution(encoding, View(encoding.state("0")))
    for number, holds in enumerate(conditions):
        consecution.add(number, holds, graph.either(steps.into(graph.no(holds))), chance.randint(1, 3))
    states = list(itertools.product(VALUES, repeat=3))
    true = {state: {n for n, holds in enumerate(Values(conditions).truth(state)) if holds} for state in states}
    after = {state: [s.fire(i, state) for i in s.instances if s.is_enabled(i, state)] for state in states}
    kinds = set()
    for _ in range(60):
        name = chance.randrange(8)
        among: set[Name] = {name, *chance.sample(range(8), chance.randint(0, 4))}
        breaking = [x for x in states if any(not isinstance(y, Fault) and name not in true[y] for y in after[x])]
        answer = consecution.check(name, among, Deadline(None))
        kinds.add(type(answer))
        if isinstance(answer, frozenset):
            assert answer <= among
            assert not any(answer | {name} <= true[state] for state in breaking)
        else:
            assert answer in breaking
            assert among <= true[answer]
    assert kinds == {frozenset, tuple}


def test_steps_that_keep_a_total_are_not_asked_about() -> None:
    program = lower(three_places())
    graph = program.graph
    total = graph.fold(graph.add, [graph.cell(n, VALUES, False) for n in range(3)])
    assert len(GroundSteps(program).into(graph.equal(total, graph.const(1)))) == len(["arrive", "leave"])
