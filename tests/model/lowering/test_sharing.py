"""Lowering shares its results among the passes of a loop and the calls of a helper. The interpreter shares nothing."""

import itertools
import random
import re

import pytest

from model.language import Machine, Sort, SpecError, one_of, sum_
from tests.helpers.model.agreement import assert_agrees
from tests.helpers.model.source_texts import body_from, spec_text
from tests.helpers.samples import example_count

NESTED_LOOP = re.compile(r"^ +for .* in in_order|^ +.*drain\(", re.MULTILINE)


def machines_with_nested_loops(seed):
    chance = random.Random(seed)
    while True:
        if NESTED_LOOP.search(body := body_from(chance)):
            names = {}
            exec(compile(spec_text(body), "generated.py", "exec"), names)  # noqa: S102
            try:
                machine = names["spec"]()
            except SpecError:
                continue
            yield machine.without_slips()


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("seed", range(example_count(8, full=100)))
def test_nested_loops_have_the_states_of_the_interpreter(seed):
    for machine in itertools.islice(machines_with_nested_loops(seed), 8):
        assert_agrees(machine)


class Job(Sort):
    pass


def test_expressions_that_differ_only_in_where_a_symbol_stands_are_not_shared():
    m = Machine("twins")
    m.sort(Job, 2)
    cost = m.constant("cost", (Job, Job), [[0, 1], [3, 2]])
    other = m.constant("other", (Job, Job), [[1, 1], [0, 2]])
    held = m.variable("held", Job, range(9), init=one_of(0, 1))
    result = m.scalar("result", range(-99, 99), init=0)
    twins = [
        lambda a, b: cost[a, b] - held[a],
        lambda a, b: cost[a, b] - held[b],
        lambda a, b: cost[b, a] - held[a],
        lambda a, b: cost[a, a] - held[a],
        lambda a, b: other[a, b] - held[a],
        lambda a, b: sum_(cost[a, k] * held[k] for k in Job),
        lambda a, b: sum_(cost[k, a] * held[k] for k in Job),
        lambda a, b: sum_(cost[a, k] * held[a] for k in Job),
        lambda a, b: sum_(cost[a, k] * held[b] for k in Job),
    ]

    def declare(number, twin):
        def action(a: Job, b: Job):
            result.next = 9 * number + twin(a, b)

        action.__name__ = f"twin{number}"
        m.action(action)

    for number, twin in enumerate(twins):
        declare(number, twin)
    assert_agrees(m.without_slips())
