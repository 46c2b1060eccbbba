"""A scheduler that keeps its tables between cycles decides what a new one does, in whatever order it sees states."""

import itertools
import json
from dataclasses import replace
from random import Random

import pytest

from gangproof.analysis.profiles.registry import default_policy, scheduler_of
from reference.cluster import Reason
from reference.dynamics import Action, Event, Model, Transitions
from reference.manifests import load
from tests.helpers.gangproof.kueue_runs import World
from tests.helpers.gangproof.small_clusters import snapshot, with_spare_node

SYSTEMS = ["yunikorn", "volcano", "kubernetes", "kueue"]


def crowded(system, seed, folder):
    """Return a snapshot with many gangs. Some have timestamps, and some are single pods of one application."""
    if system == "kueue":
        worlds = (World(each, is_oversold=seed % 3 == 0) for each in itertools.count(seed * 100))
        objects = next(world for world in worlds if world.preempts or seed % 2).objects()
        (folder / "cluster.json").write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))
        return load([folder / "cluster.json"]).cluster
    random = Random(seed)
    cluster = snapshot(system, random.choice, operators=seed % 3 == 0, gang_count=7)
    if seed % 2:
        second = 1_000_000
        pods = (replace(pod, created=random.randint(1, 4) * second) for pod in cluster.running)
        apps = (replace(app, created=(app.submitted + 1) * second) for app in cluster.applications)
        cluster = replace(cluster, running=tuple(pods), applications=tuple(apps))
    if system == "yunikorn" and seed % 4 == 1 and cluster.applications:
        app = cluster.applications[-1]
        pod = replace(app, task_groups=(replace(app.task_groups[0], min_member=1, size=None),), is_gang=False)
        singles = (replace(pod, name=f"p{i}", submitted=3 * i, application_id="shared") for i in range(3))
        cluster = replace(cluster, applications=(*cluster.applications, *singles))
    return with_spare_node(cluster) if seed % 5 else cluster


def walk(cluster, random, steps):
    """Take random actions, now and then from an earlier state. Return the input and the result of each cycle."""
    scheduler, cycles = scheduler_of(default_policy(cluster)), []
    run = scheduler.cycle

    def recorded(cluster, known=None, memory=None):
        cycles.append((cluster, memory, run(cluster, known, memory)))
        if len(cycles) % 2:  # the other reasons are read when the tables have moved on
            decisions(cycles[-1][-1])
        return cycles[-1][-1]

    scheduler.cycle = recorded
    model = Model(cluster, scheduler)
    states = [model.unsubmitted(), model.initial]
    for _ in range(steps):
        state = states[-1] if random.randrange(4) else random.choice(states)
        if state.pods and not state.ending and not random.randrange(12):
            state = model.lose(state, [random.choice(sorted(state.pods))], Reason("it is deleted"))
        elif state.base.nodes[1:] and not state.ending and not random.randrange(40):
            state = model.leave(state, random.choice(state.base.nodes).name)
        elif asks := [(g.name, group) for g in state.gangs.values() for group in g.waiting if not random.randrange(30)]:
            state = model.next_state(state, Action(Event.BIND, pods=tuple(asks)))
        elif actions := Transitions(model, any_arrival=True).actions(replace(state, is_settling=False)):
            state = model.next_state(state, random.choice(actions))
        states.append(state if model.controllers.competing(state) else model.next_state(state, Action(Event.CYCLE)))
    return cycles


def decisions(cycle):
    reasons = [(name, why, why.code, why.details) for name, why in cycle.placement.pending.items()]
    first = cycle.first_part and decisions(cycle.first_part)
    return replace(cycle, placement=replace(cycle.placement, pending={}), first_part=None), reasons, first


def check(system, seeds, folder):
    """Return how many cycles have preempted."""
    evictions = 0
    for seed in seeds:
        cluster = crowded(system, seed, folder)
        cycles, scheduler = walk(cluster, random := Random(seed), 16), scheduler_of(default_policy(cluster))
        for seen, memory, cycle in random.sample(cycles, len(cycles)):
            fresh = decisions(scheduler_of(default_policy(cluster)).cycle(seen, None, memory))
            assert decisions(cycle) == fresh, seed
            for _ in range(random.randint(1, 2)):  # the model would answer a repeated state from its cache
                assert decisions(scheduler.cycle(seen, None, memory)) == fresh, seed
            evictions += any(each.preemptor for each in cycle.placement.evictions)
    return evictions


@pytest.mark.extended(cases=2)
@pytest.mark.parametrize("system", SYSTEMS)
def test_kept_tables_change_no_decision(system, tmp_path):
    check(system, range(2), tmp_path)


@pytest.mark.slow
@pytest.mark.parametrize("system", SYSTEMS)
def test_kept_tables_change_no_decision_in_many_walks(system, tmp_path):
    assert check(system, range(2, 30), tmp_path)
