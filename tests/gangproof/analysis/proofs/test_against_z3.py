"""Every answer of CP-SAT in the proofs is checked by z3, on clusters where memory in bytes is the tight resource."""

from collections import Counter
from random import Random

import pytest
import z3

from gangproof.analysis.profiles.registry import profile_of
from gangproof.analysis.proofs import program
from gangproof.analysis.proofs.remaining import Remaining
from gangproof.analysis.proofs.solver import Solver
from gangproof.analysis.verification.budget import Budget
from reference.cluster import Application, Cluster, Node, Queue, QueueTree, Resources, TaskGroup
from solver_placement import engine
from tests.helpers.gangproof.provers import prover_of
from tests.helpers.gangproof.small_clusters import with_spare_node
from tests.helpers.samples import example_count
from tests.helpers.solver_placement.real_amounts import ALLOCATABLE, Requests

SYSTEMS = ("yunikorn", "yunikorn", "volcano", "kubernetes")


def short_of_memory(seed):
    chance = Random(seed)
    capacity = chance.choice(ALLOCATABLE["memory"])
    requests = Requests(chance, capacity)
    divisor = chance.choice((1, 2, 2, 3))
    nodes = tuple(
        Node(f"n{number}", Resources(vcore=64_000, memory=capacity - chance.choice((0, 12_288)), pods=110))
        for number in range(chance.randint(2, 5))
    )

    def queue(name):
        return Queue(name, Resources(memory=capacity + 2 * requests.draw()) if chance.randrange(2) else Resources())

    def group(name):
        return TaskGroup(name, chance.randint(1, 3), Resources(vcore=1000, memory=requests.draw() // divisor))

    gangs = tuple(
        Application(f"a{number}", chance.choice(("root.a", "root.b")), tuple(map(group, chance.choice(("g", "gh")))))
        for number in range(chance.randint(2, 4))
    )
    cluster = Cluster(
        nodes,
        QueueTree(Queue("root", children=(queue("root.a"), queue("root.b")))),
        gangs,
        system=SYSTEMS[seed % len(SYSTEMS)],
    )
    return with_spare_node(cluster) if cluster.system == "yunikorn" else cluster


def ask_the_solver(cluster):
    """Ask about every gang, although counting would clear many of them first."""
    prover = prover_of(cluster)
    names = list(cluster.gangs())
    solver = Solver(Remaining(prover._model, prover._rules, prover.victims, names, set()), [])
    solver.has_holders(solver.lacking(Budget(600, 0)), 2, Budget(600, 0))


def in_z3(model):
    """Return the variables and a solver with the constraints of a CP-SAT model."""
    solver = z3.SolverFor("QF_LIA")
    solver.set(rlimit=3_000_000)
    variables = [z3.Int(f"x{index}") for index in range(len(model.proto.variables))]

    def within(value, domain):
        least, most = domain
        return z3.And(value >= least, value <= most)

    def literal(index):
        return variables[index] == 1 if index >= 0 else variables[~index] == 0

    for variable, declared in zip(variables, model.proto.variables, strict=True):
        solver.add(within(variable, declared.domain))
    for row in model.proto.constraints:
        if row.has_linear():
            terms = [
                factor * variables[index] for factor, index in zip(row.linear.coeffs, row.linear.vars, strict=True)
            ]
            holds = within(z3.Sum([z3.IntVal(0), *terms]), row.linear.domain)
        elif row.has_bool_or():
            holds = z3.Or([*map(literal, row.bool_or.literals)])
        else:
            assert row.has_bool_and()
            holds = z3.And([*map(literal, row.bool_and.literals)])
        solver.add(z3.Implies(z3.And([*map(literal, row.enforcement_literal)]), holds))
    return variables, solver


@pytest.mark.extended
@pytest.mark.parametrize(
    "seeds",
    [
        pytest.param(range(30), marks=pytest.mark.extended),
        pytest.param(range(30, example_count(70, full=400)), marks=pytest.mark.slow),
    ],
    ids=str,
)
def test_z3_confirms_each_infeasibility_and_each_solution(seeds, monkeypatch):
    solve = engine.solve
    confirmed = Counter()

    def checked(model, attempt):
        found = solve(model, attempt)
        assert found.outcome is not engine.Outcome.NOTHING or found.work, "the model is too large"
        variables, solver = in_z3(model)
        solver.add([variable == value for variable, value in zip(variables, found.values, strict=False)])
        if found.outcome is not engine.Outcome.NOTHING:
            answer = solver.check()
            assert answer != (z3.unsat if found.values else z3.sat)
            confirmed[str(answer)] += 1
        return found

    monkeypatch.setattr(program, "solve", checked)
    monkeypatch.setattr(engine, "solve", checked)
    for seed in seeds:
        print("seed", seed)
        cluster = short_of_memory(seed)
        ask_the_solver(cluster)
        if arrivals := profile_of(cluster.system).arrivals:
            arrivals(cluster).blocked_gangs(2)
    assert min(confirmed["sat"], confirmed["unsat"]) > len(seeds) // 3
    assert confirmed["unknown"] <= confirmed["unsat"] // 10
