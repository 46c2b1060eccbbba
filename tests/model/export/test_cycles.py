"""Specs of two public scheduling cycles have the states and steps of a plain Python search."""

import pytest

from model.explore import explore
from model.results.verdict import Outcome
from tests.helpers.model.cycles import fair_share, plain_fair_share, plain_timeslicer, timeslicer
from tests.helpers.model.peers_agreement import expected_of
from tests.model.export.test_peers import PEERS


@pytest.mark.extended
@pytest.mark.parametrize(
    ("spec", "successors", "start"),
    [(timeslicer, plain_timeslicer, ((), frozenset())), (fair_share, plain_fair_share, ((), (None,) * 4))],
)
def test_the_counts_are_those_of_plain_python(spec, successors, start):
    seen, todo, steps = {start}, [start], 0
    while todo:
        found = list(successors(todo.pop()))
        steps += len(found)
        todo += set(found) - seen
        seen.update(found)
    verdict = explore(spec())
    assert verdict.outcome is Outcome.HOLDS
    assert (verdict.coverage.distinct_states, verdict.coverage.transitions) == (len(seen), steps)


@pytest.mark.peers
@pytest.mark.slow
@pytest.mark.parametrize("peer", PEERS)
@pytest.mark.parametrize("spec", [timeslicer, fair_share])
def test_spin_and_tlc_agree(spec, peer, tmp_path):
    assert PEERS[peer](spec(), expected_of(explore(spec())), tmp_path) is None
