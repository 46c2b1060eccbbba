"""Switching a fault off gives the runs of the full machine in which only that fault's own actions are disabled."""

import pytest

from model.explore import explore
from model.language import Variation
from model.language.mutation import disabled
from tests.helpers.specs.tables import load

CURRENT = "edition=current nodes=1"
SWITCHES = [
    ("size=2 quota=3", "timers=off", "timers=slow", "placeholder_timeout"),
    ("size=2 quota=3 queues=two_leaves", "timers=off", "timers=slow", "placeholder_timeout"),
    (CURRENT, "timers=off", "timers=slow", "placeholder_timeout"),
    (f"{CURRENT} style=hard deletions=1", "timers=off", "timers=slow", "placeholder_timeout"),
    (CURRENT, "duplicates=0", "duplicates=1", "confirm_again release_again tell_again"),
    (CURRENT, "deletions=0", "deletions=1", "delete_placeholder_pod"),
    (CURRENT, "bind_failures=0", "bind_failures=1", "fail_to_bind"),
    (CURRENT, "preemptions=0", "preemptions=1", "preempt_placeholder"),
    ("edition=current", "node_removals=0", "node_removals=1", "remove_node"),
    (CURRENT, "app_removals=0", "app_removals=1", "remove_application"),
    (CURRENT, "restarts=0", "restarts=1", "restart"),
    (f"{CURRENT} user_limit=2", "config_updates=0", "config_updates=1", "update_configuration"),
    (CURRENT, "autoscaler=false", "autoscaler=true", "tell_autoscaler"),
]


def runs(machine):
    coverage = explore(machine).coverage
    assert coverage.complete
    return coverage.distinct_states, coverage.depth, {name: count for name, count in coverage.actions.items() if count}


@pytest.mark.slow
@pytest.mark.parametrize(("scope", "off", "on", "actions"), SWITCHES)
def test_a_fault_that_is_off_leaves_all_other_steps(scope, off, on, actions):
    full = Variation(load("yunikorn", f"{scope} {on}")).apply(*map(disabled, actions.split()))
    assert runs(load("yunikorn", f"{scope} {off}")) == runs(full)
