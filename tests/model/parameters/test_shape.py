"""Draws, ranges and proofs agree on which parameters are sizes, and on the length of each tuple."""

import inspect

import pytest

import gangproof
from gangproof import Between, Outcome
from gangproof.runtime.deadline import Deadline
from model.language import Machine, Sort, all_, require
from model.parameters.budget import WorkBudget
from model.parameters.draws.counterexamples import Finder
from model.parameters.draws.search import DrawnSearch
from model.parameters.family.open_family import _subject
from model.parameters.points import value_of
from model.parameters.ranges.lengths import lengths_of
from model.parameters.ranges.question import Question
from model.parameters.shape import Shape
from model.parameters.tuples import fitted, is_numeric, items_of
from specs._support.families import ordinary_family
from specs._support.loading import Instance
from specs._support.parameters import parameters_of
from tests.helpers.paths import ROOT

FUNCTIONS = {"overcommit": ":proposal", "overcommit_repaired": ":repaired"}
BENCHMARKS = [
    pytest.param(f"{path}{FUNCTIONS.get(path.stem, '')}", id=path.stem)
    for folder in ("proposals", "reviews", "unseen_designs")
    for path in sorted((ROOT / "bench" / folder).glob("*.py"))
    if path.stem != "score"
]


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("spec", BENCHMARKS)
def test_draws_ranges_and_proofs_agree_on_the_shape(spec):
    instance = Instance.parse(spec)
    family = ordinary_family(instance)
    build, given, deadline = family.build, family.parameters, Deadline(None)
    finder = Finder(build, given, WorkBudget(deadline))
    space = DrawnSearch(finder, max_states=1, fired=(), machine=family.machine, derives_defaults=False).space
    drawn = {name: value_of(length, given) for name, length in space.lengths.items()}

    tuples = [parameter.name for parameter in parameters_of(instance.function) if tuple in parameter.kinds]
    ranges = {name: Between(min(items_of(given[name])), max(items_of(given[name]))) for name in tuples}
    assert lengths_of(Question(build, {}, ranges, given, tuples), deadline) == drawn

    numbers = [name for name, value in given.items() if is_numeric(value)]
    proved = _subject(build, given, numbers, deadline, follows_tuples=True)
    assert set(proved.sizes) == set(space.sizes)
    assert proved.size_of.items() <= space.lengths.items()

    # The trials stop before the first action, so one full build confirms them.
    tables = {name: fitted(given[name], count) for name, count in drawn.items()}
    assert build(**{**given, **tables}).sorts.keys() == family.machine.sorts.keys()


class Node(Sort):
    pass


class Resource(Sort):
    pass


def cluster(nodes: int = 3, resources: int = 2, capacity: int | tuple[int, ...] = 2) -> Machine:
    """A pod needs one unit of each resource, but only the first is checked."""
    m = Machine("cluster")
    m.sort(Node, nodes)
    m.sort(Resource, resources)
    amounts = capacity if isinstance(capacity, tuple) else (capacity,) * (nodes * resources)
    if len(amounts) != nodes * resources:
        raise ValueError("capacity has an amount for each node and resource")
    has = m.constant("has", (Node, Resource), [amounts[n * resources : (n + 1) * resources] for n in range(nodes)])
    is_checked = m.constant("is_checked", Resource, [1] + [0] * (resources - 1))
    pods = m.variable("pods", Node, range(max(amounts) + 1), init=0)

    @m.action
    def bind(n: Node):
        require(all_((is_checked[r] == 0) | (pods[n] < has[n, r]) for r in Resource))
        pods[n] += 1

    @m.action
    def finish(n: Node):
        require(pods[n] > 0)
        pods[n] -= 1

    @m.always
    def no_node_overfull():
        return all_(pods[n] <= has[n, r] for n in Node for r in Resource)

    return m


def shape_of(build, **given):
    defaults = {name: parameter.default for name, parameter in inspect.signature(build).parameters.items()}
    return Shape(build, defaults | given, build(**given).finish(), defaults)


@pytest.mark.parametrize(("nodes", "resources"), [(3, 2), (2, 2), (2, 3)])
def test_a_table_of_two_sorts_follows_both_sizes(nodes, resources):
    length = shape_of(cluster, nodes=nodes, resources=resources).length_of("capacity")
    assert value_of(length, {"nodes": 5, "resources": 7}) == 35


def test_a_size_can_change_although_a_table_of_two_sorts_is_given_as_a_tuple():
    shape = shape_of(cluster, capacity=(2,) * 6)
    assert shape.sizes == {"nodes": ("Node",)}
    assert value_of(shape.length_of("capacity"), {"nodes": 5}) == 10


def test_a_tuple_that_the_spec_repeats_follows_the_size_that_was_changed():
    def repeating(nodes: int = 2, weight: tuple[int, ...] = (1, 2)) -> Machine:
        return cluster(nodes, 1, fitted(weight, nodes))

    assert shape_of(repeating).length_of("weight") == 2
    assert shape_of(repeating, nodes=3).length_of("weight") == "nodes"


@pytest.mark.extended
def test_draws_find_the_fault_of_a_table_of_two_sorts_as_a_range_does():
    assert gangproof.check(cluster).outcome is Outcome.HOLDS
    assert gangproof.check(cluster, capacity=Between(1, 2))["no_node_overfull"].outcome is Outcome.VIOLATED
    assert gangproof.check(cluster, draws=10)["no_node_overfull"].outcome is Outcome.VIOLATED
