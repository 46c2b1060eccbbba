"""The run that only one spec allows, against a plain search with the interpreter."""

from collections import deque

import numpy as np
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

import gangproof
from model.difference import difference, sides
from model.semantics import Semantics
from model.strategies import machines
from tests.helpers.model.changed_tables import changed_tables
from tests.helpers.samples import example_count


def steps_of(semantics, state):
    for instance in semantics.instances:
        if semantics.is_enabled(instance, state) and isinstance(after := semantics.fire(instance, state), tuple):
            yield (
                semantics.call(instance),
                (instance.action.name, instance.values[: len(instance.action.parameters)]),
                after,
            )


def first_witness(leader, follower):
    """Both machines have the same variables and initial states, so a state stands for itself."""
    leader, follower = Semantics(leader), Semantics(follower)
    waiting = deque((state, ()) for state in leader.initial_states())
    seen = set(leader.initial_states())
    while waiting:
        state, calls = waiting.popleft()
        offered = {(label, after) for _, label, after in steps_of(follower, state)}
        for call, label, after in steps_of(leader, state):
            if (label, after) not in offered:
                return [*calls, call]
            if after not in seen:
                seen.add(after)
                waiting.append((after, (*calls, call)))
    return None


@pytest.mark.extended
@settings(max_examples=example_count(15, full=600), deadline=None)
@given(changed_tables())
def test_the_witness_is_the_first_of_a_plain_search(tables):
    old, new = (table.machine() for table in tables)
    found = difference(old, new)
    for inclusion, expected in ((found.only_old, first_witness(old, new)), (found.only_new, first_witness(new, old))):
        assert (inclusion.trace and [step.call for step in inclusion.trace.steps]) == expected


@pytest.mark.extended
@settings(max_examples=example_count(15, full=300), deadline=None)
@given(machines(most_states=200), st.data())
def test_the_witness_of_a_removed_action_is_a_shortest_one(old, data):
    if len(old.actions) > 1:
        new = gangproof.vary(old).remove(data.draw(st.sampled_from([action.name for action in old.actions])))
        found, expected = difference(old, new), first_witness(old, new)
        assert (found.only_new.trace, found.only_old.trace and len(found.only_old.trace)) == (
            None,
            expected and len(expected),
        )


def test_states_with_one_hash_are_told_apart():
    first = np.array([1, 2], np.uint64) * sides._MULTIPLIER
    words = np.array([[1, 2, 1], [*(first ^ first >> np.uint64(32)), first[0] ^ first[0] >> np.uint64(32)]], np.uint64)
    one, other, again = sides._numbered(words)
    assert one == again != other
