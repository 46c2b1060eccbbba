"""The state graph gives the same answers whether it was recorded, built afterwards, or kept only in part."""

import random

import numpy as np
import pytest

from model.explore import Exploration, explore
from model.explore.codegen.native import Native
from model.explore.graph import Graphs
from model.explore.packing import pack
from model.explore.search import edges
from model.explore.search.budget import Budget
from model.explore.search.limits import Limits
from model.explore.search.search import Search
from model.explore.traces.steps import Steps
from model.language import Machine, choose, require
from model.results.verdict import Outcome
from specs.gang import gang
from tests.model.explore.liveness.test_random_liveness import machine_of, random_case

pytestmark = [pytest.mark.extended, pytest.mark.no_cover]


@pytest.mark.extended(cases=2)
@pytest.mark.parametrize("seed", range(4))
def test_verdicts_and_traces_do_not_depend_on_how_it_is_built(seed: int, monkeypatch: pytest.MonkeyPatch) -> None:
    rnd = random.Random(seed)
    machines = [machine_of(random_case(rnd)) for _ in range(8)]
    recorded = [explore(machine).properties for machine in machines]
    assert any(p.outcome is Outcome.VIOLATED for properties in recorded for p in properties)
    monkeypatch.setattr(edges, "_MIN_BUDGET", 1 << 62)
    assert [explore(machine).properties for machine in machines] == recorded
    monkeypatch.setattr(Graphs, "whole", None)
    assert [explore(machine).properties for machine in machines] == recorded


@pytest.mark.extended(cases=4)
@pytest.mark.parametrize("way", ["recorded", "overflowed", "built", "part"])
@pytest.mark.parametrize("threads", [1, 2])
def test_the_edges_are_the_steps(way: str, threads: int, monkeypatch: pytest.MonkeyPatch) -> None:
    """On 90,428 states: several parts, on several threads."""
    if way == "overflowed":
        monkeypatch.setattr(edges, "reserve", lambda: 1 << 21)
    program = pack(gang(apps=4, size=3, nodes=2, capacity=4, quota=7))
    search = Search(program, Native(program), Limits(), threads=threads, edges=way in ("recorded", "overflowed"))
    search.run()
    taken = search.take_edges()
    assert (taken is not None) == (way == "recorded")
    monkeypatch.setattr(search, "take_edges", lambda: taken)
    graphs = Graphs(search, np.ones(len(program.instances), np.uint64), Budget(search))
    states = np.arange(search.count)
    kept = states % 3 == 0 if way == "part" else np.ones(search.count, np.bool_)
    graph = graphs.part(kept.view(np.uint8), Budget(search)) if way == "part" else graphs.whole
    assert graph is not None
    numbers, counts = graph.edges_of(states)
    found = (
        (np.repeat(states, counts) << 40) + (graph.targets[numbers].astype(np.int64) << 20) + graph.instances[numbers]
    )
    steps = np.concatenate([(b.sources << 40) + (b.targets << 20) + b.instances for b in Steps(search).batches(states)])
    assert np.array_equal(np.sort(found), np.sort(steps[kept[steps >> 40]]))
    assert np.array_equal(np.flatnonzero(graphs.busy), np.unique(steps >> 40))


def test_a_tile_is_expanded_again_when_one_shard_gets_all_its_successors() -> None:
    """No step may be lost or counted twice."""
    m = Machine("funnel")
    x = m.scalar("x", range(3000), init=0)

    @m.action
    def spread() -> None:
        require(x == 0)
        x.next = choose(range(2, 3000))

    @m.action
    def gather() -> None:
        require(x > 1, choose(range(5)) >= 0)
        x.next = 1

    program = pack(m)
    search = Search(program, Native(program), Limits(), room=64, edges=True)
    search.run()
    assert (search.count, search.fired) == (3000, [2998, 5 * 2998])
    graph = Graphs(search, np.zeros(len(program.instances), np.uint64), Budget(search)).whole
    assert graph is not None
    assert sorted(graph.edges_of(np.arange(3000))[1].tolist()) == [0, *[5] * 2998, 2998]
    assert Exploration(m).verdict.coverage.transitions == 6 * 2998
