"""The most calls of an action in one run."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

import gangproof
from model.difference import difference
from model.language import min_
from model.results.verdict import Outcome
from tests.helpers.model.breadth_first import explore
from tests.helpers.model.changed_tables import ACTIONS, STATES, changed_tables
from tests.helpers.samples import example_count
from tests.helpers.specs import max_apps, spark_queue


@pytest.mark.extended
def test_the_action_that_closes_a_loop_leads():
    assert difference(spark_queue.after(), spark_queue.few_restarts()).costs[0] == ("restart", (None, 1))
    found = difference(max_apps.before(apps=3, limit=1), max_apps.after(apps=3, limit=1))
    assert found.costs[0] == ("time_out", (2, 1))
    assert (found.most_calls["reserve"], found.most_calls["revive"]) == ((6, 6), (None, None))


def counted(machine, action):
    """The highest value of a counter in the spec. Without a loop, no run has as many steps as there are states."""
    new = gangproof.vary(machine)
    calls = new.scalar("calls", range(len(STATES) + 1), init=0)

    @new.extend(action)
    def _():
        calls.next = min_(calls + 1, len(STATES))

    most = max(state[-1] for state in explore(new.finish()).distance)
    return None if most == len(STATES) else most


@pytest.mark.extended
@settings(max_examples=example_count(12, full=600), deadline=None)
@given(changed_tables(), st.sampled_from(ACTIONS))
def test_the_figures_are_those_of_a_counter_in_the_spec(tables, action):
    old, new = (table.machine() for table in tables)
    assert difference(old, new).most_calls[action] == (counted(old, action), counted(new, action))


@pytest.mark.extended
def test_a_spec_with_many_actions_agrees_with_check():
    design = gangproof.machine("yunikorn:design")
    figures = {name: most for name, (most, _) in difference(design, design).most_calls.items() if most}
    action, most = list(figures.items())[-1]
    new = gangproof.vary(design)
    calls = new.scalar("calls", range(most + 2), init=0)

    @new.extend(action)
    def _():
        calls.next = min_(calls + 1, most + 1)

    @new.always
    def stays_within():
        return calls <= most

    @new.sometimes
    def reaches():
        return calls == most

    verdict = gangproof.check(new)
    assert (verdict["stays_within"].outcome, verdict["reaches"].outcome) == (Outcome.HOLDS, Outcome.HOLDS)
