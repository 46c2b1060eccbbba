"""Rules between pods in YuniKorn and Volcano: their shared filter, and what they place."""

from dataclasses import replace

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from reference.cluster import (
    ANYWHERE,
    Cluster,
    Constraints,
    GangStyle,
    InterPodConstraints,
    PodAffinityTerm,
    SpreadConstraint,
)
from reference.framework.neighbourhood import Neighbourhood
from reference.schedulers import POLICIES, schedule
from reference.validate import validate
from tests.reference.validate.test_neighbours import (
    A_DB,
    APART,
    BESIDE_DB,
    DB,
    IS_DB,
    IS_WEB,
    NODES,
    SPREAD,
    WEB,
    question,
)

BORROWERS = ("yunikorn", "yunikorn-current", "volcano")
KEYS, SELECTORS = st.sampled_from(("zone", "host")), st.sampled_from((DB, WEB, ()))
TERMS = st.just(()) | st.lists(st.builds(PodAffinityTerm, KEYS, SELECTORS), max_size=2).map(tuple)
SPREADS = st.lists(st.builds(SpreadConstraint, KEYS, st.integers(1, 2), SELECTORS, st.integers(1, 3)), max_size=2)
PODS = st.builds(
    InterPodConstraints, st.sampled_from((IS_DB, IS_WEB, ())), TERMS, TERMS, st.just(()) | SPREADS.map(tuple)
)
PLACED = st.lists(st.tuples(st.sampled_from([node.name for node in NODES]), PODS), max_size=4)


def gangs(
    *groups: tuple[int, InterPodConstraints], running: tuple[tuple[str, InterPodConstraints], ...] = ()
) -> Cluster:
    """Hard gangs g0, g1, ... of so many pods each."""
    made = question(*(each for _, each in groups), running=running)
    apps = (
        replace(app, style=GangStyle.HARD, task_groups=(replace(app.task_groups[0], min_member=size, size=None),))
        for app, (size, _) in zip(made.applications, groups, strict=True)
    )
    return replace(made, applications=tuple(apps))


@pytest.mark.extended
@given(PODS, PLACED, PLACED, st.sampled_from((ANYWHERE, Constraints((("zone", "a"),)))))
def test_pods_that_have_left_do_not_change_the_filter(
    pod: InterPodConstraints,
    there: list[tuple[str, InterPodConstraints]],
    gone: list[tuple[str, InterPodConstraints]],
    where: Constraints,
) -> None:
    around, fresh = Neighbourhood(NODES), Neighbourhood(NODES)
    for index, pods, count in ((around, gone, 1), (around, there, 1), (around, gone, -1), (fresh, there, 1)):
        for node, other in pods:
            index.change(node, other, count)
            around.filter(pod, where)  # fills its caches
    updated, expected = around.filter(pod, where), fresh.filter(pod, where)
    for each in NODES:
        assert (updated and updated.why_not(each)) == (expected and expected.why_not(each))


@pytest.mark.extended
@settings(max_examples=settings.default.max_examples // 2)
@given(st.lists(st.tuples(st.integers(1, 5), PODS), min_size=2, max_size=4), st.sampled_from(GangStyle))
def test_placements_with_rules_between_pods_are_valid(
    groups: list[tuple[int, InterPodConstraints]], style: GangStyle
) -> None:
    made = gangs(*groups)
    made = replace(made, applications=tuple(replace(app, style=style) for app in made.applications))
    for policy in POLICIES:
        assert validate(made, schedule(made, policy).placement) == [], policy


@pytest.mark.parametrize("policy", BORROWERS)
def test_a_gang_is_retried_when_its_affinity_target_is_placed(policy: str) -> None:
    assert schedule(gangs((2, BESIDE_DB), (1, A_DB)), policy).placement.admitted == ("g0", "g1")


@pytest.mark.parametrize("policy", BORROWERS)
def test_pods_that_run_keep_others_away(policy: str) -> None:
    placement = schedule(gangs((4, A_DB), running=(("a1", APART),)), policy).placement
    assert {each.node for each in placement.assignments} == {"b1", "x"}


def test_placeholders_that_time_out_do_not_satisfy_affinity() -> None:
    """Two zones cannot hold three pods that are apart; the second gang fits beside the two placeholders."""
    made = replace(gangs((3, APART), (1, BESIDE_DB)), nodes=NODES[:3])
    pending = schedule(made, "yunikorn-current").placement.pending
    assert pending["g0"].startswith("the placeholder timeout passes with 2 of 3 pods reserved")
    assert pending["g1"].endswith("3 where the node does not match the pod affinity")


def test_volcanos_error_cache_keeps_a_gang_from_spreading() -> None:
    """The second pod is refused in zone a, the fourth in zone b, and zone a is not asked again."""
    made = gangs((4, SPREAD))
    assert "a2 would take it, but is in the predicate error cache" in schedule(made, "volcano").placement.pending["g0"]
    assert schedule(made, "volcano", predicate_error_cache=False).placement.admitted == ("g0",)
