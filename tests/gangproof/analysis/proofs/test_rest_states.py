"""The proofs against random runs of clusters that are too large for an exhaustive search."""

from collections import Counter
from collections.abc import Iterator
from dataclasses import replace
from random import Random

import pytest

from gangproof.analysis.deadlocks import holders, reservation_waits
from reference.cluster import Cluster, Queue, QueueTree
from reference.cluster.status import Lifetime
from reference.dynamics import Event, Model, State, Transitions
from tests.helpers.gangproof.provers import answers, model_of
from tests.helpers.gangproof.small_clusters import snapshot, with_spare_node
from tests.helpers.samples import example_count

pytestmark = pytest.mark.extended

SYSTEMS = ("yunikorn", "volcano", "kubernetes")
WEIGHTS = {Event.ARRIVE: 4, Event.BIND: 12}
MAX_STEPS = 150


def larger_cluster(system: str, seed: int) -> Cluster:
    """Return 5 to 9 gangs on up to 12 nodes. A third have no priorities or guarantees that could evict."""
    random = Random(f"larger-{seed}")
    cluster = snapshot(system, random.choice, operators=seed % 2 == 1, gang_count=random.randint(5, 9))
    copies = random.randint(2, 4)

    def scaled(queue: Queue) -> Queue:
        guaranteed = queue.guaranteed * (seed % 3 > 0)
        children = tuple(map(scaled, queue.children))
        return replace(queue, maximum=queue.maximum * copies, guaranteed=guaranteed, children=children)

    names = ((node, f"{node.name}-{i}") for i in range(1, copies) for node in cluster.nodes)
    more = (replace(node, name=name, labels={**node.labels, "host": name}) for node, name in names)
    cluster = replace(cluster, nodes=(*cluster.nodes, *more), queues=QueueTree(scaled(cluster.queues.root)))
    return with_spare_node(cluster) if system == "yunikorn" else cluster


def idle_states(model: Model, random: Random) -> Iterator[tuple[State, bool]]:
    """Yield the idle states of a run without timeouts, each with whether it is at rest. Single pods go first."""
    runs = Transitions(model, any_arrival=random.random() < 0.8)
    state = random.choice(list(runs.initial_states()))
    for _ in range(MAX_STEPS):
        if state.is_idle and not (state.absent or state.ending or model.controllers.retrying(state)):
            yield state, bool((rest := runs.rest(state)) and not rest.harmless)
        if not (actions := [a for a in runs.actions(state) if a.is_certain or a.event is not Event.TIMEOUT]):
            return
        counts = Counter(each.event for each in actions)
        (action,) = random.choices(actions, [WEIGHTS.get(each.event, 1) / counts[each.event] for each in actions])
        successors = runs.successors(state, action)
        state = next(successors)
        state = next(successors, state) if random.random() < 0.3 else state


def frozen(model: Model, state: State) -> Cluster:
    """Return an idle state as a snapshot in which the work that could finish never does."""
    cluster, ending = model.cluster_of(state), {each.subjects[0] for each in model.endings(state)}
    pods = {pod.name for name in ending for pod in state.pods_of(name)}
    gangs = {gang.name for name in ending for gang in state.members[name][0]}
    return replace(
        cluster,
        running=tuple(replace(p, lifetime=Lifetime.SERVICE) if p.name in pods else p for p in cluster.running),
        statuses=tuple(replace(g, lifetime=Lifetime.SERVICE) if g.name in gangs else g for g in cluster.statuses),
    )


def check_runs(cluster: Cluster, seed: int, runs: int) -> Counter[str]:
    """Check that no state at rest contradicts a proof. Return how many gangs were proved, and how many got stuck."""
    model, found = model_of(cluster), answers(cluster)
    waiting = {name for name, gang in model.snapshot.gangs.items() if not gang.has_started}
    stuck = set[str]()
    for number in range(runs):
        for state in (state for state, rests in idle_states(model, Random(number)) if rests):
            stuck |= {name for name in waiting if not state.has_started(name)}
            assert stuck <= found.waiting, (seed, number)
            if not state.looping:
                assert set(holders(model, state)) <= found.holding, (seed, number)
                may_deadlock = holders(model, state)[1:] or any(reservation_waits(state))
                assert found.deadlocked or not may_deadlock, (seed, number)
    return Counter(proved=len(waiting - found.waiting), stuck=len(stuck))


def check_frozen(cluster: Cluster, seed: int) -> int:
    """Check that no gang is proved that waits in a frozen state. Return how many such gangs there were."""
    model, count = model_of(cluster), 0
    for state, _ in idle_states(model, Random(seed)):
        after = frozen(model, state)
        gangs = model_of(after).snapshot.gangs
        waiting = {n for n, gang in gangs.items() if gang.left and not (gang.has_started or state.has_started(n))}
        assert waiting <= answers(after).waiting, seed
        count += len(waiting)
    return count


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    "count", [8, pytest.param(example_count(30, full=200), marks=[pytest.mark.slow, pytest.mark.timeout(900)])]
)
@pytest.mark.parametrize("system", SYSTEMS)
def test_no_run_comes_to_rest_in_a_state_that_is_ruled_out(system: str, count: int) -> None:
    found = sum((check_runs(larger_cluster(system, seed), seed, 3) for seed in range(count)), Counter())
    assert min(found["proved"], found["stuck"]) > 0


@pytest.mark.parametrize(
    "count", [5, pytest.param(example_count(20, full=100), marks=[pytest.mark.slow, pytest.mark.timeout(900)])]
)
@pytest.mark.parametrize("system", SYSTEMS)
def test_no_gang_is_proved_that_waits_for_work_which_never_ends(system: str, count: int) -> None:
    assert sum(check_frozen(larger_cluster(system, seed), seed) for seed in range(count)) > count
