"""Sizes do not decide which actions and properties a spec has, so a variation reaches all of them."""

import pytest

import gangproof
from model.explore import explore
from model.language import PropertyKind, all_, implies
from model.results.verdict import Outcome
from tests.helpers.specs.tables import load, violated

pytestmark = pytest.mark.extended

# A design, and sizes at which much of it cannot happen.
SIZES = {
    "yunikorn": ["apps=1 size=1 nodes=1", "nodes=5", "quota=1", "size=1,5"],
    "yunikorn edition=current": ["size=1 nodes=1", "real=2", "quota=1 leaf_quota=1", "nodes=1 capacity=1"],
    "yunikorn edition=current node_removals=1 timers=off": ["nodes=1", "reals=2"],
    "yunikorn:slice": ["nodes=1"],
    "autoscaled_gang": ["apps=1 size=1 instances=1"],
    "kubernetes late=true": ["groups=1 pods=1 min_count=1 nodes=1", "ranked=false misfits=0", "failures=2"],
    "composite middles=2": ["min_groups=1", "changes=0"],
    "kueue": ["priority=0,0,0,0"],
    "volcano": ["queues=1 namespaces=1 size=2"],
    "volcano_reclaim preempt=true jobs=2": ["queues=1", "minimum=2"],
    "predicate_cache": ["jobs=1", "room=2"],
    "ray late_launches=1 timers=free": ["max_workers=1", "instances=1 max_workers=1"],
    "ray split=true": ["jobs=1"],
}


def parts(scope):
    spec, *parameters = scope.split()
    m = load(spec, " ".join(parameters))
    claims = [each for each in m.properties if each.kind is not PropertyKind.SOMETIMES]
    return [each.name for each in (*m.variables, *m.actions, *claims)]


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("design", SIZES)
def test_all_sizes_have_the_same_parts(design):
    usual = parts(design)
    for sizes in SIZES[design]:
        assert parts(f"{design} {sizes}") == usual


@pytest.mark.slow
@pytest.mark.parametrize(
    ("spec", "base", "guards", "equivalent"),
    [
        (
            "yunikorn",
            "size=2 quota=1 gate=none",
            [
                ("submit", "within_quota"),
                ("allocate_placeholder", "queue_has_room"),
                ("allocate_real", "queue_has_room"),
                ("reject_oversized", None),
            ],
            "size=2 gate=none",
        ),
        (
            "yunikorn",
            "size=2 policy=fair",
            [("submit", "accepts_gangs"), ("reject_fair", None)],
            "size=2 policy=fair reject_fair=false",
        ),
        (
            "yunikorn",
            "edition=current leaf_quota=1",
            [
                ("accept_application", "fits_maximum"),
                ("allocate_placeholder", "fits_leaf"),
                ("allocate_real", "fits_leaf"),
                ("reject_application", None),
            ],
            "edition=current",
        ),
        (
            "kubernetes",
            "groups=1 failures=2 misfits=0",
            [("bind_fails", "may_lose_pods")],
            "groups=1 failures=2 misfits=0 late=true",
        ),
    ],
)
def test_a_variation_takes_the_steps_of_equivalent_parameters(spec, base, guards, equivalent):
    new = gangproof.vary(load(spec, base))
    for action, guard in guards:
        if guard:
            new.drop_guard(action, guard)
        else:
            new.remove(action)

    def steps(machine):
        return {name: count for name, count in explore(machine).coverage.actions.items() if count}

    assert steps(new) == steps(load(spec, equivalent))


@pytest.mark.slow
def test_a_variation_reaches_an_action_that_its_base_does_not():
    new = gangproof.vary("yunikorn", nodes=3, capacity=1, size=2, quota=2, gate="none")
    s = new.state

    @new.always
    def first_pod_keeps_its_room():
        return all_(implies(s.state[a] == s.AppState.ACCEPTED, s.real_asks[a] == 0) for a in s.App)

    assert explore(new).outcome is Outcome.HOLDS
    new.drop_guard("allocate_placeholder", "queue_has_room")
    assert "first_pod_keeps_its_room" in violated(explore(new))


def test_a_variation_violates_a_property_that_has_no_case_in_its_base():
    new = gangproof.vary("yunikorn", apps=1, size=1)
    assert explore(new).outcome is gangproof.prove(new).outcome is Outcome.HOLDS

    @new.action
    def revive(a: new.state.App):
        new.state.state[a] = new.state.AppState.NEW

    assert "ends_are_final" in violated(explore(new))


def test_a_variation_that_outgrows_a_range_does_not_hold():
    new = gangproof.vary("volcano_reclaim", queues=1, nodes=1).drop_guard("allocate", "fits_now")
    assert "values_in_range" in violated(explore(new))


@pytest.mark.slow
def test_a_released_variation_may_still_name_a_variable_waiting():
    new = gangproof.vary("kubernetes", pods=2, nodes=2, misfits=0)
    new.scalar("waiting", bool, init=False)
    assert explore(new).coverage.distinct_states == explore(new.base).coverage.distinct_states
