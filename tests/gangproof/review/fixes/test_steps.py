"""A promise holds although the scheduler acts between the steps of a fix."""

import jsonpatch
import pytest

from gangproof.analysis.editing.edits import assign
from gangproof.analysis.editing.source import Source
from gangproof.analysis.editing.steps import ApplyPhase
from gangproof.analysis.reductions import Immediate
from gangproof.analysis.verification import Question, Verdict
from gangproof.review.fixes.forecast import Forecast, Prospect
from gangproof.review.fixes.goals import Goal
from gangproof.review.fixes.plan import Plan
from gangproof.review.fixes.trials import Trials
from gangproof.systems.remedies.base import Remedies
from gangproof.systems.remedies.namespaces import namespace_quotas
from gangproof.systems.remedies.nodes import added_nodes
from gangproof.systems.remedies.scope import Scope
from gangproof.systems.remedies.setting import Risk, SettingChange
from gangproof.systems.volcano.configuration import Configuration
from gangproof.systems.volcano.remedies import VolcanoRemedies
from gangproof.systems.yunikorn.remedies import YuniKornRemedies
from reference.cluster import Reason
from reference.dynamics import Event, Transitions
from tests.helpers.gangproof.fix_objects import (
    KUEUE,
    job,
    kueue_job,
    kueue_queues,
    node,
    obj,
    pods_of,
    saved,
    stored,
    volcano_conf,
    volcano_job,
    volcano_queue,
    yunikorn_conf,
    yunikorn_job,
)
from tests.helpers.gangproof.public_reports import hosts, tas_queues
from tests.helpers.gangproof.shortcuts import find_fixes

pytestmark = pytest.mark.extended


def more_nodes(source, count):
    scope = Scope(source, None, {})
    return added_nodes(scope, source.cluster.nodes[0], VolcanoRemedies(scope).join, count)


def test_a_smaller_gang_can_take_the_first_of_two_new_nodes(tmp_path):
    objects = [node(2), volcano_queue("default"), volcano_conf("allocate", "priority", "gang", "predicates")]
    objects += [volcano_job("a", 1, cpu=2), volcano_job("big", 2, cpu=2), volcano_job("small", 1, cpu=2)]
    source = Source.read([str(saved(tmp_path, objects))])
    trials, goal = Trials(Forecast(source, 30), 30), Goal(gang="default/big", prospect=Prospect.RUNS)
    trials.deadline = float("inf")
    two, three = (trials.run([more_nodes(source, count)]) for count in (2, 3))
    assert two.after.prospect("default/big") is Prospect.RUNS
    assert "default/small could take the room" in trials.obstacle(goal, two).text
    assert trials.describer.fix(two, None).gains == ()
    assert trials.obstacle(goal, three) is None
    assert trials.describer.fix(three, None).gains == ("default/big", "default/small")


def test_trials_that_share_the_clusters_between_their_steps_get_the_answers_of_separate_ones(tmp_path):
    objects = [node(2), volcano_queue("default"), volcano_conf("allocate", "priority", "gang", "predicates")]
    objects += [volcano_job("a", 1, cpu=2), volcano_job("big", 2, cpu=2), volcano_job("small", 1, cpu=2)]
    source = Source.read([str(saved(tmp_path, objects))])

    def gains(trials, count):
        trials.deadline = float("inf")
        return trials.describer.fix(trials.run([more_nodes(source, count)]), None).gains

    shared, counts = Trials(Forecast(source, 30), 30), (4, 2, 3)
    separate = [gains(Trials(Forecast(source, 30), 30), count) for count in counts]
    assert [gains(shared, count) for count in counts] == separate
    assert len(set(separate)) > 1


def test_new_rules_are_in_force_before_nodes_are_added(tmp_path):
    objects = [node(2), volcano_queue("default"), stored(volcano_conf("allocate, preempt", "gang", "predicates"))]
    source = Source.read([str(saved(tmp_path, [*objects, volcano_job("a", 4)]))])
    (setting,) = Configuration(Scope(source, None, {})).with_actions(((), ("preempt",)))
    steps = Plan(source, [more_nodes(source, 1), setting.at(1)], VolcanoRemedies).steps()
    assert [each.phase for each in steps] == [
        ApplyPhase.CONFIGURE,
        ApplyPhase.RESTART,
        ApplyPhase.RESTART,
        ApplyPhase.GROW,
    ]
    assert steps[1].words[:4] == ("kubectl", "rollout", "restart", "deployment/volcano-scheduler")


@pytest.mark.slow
def test_kueue_retries_a_topology_workload_only_for_its_own_cohort(tmp_path):
    """Kueue 0.17.8 left such a Workload pending on empty nodes after its quota was raised."""
    flavor, team, local = kueue_queues(1, flavor={"nodeLabels": {"os": "linux"}, "topologyName": "hosts"})
    _, other, other_local = kueue_queues(4)
    other["metadata"]["name"] = other_local["metadata"]["name"] = other_local["spec"]["clusterQueue"] = "other"
    topology = obj(KUEUE, "Topology", "hosts", spec={"levels": [{"nodeLabel": "kubernetes.io/hostname"}]})
    host = node(4, labels={"os": "linux", "kubernetes.io/hostname": "n1"})
    jobs = [kueue_job("first", 4, "other"), kueue_job("x", 2)]
    path = saved(tmp_path, [host, flavor, topology, team, local, other, other_local, *jobs])
    fixes = find_fixes(path, skip_waiting=True).problems[0].fixes
    assert "into cohort" in " ".join(fixes[0].changes)
    assert all("cohort" in " ".join(each.changes) or each.risk is Risk.NODES or each.gains for each in fixes)


def test_two_changes_of_the_stock_configuration_are_one_command(tmp_path):
    source = Source.read([str(saved(tmp_path, [node(2), volcano_queue("default"), volcano_job("a", 4)]))])
    stock = Configuration(Scope(source, None, {}))
    settings = [*stock.with_actions(((), ("enqueue",))), *stock.capacity()]
    plan = Plan(source, [each.at(1) for each in settings], VolcanoRemedies)
    changed = source.changed(plan.edits, plan.additions).cluster.settings.volcano
    assert changed.actions == ("allocate", "backfill")
    assert changed.plugin("capacity")
    (step,) = plan.steps()
    assert "capacity" in step.words[-1]
    assert "enqueue" not in step.words[-1]


def test_a_gang_that_is_placed_between_the_steps_can_fragment_the_new_nodes(tmp_path):
    objects = [
        node(3),
        volcano_queue("default"),
        volcano_conf("allocate", "priority", "gang", "predicates", "nodeorder"),
    ]
    objects += [volcano_job("a", 1, cpu=3), volcano_job("b", 2, cpu=1), volcano_job("c", 3, cpu=2)]
    source = Source.read([str(saved(tmp_path, objects))])
    trials = Trials(Forecast(source, 30), 30)
    trials.deadline = float("inf")
    tight, roomy = (trials.run([more_nodes(source, count)]) for count in (3, 6))
    assert tight.after.prospect("default/c") is Prospect.RUNS
    assert "default/c" not in trials.describer.fix(tight, None).gains
    assert "default/c" in trials.describer.fix(roomy, None).gains


def test_a_higher_resource_quota_does_not_bring_back_refused_placeholders(tmp_path):
    quota = obj("v1", "ResourceQuota", "q", spec={"hard": {"requests.cpu": "2"}})
    gang = stored(yunikorn_job("x", 2))
    objects = [node(8), yunikorn_conf({"name": "a"}), quota, gang, *pods_of(gang, ["", ""])]
    source = Source.read([str(saved(tmp_path, objects))])
    scope, trials = Scope(source, None, {"x": Reason.of("")}), Trials(Forecast(source, 30), 30)
    trials.deadline = float("inf")
    (setting,) = namespace_quotas(scope)
    higher, again = setting.at(setting.steps), scope.resubmit(scope.work("x"), "", Risk.LIMIT)
    assert trials.run([higher]).after.cluster.settings.yunikorn.without_placeholders == ("x",)
    assert trials.run([higher, again]).after.cluster.settings.yunikorn.without_placeholders == ()


def test_yunikorn_is_restarted_for_a_limit_on_the_root_queue(tmp_path):
    conf = stored(yunikorn_conf({"name": "a"}, {"name": "b"}))
    path = saved(tmp_path, [node(4), conf, yunikorn_job("x", 3), yunikorn_job("y", 3, "root.b")])
    (fix,) = find_fixes(path, quick=True).problems[0].fixes
    assert "maxapplications of queue root " in fix.changes[0]
    assert [step.words[1:3] for step in fix.steps[1:]] == [("rollout", "restart"), ("rollout", "status")]


def test_a_job_that_backs_off_is_woken_after_a_higher_resource_quota(tmp_path):
    quota = stored(obj("v1", "ResourceQuota", "q", spec={"hard": {"requests.cpu": "3"}}))
    short, whole = stored(job("short", 3)), stored(job("whole", 1))
    objects = [node(8), quota, short, *pods_of(short, ["n1", "n1"]), whole, *pods_of(whole, ["n1"])]
    source = Source.read([str(saved(tmp_path, objects))])
    (setting,) = namespace_quotas(Scope(source, None, dict.fromkeys(source.cluster.gangs(), Reason.of(""))))
    steps = Plan(source, [more_nodes(source, 1), setting.at(1)], Remedies).steps()
    commands = [each.words[1:3] for each in steps if each.words[:1] != ("sleep",)]
    assert commands == [("patch", "resourcequota/q"), ("annotate", "job.batch/short"), ()]


def partly_reserved(name, queue):
    gang = stored(yunikorn_job(name, 3, queue))
    (placeholder,) = pods_of(gang, ["n1"])
    placeholder["metadata"] |= {"name": f"tg-{name}", "uid": f"tg-{name}", "ownerReferences": []}
    placeholder["metadata"]["annotations"]["yunikorn.apache.org/placeholder"] = "true"
    return [gang, *pods_of(gang, ["", "", ""]), placeholder]


def trials_of(folder, objects):
    source = Source.read([str(saved(folder, objects))])
    trials = Trials(Forecast(source, 30), 30)
    trials.deadline = float("inf")
    return trials, Scope(source, None, dict.fromkeys((app.name for app in source.cluster.applications), Reason.of("")))


@pytest.mark.parametrize("limit", [{}, {"maxapplications": 2}])
def test_a_parent_queue_counts_a_deleted_gang_until_yunikorn_restarts(tmp_path, limit):
    conf = stored(yunikorn_conf({"name": "p", "queues": [{"name": name} | limit for name in "ab"]} | limit))
    objects = [node(2), conf, *partly_reserved("x", "root.p.a"), *partly_reserved("y", "root.p.b")]
    trials, scope = trials_of(tmp_path, objects)
    trial = trials.run([scope.resubmit(scope.work("x"), "", Risk.WORKLOAD)])
    assert "root.p would count x" in trial if limit else trial.after.cluster.running


@pytest.mark.parametrize("runs", [False, True])
def test_yunikorn_is_restarted_only_without_running_or_partly_reserved_gangs(tmp_path, runs):
    """After a restart, the real shim created placeholders for a running gang, and they blocked all others."""
    conf, busy = stored(yunikorn_conf({"name": "a"}, {"name": "b"})), stored(yunikorn_job("busy", 2))
    objects = [node(4), conf, *partly_reserved("x", "root.a"), *partly_reserved("y", "root.b")]
    trials, scope = trials_of(tmp_path, objects + [busy, *pods_of(busy, ["n1", "n1"])] * runs)
    (setting,) = YuniKornRemedies(scope).safeguards()
    limit, again = setting.at(setting.steps), [scope.resubmit(scope.work(name), "", Risk.WORKLOAD) for name in "xy"]
    if runs:
        assert "placeholders again for busy" in trials.run([limit, *again])
    else:
        assert "y would keep its placeholders" in trials.run([limit, again[0]])
        assert trials.run([limit, *again]).after.cluster.queues.root.max_applications == 1


@pytest.mark.parametrize(("count", "gains"), [(1, ()), (2, ("x", "y"))])
def test_any_yunikorn_gang_can_take_a_new_node_out_of_turn(tmp_path, count, gains):
    """The real core gave the new node to a gang of lower priority."""
    nodes = [node(2, name, {"os": "linux"}) for name in ("n1", "n2")]
    large = {"group": {"minResource": {"cpu": "2"}}, "cpu": 2}
    busy = stored(yunikorn_job("busy", 2, **large))
    waiting = [yunikorn_job(name, 1, **large) for name in "xy"]
    objects = [*nodes, yunikorn_conf({"name": "a"}), busy, *pods_of(busy, ["n1", "n2"]), *waiting]
    trials, scope = trials_of(tmp_path, objects)
    trial = trials.run([added_nodes(scope, scope.cluster.nodes[0], YuniKornRemedies(scope).join, count)])
    assert trial.after.prospect("x") is Prospect.RUNS
    assert trials.describer.fix(trial, None).gains == gains


def test_a_new_limit_does_not_hold_back_a_gang_that_has_reserved_a_node(tmp_path):
    large = {"group": {"minResource": {"cpu": "2"}}, "cpu": 2}
    busy, waiting = stored(yunikorn_job("busy", 2, **large)), stored(yunikorn_job("x", 2, **large))
    pods = [*pods_of(busy, ["n1", "n2"]), *pods_of(waiting, ["", ""], creationTimestamp="2026-01-01T00:00:00Z")]
    nodes = [node(3, name) for name in ("n1", "n2")]
    trials, scope = trials_of(tmp_path, [*nodes, stored(yunikorn_conf({"name": "a"})), busy, waiting, *pods])
    remedies = YuniKornRemedies(scope)
    limit, again = (each.at(each.steps) for each in remedies.with_restarts(list(remedies.safeguards())))
    assert "x may have reserved a node" in trials.run([limit])
    assert trials.run([limit, again]).after.cluster.queues.find("root.a").max_applications == 1


def test_only_the_later_pods_of_an_application_were_refused(tmp_path):
    metadata = {"labels": {"applicationId": "x", "queue": "root.a"}}
    owner = stored(job("x", 3, metadata, schedulerName="yunikorn"))
    pods = pods_of(owner, ["", "", ""])
    for each in pods[1:]:
        refusal = {"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": "no room"}
        each["status"]["conditions"] = [refusal]
    trials, _ = trials_of(tmp_path, [node(3), yunikorn_conf({"name": "a"}), owner, *pods])
    assert len(trials.before.starting) == 3


def workload_of(owner, is_admitted=True):
    admission = {"clusterQueue": "team", "podSetAssignments": [{"name": "main", "flavors": {"cpu": "f"}, "count": 2}]}
    owners = [{"apiVersion": "batch/v1", "kind": "Job", "name": "x", "uid": owner["metadata"]["uid"]}]
    spec = {"queueName": "team", "podSets": [{"name": "main", "count": 2, "template": owner["spec"]["template"]}]}
    status = {"admission": admission} if is_admitted else {}
    return stored(obj(KUEUE, "Workload", "w", metadata={"ownerReferences": owners}, spec=spec, status=status))


def test_a_job_is_submitted_again_without_its_old_admission(tmp_path):
    """Kueue 0.17.8 never started a copy whose template still named the old Workload."""
    workload = workload_of(stored(kueue_job("x", 2, nodeSelector={"own": "a"})))
    owner = stored(kueue_job("x", 2, nodeSelector={"own": "a", "flavor": "f"}))
    owner["spec"]["template"]["metadata"] = {"annotations": {"kueue.x-k8s.io/workload": "w", "note": "kept"}}
    objects = [node(2), *kueue_queues(2, flavor={"nodeLabels": {"flavor": "f"}}), owner, workload]
    _, scope = trials_of(tmp_path, [*objects, *pods_of(owner, ["", ""])])
    plan = Plan(scope.source, [scope.resubmit(scope.work("default/w"), "", Risk.WORKLOAD)], Remedies)
    copy = jsonpatch.apply_patch(owner, plan.steps()[0].attachment.content)["spec"]["template"]
    assert (copy["metadata"]["annotations"], copy["spec"]["nodeSelector"]) == ({"note": "kept"}, {"own": "a"})


@pytest.mark.parametrize("is_admitted", [False, True])
def test_a_new_toleration_of_a_flavor_does_not_reach_pods_that_exist(tmp_path, is_admitted):
    """Kueue 0.17.8 left the pods of the admitted Workload pending beside the tainted nodes."""
    taint, owner = {"key": "reserved", "effect": "NoSchedule"}, stored(kueue_job("x", 2))
    queues = kueue_queues(2, flavor={"tolerations": [taint | {"operator": "Exists"}]})
    pods = pods_of(owner, ["", ""] * is_admitted)
    objects = [node(2, taints=[taint]), *queues, owner, workload_of(owner, is_admitted), *pods]
    now = trials_of(tmp_path, objects)[0].before
    assert now.prospect("default/w") is (Prospect.BLOCKED if is_admitted else Prospect.RUNS)
    assert now.result(Question.NEVER_STARTS).verdict is (Verdict.VIOLATED if is_admitted else Verdict.HOLDS)


def test_a_rejected_job_that_backs_off_is_submitted_again(tmp_path):
    """The real Job replaced its failed pods only after other gangs had taken the room."""
    conf, owner = yunikorn_conf({"name": "a", "resources": {"max": {"vcore": "1"}}}), stored(yunikorn_job("x", 2))
    failed = [each | {"status": {"phase": "Failed"}} for each in pods_of(owner, ["", ""])]
    path = saved(tmp_path, [node(4), conf, owner | {"status": {"failed": 2}}, *failed])
    (fix,) = find_fixes(path, quick=True).problems[0].fixes
    assert [each.split()[0] for each in fix.changes] == ["raise", "delete"]
    assert fix.gains == ("x",)


def test_a_rejected_application_with_pending_pods_is_submitted_again(tmp_path):
    conf, owner = yunikorn_conf({"name": "a", "resources": {"max": {"vcore": "1"}}}), stored(yunikorn_job("x", 2))
    (fix,) = (
        find_fixes(saved(tmp_path, [node(4), conf, owner, *pods_of(owner, ["", ""])]), quick=True).problems[0].fixes
    )
    assert [each.split()[0] for each in fix.changes] == ["raise", "delete"]


def two_cluster_queues(flavor=None, **spec):
    first, (_, other, local) = kueue_queues(2, flavor, **spec), kueue_queues(2, **spec)
    other["metadata"]["name"] = local["metadata"]["name"] = local["spec"]["clusterQueue"] = "other"
    return [*first, other, local]


def after_a_change(folder, objects):
    return trials_of(folder, objects)[0].run([SettingChange("change nothing", Risk.CAUSE)]).after


@pytest.mark.parametrize(("strategy", "overtaking"), [("StrictFIFO", {"default/y"}), ("BestEffortFIFO", set())])
def test_a_strict_queue_can_borrow_new_quota_first(tmp_path, strategy, overtaking):
    queues = two_cluster_queues(cohortName="all")
    queues[3]["spec"]["queueingStrategy"] = strategy
    after = after_a_change(tmp_path, [node(8), *queues, kueue_job("x", 2), kueue_job("y", 3, "other")])
    assert (after.starting, after.rivals("default/x")) == ({"default/x"}, overtaking)


@pytest.mark.parametrize(("spec", "unblocks"), [({}, False), ({"cohortName": "all"}, True)])
def test_another_cohort_can_take_the_new_topology_domain_for_good(tmp_path, spec, unblocks):
    queues = two_cluster_queues({"nodeLabels": {"os": "linux"}, "topologyName": "hosts"}, **spec)
    topology = obj(KUEUE, "Topology", "hosts", spec={"levels": [{"nodeLabel": "kubernetes.io/hostname"}]})
    host = node(1, labels={"os": "linux", "kubernetes.io/hostname": "n1"})
    trials, scope = trials_of(tmp_path, [host, topology, *queues, kueue_job("x", 2), kueue_job("y", 2, "other")])
    trial = trials.run([added_nodes(scope, scope.cluster.nodes[0], Remedies(scope).join, 3)])
    assert (trials.obstacle(Goal((Question.NEVER_STARTS,)), trial) is None) is unblocks


def test_a_gang_is_submitted_again_only_with_quota_for_its_placeholders(tmp_path):
    quota = stored(obj("v1", "ResourceQuota", "team", spec={"hard": {"requests.cpu": "5"}}))
    quota["status"] = {"used": {"requests.cpu": "3"}}
    gang = stored(yunikorn_job("x", 3))
    tainted = node(4, taints=[{"key": "reserved", "effect": "NoSchedule"}])
    objects = [tainted, yunikorn_conf({"name": "a"}), quota, gang, *pods_of(gang, [""] * 3)]
    fixes = find_fixes(saved(tmp_path, objects)).problems[0].fixes
    again = [" ".join(each.changes) for each in fixes if "again" in " ".join(each.changes)]
    assert again
    assert all("ResourceQuota default/team from 5 to 6" in each for each in again)


def test_workloads_of_two_queues_contend_for_a_topology(tmp_path):
    def contending(*queues):
        team, other = tas_queues(4, cohortName="all"), tas_queues(4, cohortName="all", local={"clusterQueue": "b"})[2:]
        other[0]["metadata"]["name"] = other[1]["metadata"]["name"] = "b"
        jobs = [kueue_job(name, 2, queue) for name, queue in zip("xy", queues, strict=True)]
        after = after_a_change(tmp_path, [*hosts(4), *team, *other, *jobs])
        assert not after.rivals("default/x")
        orders = Immediate(Transitions(after.analysis.model))
        actions = (each for state in orders.initial_states() for each in orders.actions(state))
        return {name for each in actions if each.event is Event.CYCLE for name in each.subjects}

    assert contending("team", "b") == {"default/x", "default/y"}
    assert not contending("team", "team")


@pytest.mark.parametrize(("cpus", "is_sure"), [(3, False), (4, True)])
def test_workloads_that_are_admitted_together_start_at_once_only_if_all_fit(cpus, is_sure, tmp_path):
    objects = [node(cpus), *kueue_queues(4, stopPolicy="Hold"), kueue_job("x", 2), kueue_job("y", 2)]
    source = Source.read([str(saved(tmp_path, objects))])
    trials = Trials(Forecast(source, 10), 10)
    trials.deadline = float("inf")
    queue = next(each for each in source.objects() if each.kind == "ClusterQueue")
    trial = trials.run([SettingChange("release", Risk.CAUSE, (assign(queue.spec, "stopPolicy", "None"),))])
    assert (trials.obstacle(Goal(gang="default/x", prospect=Prospect.RUNS), trial) is None) == is_sure


def test_a_live_queue_with_only_a_guarantee_gets_deserved_with_its_patch(tmp_path):
    queue = stored(volcano_queue("default", capability={"cpu": "2"}, guarantee={"resource": {"cpu": "1"}}))
    fix = find_fixes(saved(tmp_path, [node(8), queue, volcano_job("x", 3)])).problems[0].fixes[0]
    patched = jsonpatch.apply_patch(queue, list(fix.patches[0].operations))
    assert (patched["spec"]["capability"], patched["spec"]["deserved"]) == ({"cpu": "3"}, {"cpu": "1"})


@pytest.mark.parametrize("seconds", [1e-9, 30])
def test_an_obstacle_is_a_timeout_only_if_its_search_ran_out_of_time(tmp_path, seconds):
    jobs = [yunikorn_job(name, 3, "root.q") for name in "xy"]
    source = Source.read([str(saved(tmp_path, [node(4), yunikorn_conf({"name": "q"}), *jobs]))])
    obstacle = Trials(Forecast(source, seconds), seconds).obstacle(Goal((Question.DEADLOCK,)))
    assert obstacle.is_timeout == (seconds < 1)
