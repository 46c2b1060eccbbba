"""A gang that starts in only some orders of YuniKorn's tied queues is uncertain, as it is in a review."""

import itertools
from dataclasses import replace
from functools import partial

import pytest
from hypothesis import given
from hypothesis import strategies as st

import gangproof as gp
from gangproof.analysis.profiles.registry import scheduler_of
from gangproof.placements import queue_ties
from gangproof.placements.contested_gangs import contested_gangs
from gangproof.systems.one_run import run_scheduler
from reference.cluster import Limit, QueueTree, RunningPod, User
from reference.framework.choices import every_outcome


def cluster_of(cpus, *sizes, system="yunikorn"):
    """Return one node, and for each size a queue with a gang of one pod."""
    names = "abcd"[: len(sizes)]
    gangs = [
        gp.Application(name, f"root.{name}", [gp.TaskGroup("w", 1, gp.Resources(vcore=1000 * size))], number)
        for number, (name, size) in enumerate(zip(names, sizes, strict=True))
    ]
    queues = gp.Queue("root", children=[gp.Queue(f"root.{name}") for name in names])
    return gp.Cluster([gp.Node("n", gp.Resources(vcore=1000 * cpus))], queues, gangs, system=system)


@pytest.mark.parametrize(
    ("cpus", "sizes", "uncertain"),
    [
        (4, (4, 4), {"a", "b"}),
        (8, (4, 4), set()),
        (4, (4, 3), set()),  # the queue with more pending goes first
        (5, (4, 4, 1), {"a", "b"}),
    ],
)
def test_schedule_is_unknown_for_the_gangs_that_a_tie_decides(cpus, sizes, uncertain):
    result = gp.schedule(cluster_of(cpus, *sizes))
    assert (set(result.doubts), result.exit_status) == (uncertain, 3 if uncertain else 0)


@pytest.mark.extended
@pytest.mark.parametrize(("cpus", "uncertain", "status"), [(4, {"a", "b"}, 3), (8, set(), 0)])
def test_compare_is_unknown_for_the_same_gangs(cpus, uncertain, status):
    report = gp.compare(cluster_of(cpus, 4, 4), witness=False)
    (result,) = report.comparison.policies
    assert (set(result.doubts), report.exit_status) == (uncertain, status)


def gang(name, queue, cpus, pods=1, memory=1):
    group = gp.TaskGroup("w", pods, gp.Resources(vcore=1000 * cpus, memory=memory))
    return gp.Application(name, f"root.{queue}", (group,))


def with_queues(cpus, gangs, **limits):
    """Return nodes with these ``cpus``, and the queues of the gangs, each with the same ``limits``."""
    nodes = [gp.Node(f"n{number}", gp.Resources(vcore=1000 * size, memory=100)) for number, size in enumerate(cpus)]
    queues = [gp.Queue(name, **limits) for name in sorted({each.queue for each in gangs})]
    gangs = [replace(each, submitted=number) for number, each in enumerate(gangs)]
    return gp.Cluster(
        tuple(nodes), QueueTree(gp.Queue("root", children=tuple(queues))), tuple(gangs), system="yunikorn"
    )


TEN = [gang(f"g{number}", f"q{number}", 1) for number in range(10)]
NAMES = {each.name for each in TEN}
BACKLOG = [gang(f"later{number}", f"q{number}", 1) for number in range(10)]
ONE_CPU = gp.Resources(vcore=1000)


@pytest.mark.parametrize(
    ("cluster", "uncertain"),
    [
        (with_queues([9], TEN), NAMES),
        (with_queues([10], TEN), set()),
        (with_queues([9], [*TEN, gang("huge", "q0", 64)]), NAMES),
        (with_queues([10], [*TEN, gang("huge", "q0", 64)], guaranteed=ONE_CPU), set()),
        (with_queues([10], TEN + BACKLOG, maximum=ONE_CPU), set()),
        (with_queues([9], TEN + BACKLOG, maximum=ONE_CPU), {each.name for each in TEN + BACKLOG}),
    ],
    ids=["too few", "enough", "hopeless gang", "hopeless preemptor", "own maxima", "maxima above the nodes"],
)
def test_with_too_many_orders_only_the_gangs_that_compete_are_unknown(cluster, uncertain):
    result = gp.schedule(cluster)
    assert (set(result.doubts), result.exit_status) == (uncertain, 3 if uncertain else 0)


@pytest.mark.parametrize(("sizes", "uncertain"), [((4, 4), {"a", "b"}), ((4, 3), set())])
def test_a_large_cluster_is_unknown_only_if_its_queues_tie(monkeypatch, sizes, uncertain):
    monkeypatch.setattr(queue_ties, "_MAX_PODS", 1)
    assert set(gp.schedule(cluster_of(4, *sizes)).doubts) == uncertain


def test_another_order_may_leave_a_gang_pending_although_the_first_starts_all():
    result = gp.schedule(with_queues([4, 3], [gang("a", "a", 4), gang("b", "b", 1, memory=2)]))
    assert (set(result.placement.admitted), set(result.doubts)) == ({"a", "b"}, {"a"})


def test_the_limit_of_a_user_counts_a_gang_that_overtakes_an_older_one():
    older = [gang("old-a", "a", 1), gang("old-b", "b", 1)]
    urgent = [replace(gang(queue, queue, 1), user=User("bob"), priority=5) for queue in "ab"]
    cluster = with_queues([16], older + urgent, maximum=ONE_CPU)
    root = replace(cluster.queues.root, limits=(Limit(users=("bob",), resources=ONE_CPU),))
    assert set(gp.schedule(replace(cluster, queues=QueueTree(root))).doubts) == {"a", "b", "old-a", "old-b"}


def test_with_too_many_shapes_to_count_the_orders_decide(monkeypatch):
    monkeypatch.setattr("gangproof.placements.contested_gangs._MAX_SHAPES", 0)
    assert not gp.schedule(cluster_of(8, 4, 4)).doubts
    assert set(gp.schedule(with_queues([9], [*TEN, gang("huge", "q0", 64)])).doubts) == NAMES


@pytest.mark.extended
def test_a_loss_in_one_order_is_not_stated_as_certain():
    cluster = with_queues([4, 3], [gang("a", "b", 4), gang("b", "a", 1, memory=2)])
    report = gp.compare(cluster, witness=False)
    assert report.comparison.policies[0].losses.has_loss
    assert "uncertain" in str(report).splitlines()[0]


GANGS = st.tuples(st.sampled_from("abc"), st.sampled_from((1, 2, 3, 9)), st.integers(1, 3), st.integers(1, 3))
LIMITS = st.fixed_dictionaries(
    {},
    optional={
        "maximum": st.sampled_from((ONE_CPU * 2, ONE_CPU * 4)),
        "guaranteed": st.just(ONE_CPU),
        "max_applications": st.just(1),
    },
)


@pytest.mark.extended
@given(st.lists(st.sampled_from((3, 4, 8)), min_size=1, max_size=4), st.lists(GANGS, min_size=2, max_size=5), LIMITS)
def test_counting_clears_no_gang_that_some_order_changes(cpus, sizes, limits):
    cluster = with_queues(cpus, [gang(f"g{number}", *size) for number, size in enumerate(sizes)], **limits)
    run = run_scheduler(cluster, None, None)
    scheduler = scheduler_of(run.policy, None)

    for place in (queue_ties.first_cycle, queue_ties.whole_run):
        placements = itertools.islice(every_outcome(partial(place, run.cluster, scheduler)), 50)
        outcomes = [set(placement.admitted) for placement in placements]
        assert set.union(*outcomes) - set.intersection(*outcomes) <= contested_gangs(run)


@pytest.mark.parametrize(("cpus", "uncertain"), [(4, NAMES), (40, set())])
def test_a_running_placeholder_puts_in_doubt_only_the_gangs_that_need_its_room(cpus, uncertain):
    cluster = with_queues([cpus], [*TEN, gang("huge", "q0", 64)])
    placeholder = RunningPod("spare", "n0", "root.q0", ONE_CPU * 4, application="old", is_placeholder=True)
    assert contested_gangs(run_scheduler(replace(cluster, running=(placeholder,)), None, None)) == uncertain


def test_a_tie_after_a_placeholder_timeout_is_uncertain():
    """The large gang has the most pending, so it takes the node first in every order."""
    result = gp.schedule(with_queues([4], [gang("large", "c", 1, pods=9), gang("a", "a", 4), gang("b", "b", 4)]))
    assert (set(result.doubts), result.exit_status) == ({"a", "b"}, 3)


@pytest.mark.extended
@given(st.lists(st.sampled_from((3, 4, 8)), min_size=1, max_size=2), st.lists(GANGS, min_size=2, max_size=4))
def test_a_certain_gang_fares_alike_under_other_names_of_the_queues(cpus, sizes):
    def scheduled(names):
        renamed = dict(zip("abc", names, strict=True))
        gangs = [gang(f"g{number}", renamed[queue], *size) for number, (queue, *size) in enumerate(sizes)]
        return gp.schedule(with_queues(cpus, gangs))

    result = scheduled("abc")
    for names in ("bca", "cba"):
        assert set(result.placement.admitted) ^ set(scheduled(names).placement.admitted) <= set(result.doubts)
