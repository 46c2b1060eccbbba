"""The drawn workloads are ones that a cluster would get and accept, and the answer says how bad their flaw is."""

import itertools

import pytest

import gangproof
from gangproof.analysis.editing.source import Source
from gangproof.review.draws.drawing import Drawer
from gangproof.review.draws.flaws import Flaw
from gangproof.review.draws.judge import Judge
from gangproof.review.draws.results import DrawsOutcome
from tests.helpers.gangproof import configurations as made
from tests.helpers.gangproof.configurations import FLAWED, GPU, SOUND, saved

pytestmark = pytest.mark.extended


@pytest.fixture(autouse=True)
def without_settings(monkeypatch):
    """The search for a setting takes most of the time, and has tests of its own."""
    monkeypatch.setattr("gangproof.review.draws.settings._MAX_TRIALS", 0)


def judge_of(tmp_path, objects):
    return Judge(Source.read([str(saved(tmp_path, objects))]))


def first_workloads(judge, count):
    return list(itertools.islice(Drawer(judge, seed=0).workloads(), count))


def requests(manifest):
    return manifest["spec"]["template"]["spec"]["containers"][0]["resources"]["requests"]


def teams(count):
    """Each team runs one gang of up to two nodes, so it takes as many teams as nodes for a deadlock."""
    limits = {"maxapplications": 1, "resources": {"max": {GPU: "8"}}}
    return made.yunikorn(*({"name": f"team{number}", **limits} for number in range(count)))


def test_every_queue_submits_at_once(tmp_path):
    judge = judge_of(tmp_path, [teams(13), *made.gpu_nodes(13)])
    everyone = max(first_workloads(judge, 3), key=len)
    assert len(everyone) == 13
    assert Flaw.DEADLOCK_UNTIL_TIMEOUT in judge.judgement(everyone).flaws


def test_a_queue_that_admits_no_ordinary_pod_does_not_pass(tmp_path):
    file = saved(tmp_path, [*made.kueue_teams(8, by_host=True, cohortName="all", is_bare=True), *made.gpu_nodes()])
    result = gangproof.review_cluster(file, draws=6)
    assert result.exit_status == 3
    assert result.draws.refused_requests == dict.fromkeys(["queue speech", "queue vision"], ("cpu", "memory"))
    assert {row["verdict"] for row in result.rows} == {"unknown"}


def test_such_a_queue_is_still_searched_for_other_flaws(tmp_path):
    file = saved(tmp_path, [*made.kueue_teams(8, is_bare=True), *made.gpu_nodes()])
    assert gangproof.review_cluster(file, draws=2).draws.breaking.flaw == "no_deadlock"


def test_pods_request_nothing_that_we_have_invented_for_the_nodes(tmp_path):
    file = saved(tmp_path, [teams(2)])
    workload = gangproof.review_cluster(file, nodes="2:gpu=4", draws=2).workload
    assert [requests(job) for job in workload] == [{GPU: "4", "cpu": "1", "memory": "1Gi"}] * 2
    on_real_nodes = gangproof.review_cluster(file, saved(tmp_path, [*workload, *made.gpu_nodes()], "real"))
    assert on_real_nodes["no_deadlock"].result.violations


def test_pods_meet_the_strictest_pod_security_level(tmp_path):
    namespaces = [made.made("v1", "Namespace", name) for name in ("speech", "vision")]
    for namespace in namespaces:
        namespace["metadata"]["labels"] = {"pod-security.kubernetes.io/enforce": "restricted"}
    result = gangproof.review_cluster(saved(tmp_path, [*namespaces, *SOUND["kueue by host"]]), draws=6)
    assert result.draws.outcome is DrawsOutcome.PASSED


def test_no_pod_claims_a_user_before_yunikorns_admission_controller(tmp_path):
    result = gangproof.review_cluster(saved(tmp_path, FLAWED["queues behind ACLs"][1]), draws=4)
    assert "yunikorn.apache.org/user.info" not in result.draws.breaking.yaml
    options = {option for gang in result.draws.breaking.gangs for option in gang.submit_with.split()}
    assert {"--as=ada", "--as-group=painters"} <= options


def test_an_urgent_pod_cuts_a_gang_on_many_nodes_although_a_full_queue_enqueues_nothing(tmp_path):
    plugins = [{"name": "priority"}, {"name": "gang", "enablePreemptable": False}]
    plugins += [{"name": name} for name in ("predicates", "proportion", "nodeorder", "binpack")]
    conf = {"actions": "enqueue, allocate, preempt, backfill", "tiers": [{"plugins": plugins}]}
    classes = [
        made.made("scheduling.k8s.io/v1", "PriorityClass", name, value=value)
        for name, value in (("low", 1), ("high", 9))
    ]
    judge = judge_of(tmp_path, [conf, *classes, *made.gpu_nodes(64)])
    assert any(Flaw.BELOW_MINIMUM in judge.judgement(workload).flaws for workload in first_workloads(judge, 6))


def test_gangs_just_above_their_shares_starve_although_overcommit_limits_the_enqueued(tmp_path):
    """10 and 28 cores are above the shares of 8 and 24, and together within 1.2 times the nodes."""
    queues = made.volcano("gang", "overcommit", "proportion", speech={"weight": 1}, vision={"weight": 3})
    nodes = made.nodes(4)
    for node in nodes:
        node["status"]["allocatable"]["cpu"] = "8"
    judge = judge_of(tmp_path, [*queues, *nodes])
    assert any(Flaw.NEVER_STARTS in judge.judgement(workload).flaws for workload in first_workloads(judge, 8))


@pytest.mark.parametrize(
    ("name", "flaw", "seconds"),
    [("yunikorn parent", Flaw.DEADLOCK_UNTIL_TIMEOUT, 900), ("no gang plugin", Flaw.DEADLOCK, None)],
)
def test_a_deadlock_that_a_timeout_ends_is_told_from_one_that_lasts(name, flaw, seconds, tmp_path):
    breaking = gangproof.review_cluster(saved(tmp_path, FLAWED[name][1]), draws=4).draws.breaking
    assert (breaking.flaw, breaking.rank, breaking.timeout_seconds) == ("no_deadlock", flaw.rank, seconds)


def test_a_deadlock_that_loses_its_timeout_is_a_regression(tmp_path):
    objects = FLAWED["kueue above the nodes"][1]
    configuration = {"apiVersion": "config.kueue.x-k8s.io/v1beta2", "kind": "Configuration"}
    timed = saved(tmp_path, [{**configuration, "waitForPodsReady": {"timeout": "5m"}}, *objects], "timed")
    endless = saved(tmp_path, objects, "endless")
    assert gangproof.review_cluster(timed, endless, require_pair=True, draws=2).changes.regressions
    assert not gangproof.review_cluster(endless, timed, require_pair=True, draws=2).changes.regressions
