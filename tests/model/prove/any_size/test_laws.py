"""The laws about sums, maps and sizes are true in random states of small sorts, by brute force."""

import itertools
import random

import pytest
import z3

from model.language import Machine, Quantified, Sort, all_, any_, count_, ite, max_, sum_
from model.language.terms.types import BOOL
from model.language.terms.variables import Parameter
from model.parameters.smt.signature import Known, Signature
from model.parameters.smt.solving import Deadline
from model.prove.any_size.logic.ground import Ground
from model.prove.any_size.logic.obligations import Obligations
from model.prove.any_size.logic.sums import Sums
from model.prove.any_size.logic.termwise import comparisons
from model.semantics import Semantics
from tests.helpers.samples import example_count

pytestmark = pytest.mark.no_cover


class Job(Sort):
    """A job."""


class Queue(Sort):
    """A queue."""


class World:
    """A random state. ``numbers`` are expressions about the jobs ``a`` and ``b``, which may be the same."""

    def __init__(self, chance: random.Random) -> None:
        self.machine = m = Machine("world")
        jobs, queues = chance.randint(1, 5), chance.randint(1, 3)
        m.sort(Job, jobs)
        m.sort(Queue, queues)
        self.maps = {name: [chance.randrange(queues) for _ in range(jobs)] for name in ("home", "spare")}
        home, spare = (m.mapping(name, Job, Queue, images) for name, images in self.maps.items())
        self.need = need = m.constant("need", Job, [chance.randint(0, 3) for _ in range(jobs)])
        debt = m.variable("debt", Job, range(-2, 3), init=0)
        pods = m.variable("pods", (Job, Queue), range(3), init=0)
        limit = m.variable("limit", Queue, range(-1, 3), init=0)
        is_open = m.variable("is_open", Queue, bool, init=False)

        @m.action
        def look(a: Job, b: Job) -> None:
            self.symbols = (a, b)
            self.numbers = [
                sum_(debt[j] for j in Job),
                sum_(pods[j, q] for j in Job for q in Queue),
                sum_(ite(home[j] == home[a], debt[j], 0) for j in Job),
                sum_(limit[home[j]] for j in Job),
                sum_(max_(pods[j, q] for q in Queue) for j in Job),
                count_(is_open[home[j]] & (home[j] != spare[j]) for j in Job),
                count_(debt[j] < debt[k] for j in Job for k in Job),
                count_(any_(ite(j == a, is_open[q], pods[j, q] > 1) for q in Queue) for j in Job),
                count_(all_((home[j] == q) == is_open[q] for q in Queue) for j in Job),
                count_(any_((home[j] != q) & is_open[q] for q in Queue) for j in Job),
                (count_(debt[j] > 0 for j in Job) - 2 * sum_(debt[j] for j in Job) + 1) * need[b],
                sum_(need[a] for _ in Queue) + debt[a] * debt[b],
                limit[spare[b]] + 1,
                sum_((ite(is_open[q], pods[a, q], 2) - limit[q] + 1) * (need[a] - 2) for q in Queue),
            ]
            debt[a] = sum(self.numbers)

        self.state = tuple(chance.choice(m.values(cell.variable.domain)) for cell in m.cells())
        self.places = {symbol.uid: chance.randrange(jobs) for symbol in self.symbols}
        self.semantics = Semantics(m)
        known = Known({"jobs": Parameter("jobs", (), {})}, {"jobs": (1, None)}, sizes={Job: "jobs"})
        self.signature = Signature(m, open=frozenset({"need", "parameter jobs"}), known=known)
        self.elements = {sort: [self.signature.element(n, sort) for n in d.names] for sort, d in m.sorts.items()}

    def facts(self):
        """The true value of every cell, constant and counter that has been mentioned."""
        signature, elements = self.signature, self.elements
        for sort, pool in elements.items():
            other = signature.element("other", sort)
            yield z3.And(z3.Distinct(pool), z3.ForAll(other, z3.Or([other == element for element in pool])))
        yield signature.function("parameter jobs", [], False) == len(elements[Job])
        yield from (signature.switch(end) for ends in signature.ends.values() for end in ends)
        for place, job in enumerate(elements[Job]):
            yield signature.function("need", [job], False) == self.need.values[place,]
            for name, images in self.maps.items():
                yield z3.Function(name, job.sort(), signature.sorts[Queue])(job) == elements[Queue][images[place]]
        for cell, raw in zip(self.machine.cells(), self.state, strict=True):
            at = [elements[sort][place] for sort, place in zip(cell.variable.sorts, cell.indices, strict=True)]
            is_flag = cell.variable.domain is bool
            yield signature.function(cell.variable.name, at, is_flag) == (bool(raw) if is_flag else raw)
        for expr, name in signature._names.values():
            if isinstance(expr, Quantified) and expr.type != BOOL:
                for chosen in itertools.product(*(enumerate(elements[type(symbol)]) for symbol in name.free)):
                    env = {symbol.uid: place for symbol, (place, _) in zip(name.free, chosen, strict=True)}
                    term = signature.function(name.text, [element for _, element in chosen], False)
                    yield term == self.semantics.evaluate(expr, self.state, env)


@pytest.mark.extended
@pytest.mark.parametrize("seed", range(example_count(8, full=60)))
def test_no_law_contradicts_a_real_state(seed: int) -> None:
    chance = random.Random(seed)
    world = World(chance)
    sums = Sums(Obligations(world.signature, Deadline(None)).prove, open=world.signature.open)
    ground = Ground(world.signature)
    env = {symbol.uid: ground.elements.new(Job, symbol.name) for symbol in world.symbols}
    said = [env[uid] == world.elements[Job][place] for uid, place in world.places.items()]
    for number in chance.sample(world.numbers, 3):
        value = world.semantics.evaluate(number, world.state, dict(world.places))
        said.append(ground.encoder.number(sums.normal(number), env) == value)
    ground.close()
    for comparison in comparisons(ground, sums.normal):
        for _ in range(3):
            weights = [chance.choice((-2, -1, 1, 2)) for _ in comparison.rests]
            said += [comparison.law(weights), comparison.law([-weight for weight in weights])]
    solver = world.signature.terms.solver()
    solver.add(*said, *ground.clauses, *world.facts())
    assert solver.check() == z3.sat


@pytest.mark.parametrize("order", [1, -1])
def test_a_fact_about_one_job_empties_no_count_about_another(order):
    """The law is remembered between queries, whose elements have other names."""
    m = Machine("rows")
    m.sort(Job, 2)
    m.sort(Queue, 2)
    is_in = m.variable("is_in", (Job, Queue), bool, init=False)
    job, queue = Job("j"), Queue("q")
    is_nowhere = Quantified("all", (queue,), ~is_in[job, queue])
    places = Quantified("sum", (queue,), ite(is_in[job, queue], 1, 0))
    signature = Signature(m)
    for known, counted in ["aa", "ab", "cc", "dc"][::order]:
        ground, solver = Ground(signature), signature.terms.solver()
        solver.add(ground.encoder.truth(is_nowhere, {job.uid: ground.elements.new(Job, known)}))
        solver.add(ground.encoder.number(places, {job.uid: ground.elements.new(Job, counted)}) != 0)
        ground.close()
        solver.add(ground.clauses)
        assert (solver.check() == z3.unsat) == (known == counted)
