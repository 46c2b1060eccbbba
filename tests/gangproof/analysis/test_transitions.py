"""The transition relation: its keys, its races, and that the runs of the answers are its own."""

import dataclasses
from dataclasses import replace
from random import Random

import pytest

from gangproof.analysis.diagnosis import Outlook, prospects
from gangproof.analysis.profiles.registry import default_policy, scheduler_of
from gangproof.analysis.verification import Question, Verdict, verify
from gangproof.analysis.verification.analysis import Analysis
from reference.cluster import GangState, GangStatus, Queue, QueueTree, Resources, Settings
from reference.cluster.controller import Controller
from reference.cluster.loss_rules import LossRules, PodLoss
from reference.cluster.settings.volcano import STOCK_TIERS, PluginSettings, PodGroupStatus, VolcanoSettings
from reference.cluster.status import Lifetime, remainder
from reference.cluster.time_limits import TimeLimits
from reference.dynamics import Action, Event, Gang, Model, State, Transitions
from reference.manifests import load
from tests.gangproof.analysis.test_verdicts import cluster, cpu, gang, with_pods
from tests.helpers.gangproof.shortcuts import diagnose
from tests.helpers.gangproof.small_clusters import FAMILIES, bound_pod, evicting_snapshot, snapshot
from tests.helpers.paths import ROOT

SYSTEMS = ["yunikorn", "volcano", "kubernetes"]


@pytest.mark.parametrize("kind", [State, Gang])
def test_a_new_field_is_part_of_the_key(kind):
    state = Model(snapshot("volcano", Random(1).choice), scheduler_of("volcano")).initial
    old = state if kind is State else next(iter(state.gangs.values()))
    extended = dataclasses.make_dataclass("Extended", [("more", int, 0)], bases=(kind,), frozen=True)
    new = extended(**{each.name: getattr(old, each.name) for each in dataclasses.fields(old)})
    assert new.key == replace(new).key != replace(new, more=1).key


@pytest.mark.extended
def test_a_gang_that_fails_at_its_seventh_eviction_is_in_no_endless_loop():
    found = snapshot("volcano", Random(5394).choice)
    limited = Controller(losses=LossRules(on_pod_loss=PodLoss.ABORT, loss_rule="backoffLimit", tolerated_losses=6))
    statuses = tuple(replace(each, controller=limited) if each.name == "g0" else each for each in found.statuses)
    before, after = (Analysis(each, "volcano").present() for each in (found, replace(found, statuses=statuses)))
    assert before.looping == {"g0", "g1"}
    assert (after.looping, set(after.failed), after.has_started("g1")) == (set(), {"g0"}, True)


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("tolerated", [300, 2**31 - 1])
def test_a_loop_that_is_too_long_to_follow_is_not_called_endless(tolerated):
    found = snapshot("volcano", Random(429).choice)
    limited = Controller(
        losses=LossRules(on_pod_loss=PodLoss.ABORT, loss_rule="backoffLimit", tolerated_losses=tolerated)
    )
    statuses = tuple(replace(each, controller=limited) if each.name == "g0" else each for each in found.statuses)
    clusters = (found, replace(found, statuses=statuses))
    results = [verify(each, questions=[Question.NEVER_STARTS], max_states=150).results[0] for each in clusters]
    assert [each.verdict for each in results] == [Verdict.VIOLATED, Verdict.UNKNOWN]


def singles(action):
    """Return the offered actions that a combined one stands for."""
    if action.event is Event.BIND and action.pods:
        return [replace(action, pods=(each,)) for each in action.pods]
    if action.event is Event.BIND:
        return [replace(action, count=1)] * action.count
    return [replace(action, subjects=(name,)) for name in action.subjects] if action.subjects[1:] else [action]


def holdings(state):
    return {name: sorted((pod.task_group, pod.node) for pod in each.pods) for name, each in state.gangs.items()}


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("system", SYSTEMS)
def test_every_run_of_the_searches_replays_with_offered_actions(system):
    replayed = 0
    for seed in range(12):
        draw = evicting_snapshot if seed % 4 == 3 and system != "yunikorn" else snapshot
        found = draw(system, Random(seed).choice, operators=seed % 3 == 2)
        verify(found, analysis=(analysis := Analysis(found, default_policy(found))), max_states=150)
        for region in (*analysis.starts.regions, *analysis.starts_in_any_order.regions):
            runs = region.transitions
            for node in [each for each in region.search.nodes if runs.rest(each.state)][:4]:
                first, actions = node.path()
                states = [first]
                for action in (single for each in actions for single in singles(each)):
                    offered = [state for state in states if action in runs.actions(state)]
                    assert offered or action.event is Event.BIND, (seed, action)  # the gang may have all its pods
                    after = (each for state in offered for each in runs.successors(state, action))
                    states = list({runs.key(each): each for each in after}.values()) or states
                assert holdings(node.state) in map(holdings, states), seed
                replayed += 1
    assert replayed > 10


@pytest.mark.parametrize("priority", [0, 1000])
def test_any_waiting_group_can_get_the_room_that_becomes_free(priority):
    gangs = [gang(2, priority=priority), gang(2, priority=priority, can_preempt=False), gang(2)]
    found = with_pods(cluster("kubernetes", [2], *gangs), {"g0": [0, 0]}, "g2")
    outlooks = {each.gang: each for each in diagnose(found, "kubernetes")}
    assert (outlooks["g1"].outlook, outlooks["g1"].depends_on_order) == (Outlook.UNKNOWN, True)
    assert outlooks["g2"].outlook is Outlook.WAIT


@pytest.mark.parametrize(("system", "outlook"), [("kubernetes", Outlook.UNKNOWN), ("volcano", Outlook.WAIT)])
def test_the_last_pod_of_a_group_needs_others_that_still_run(system, outlook):
    found = cluster(system, [3], gang(3))
    (app,) = found.applications
    labels = replace(app.task_groups[0].neighbours, labels=(("job-name", "g0"),))
    whole = replace(app, task_groups=(group := replace(app.task_groups[0], size=4, neighbours=labels),))
    left = replace(app, task_groups=(replace(group, min_member=1, size=None),))
    status = GangStatus(whole, GangState.PARTLY_PLACED, 3, lifetime=Lifetime.BATCH)
    pods = tuple(bound_pod(whole, group, i, "n0") for i in range(3))
    found = replace(found, applications=(left,), running=pods, statuses=(status,))
    assert [each.outlook for each in diagnose(found, system)] == [outlook]


@pytest.mark.extended
def test_volcano_may_evict_on_either_of_two_equal_nodes():
    """One node has a single pod, and the other a pod of a gang."""
    gangs = [gang(1, 2), gang(2, 2), gang(1, 2, priority=9)]
    found = with_pods(cluster("volcano", [2, 2, 2], *gangs), {"g0": [0], "g1": [1, 2]})
    volcano = VolcanoSettings(("allocate", "preempt"), ((PluginSettings("priority"), STOCK_TIERS[0][1]),))
    found = replace(found, settings=Settings(volcano=volcano))
    runs = Transitions(Model(found, scheduler_of("volcano")))
    outcomes = runs.successors(next(runs.initial_states()), Action(Event.CYCLE))
    victims = [each.evictions[0].victim[:2] for each in outcomes]
    assert (victims[0], set(victims)) == ("g0", {"g0", "g1"})
    assert verify(found, questions=[Question.BELOW_MINIMUM]).results[0].verdict is Verdict.VIOLATED


@pytest.mark.parametrize("system", ["volcano", "kubernetes"])
@pytest.mark.parametrize(("may_miss", "verdict"), [(False, Verdict.HOLDS), (True, Verdict.VIOLATED)])
def test_a_job_whose_operator_misses_an_eviction_runs_on_with_a_part(system, may_miss, verdict):
    found = with_pods(cluster(system, [2], gang(2), gang(1, priority=9)), {"g0": [0, 0]})
    fragile = Controller(losses=LossRules(on_pod_loss=PodLoss.ABORT, may_miss_loss=may_miss))
    volcano = VolcanoSettings(("allocate", "preempt"), ((PluginSettings("priority"), STOCK_TIERS[0][1]),))
    found = replace(
        found,
        statuses=(replace(found.statuses[0], controller=fragile), found.statuses[1]),
        settings=Settings(volcano=volcano if system == "volcano" else None),
    )
    assert verify(found, questions=[Question.BELOW_MINIMUM]).results[0].verdict is verdict


@pytest.mark.extended
def test_a_service_can_take_the_room_that_two_ending_gangs_free_together():
    """The older gang fits as soon as either has ended. The service fits once each has lost two pods of three."""
    gangs = [gang(3), gang(3), gang(1, 3), gang(4)]
    found = with_pods(cluster("volcano", [3, 3], *gangs), {"g0": [0] * 3, "g1": [1] * 3}, "g3")
    found = replace(found, settings=Settings(volcano=VolcanoSettings(("allocate",))))
    assert [each.depends_on_order for each in diagnose(found, "volcano") if each.gang == "g2"] == [True]


@pytest.mark.parametrize("system", ["yunikorn", "kubernetes"])
@pytest.mark.parametrize(("later", "victims"), [(0, {"g0", "g1"}), (1, {"g1"})])
def test_either_of_two_pods_of_the_same_age_can_be_the_first_victim(system, later, victims):
    found = cluster(system, [6], gang(3), gang(3), gang(1, queue="b", priority=9))
    found = with_pods(found, {"g0": [0] * 3, "g1": [0] * 3})
    times = {"g0": 10**6, "g1": (1 + later) * 10**6}
    pods = (replace(p, created=times[p.application], started=times[p.application]) for p in found.running)
    leaves = Queue("root.p.a"), Queue("root.p.b", guaranteed=cpu(2))
    queues = QueueTree(Queue("root", children=(Queue("root.p", children=leaves),)))
    found = replace(found, running=tuple(pods), queues=queues)
    runs = Transitions(Model(found, scheduler_of(default_policy(found))))
    outcomes = runs.successors(next(runs.initial_states()), Action(Event.CYCLE))
    assert {each.victim[:2] for state in outcomes for each in state.evictions} == victims


def test_the_stored_phase_of_a_pod_group_is_part_of_the_key():
    def key(phase):
        settings = Settings(volcano=VolcanoSettings(pod_groups=(PodGroupStatus("g0", phase),)))
        model = Model(replace(cluster("volcano", [2], gang(2)), settings=settings), scheduler_of("volcano"))
        return model.key(model.initial)

    assert key("Running") != key("")


@pytest.mark.extended
@pytest.mark.parametrize(("seed", "operators"), [(26, True), (50, True)])
def test_a_gang_that_needs_a_timeout_in_some_order_of_arrival_cannot_always_start(seed, operators):
    verified = verify(snapshot("yunikorn", Random(seed).choice, operators=operators))
    assert verified[Question.DEADLOCK].verdict is verified[Question.NEVER_STARTS].verdict is Verdict.VIOLATED


@pytest.mark.parametrize("others", [0, 300])
def test_a_deadlock_stays_stuck_beside_any_amount_of_other_work(others):
    found = cluster("yunikorn", [4, others + 1], gang(3, pool="n0"), gang(3, pool="n0"), *[gang(1, queue="b")] * others)
    whole = found.applications[:2]
    found = with_pods(found, {f"g{2 + i}": [1] for i in range(others)})
    held = (replace(bound_pod(a, a.task_groups[0], i, "n0"), is_placeholder=True) for a in whole for i in range(2))
    found = replace(
        found,
        applications=tuple(remainder(app, {"w": 2}, {}) for app in whole),
        running=(*found.running, *held),
        statuses=(*(GangStatus(app, GangState.PARTLY_PLACED, 3) for app in whole), *found.statuses[2:]),
    )
    pending = prospects(found, "yunikorn-current").pending
    assert [(each.outlook, each.is_sampled) for each in pending] == [(Outlook.STUCK, False)] * 2


@pytest.mark.extended
def test_a_controller_reacts_to_a_pod_that_volcano_binds_and_evicts_in_one_cycle():
    found = snapshot("volcano", Random(6255).choice)
    fragile = Controller(losses=LossRules(on_pod_loss=PodLoss.ABORT, loss_rule="backoffLimit"))
    statuses = tuple(replace(each, controller=fragile) if each.name == "g1" else each for each in found.statuses)
    before, after = (Analysis(each, "volcano").present() for each in (found, replace(found, statuses=statuses)))
    assert before.looping == {"g0", "g1", "g2"}
    assert "g1" not in after.gangs


@pytest.mark.parametrize(("deadline", "verdict"), [(0, Verdict.HOLDS), (60, Verdict.VIOLATED)])
def test_a_maximum_can_be_exceeded_only_after_a_timeout(deadline, verdict):
    """One large pod fills the node until its job gives up. Then three small ones run where two are allowed."""
    found = with_pods(cluster("volcano", [4], gang(2, 4), gang(3), maximum=Resources(pods=2)), {"g0": [0]})
    first, second = found.statuses
    first = replace(
        first, state=GangState.PARTLY_PLACED, controller=Controller(limits=TimeLimits(deadline_seconds=deadline))
    )
    waiting = (remainder(first.definition, {"w": 1}, {"w": {}}), second.definition)
    found = replace(found, applications=waiting, statuses=(first, second))
    assert verify(found, questions=[Question.QUOTA]).results[0].verdict is verdict


@pytest.mark.parametrize(
    ("system", "family", "seed", "victim"),
    [("yunikorn", "plain", 146, "g1"), ("yunikorn", "evictions", 137145, "g2"), ("volcano", "evictions", 137228, "g0")],
)
def test_a_start_counts_although_the_same_cycle_preempts_the_gang(system, family, seed, victim):
    found = FAMILIES[family](system, seed)
    analysis = Analysis(found, default_policy(found))
    present = analysis.present()
    events = [step.event for step in present.steps if victim in step.gangs]
    assert events.index(Event.BIND) < events.index(Event.EVICT)
    assert not analysis.model.initial.has_started(victim)
    assert present.has_started(victim)


@pytest.mark.extended
def test_an_eviction_loop_through_a_resource_quota_does_not_hang():
    analysis = Analysis(FAMILIES["controllers"]("volcano", 137136), "volcano")
    assert not analysis.present().is_idle
    assert "preemption loop" in [each.subject for each in analysis.caveats]


@pytest.mark.extended(only=["yunikorn"])
@pytest.mark.parametrize(("system", "seed"), [("kubernetes", 5), ("yunikorn", 6)])
def test_the_order_of_questions_changes_no_verdict_and_no_caveat(system, seed):
    found, unknown = (
        FAMILIES["evictions"](system, seed),
        Controller(losses=LossRules(on_pod_loss=PodLoss.UNKNOWN, loss_rule="a rule")),
    )
    found = replace(found, statuses=tuple(replace(each, controller=unknown) for each in found.statuses))
    forward = verify(found, max_states=100).results
    assert any(each.caveats for each in forward)
    assert verify(found, questions=reversed(Question), max_states=100).results == forward[::-1]


@pytest.mark.extended
def test_a_cycle_that_cannot_be_split_further_is_applied_whole():
    folder = ROOT / "specs/yunikorn/current/findings/accepted_with_a_real_pod"
    assert verify(load([folder]).cluster, max_states=500)[Question.NEVER_STARTS].verdict is Verdict.VIOLATED
