"""The advised steps, carried out on the objects. Every node has 8 GPUs, and `train` needs whole nodes."""

import itertools
import re
from random import Random

import pytest

import gangproof as gp
from bench.live.client import make
from bench.live.moves import fragmented, score
from gangproof.inputs.placement_settings import settings_to_try
from gangproof.placements.compare.answer.finding import Subject
from gangproof.placements.compare.answer.settings import setting_change
from gangproof.placements.compare.helpful_setting import HelpfulSetting, SettingTrials
from gangproof.placements.figures.key import Key
from gangproof.placements.figures.moves import before_and_after
from gangproof.runtime.display_names import DisplayNames
from tests.helpers.gangproof.answers import printed
from tests.helpers.gangproof.fragmented import SYSTEMS, Objects, advised, budget, evicted, results, stranded, work

pytestmark = pytest.mark.extended


def works(objects, plan):
    return score([objects.carry_out(plan, Random(0))])["working"] == 1


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("is_large", [False, True])
@pytest.mark.parametrize("nodes", ["012", "120", "201"])
def test_the_fewest_moves_are_the_least_harmful(cluster, nodes, is_large, monkeypatch):
    if is_large:
        monkeypatch.setattr("solver_placement.comparison.moves._MAX_PODS", 1)
    fragile = work("once", nodes[0], kind="Job", retries=0), work("shell", nodes[1], kind="Pod")
    file = cluster(3, *fragile, work("web", nodes[2])).written()
    placed = gp.to_json(gp.place(file, objectives=["admission", "moves"]))
    assert evicted(stranded(file)) == evicted(placed) == ["web-0"]
    assert [phase["name"] for phase in placed["phases"]] == ["admission", "moves"]


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    ("running", "pods", "harm"),
    [
        ([work("a", "0", kind="Pod"), work("b", "11", kind="Job"), work("c", "222")], ["c-0", "c-1", "c-2"], {}),
        (
            [work("a", "0", kind="Pod"), work("b", "11", kind="Job"), work("c", "2", kind="Job", retries=0)],
            ["b-0", "b-1"],
            {"interrupts": ["ml/b"]},
        ),
        (
            [work("a", "0", kind="Pod"), work("b", "11", kind="Job", retries=1), work("c", "222", kind="Job")],
            ["c-0", "c-1", "c-2"],
            {"interrupts": ["ml/c"]},
        ),
        ([work("a", "0", kind="Pod"), work("b", "12", is_protected=True)], ["a"], {"ends": ["ml/a"]}),
    ],
)
def test_harm_counts_before_the_number_of_pods(cluster, running, pods, harm):
    objects = cluster(3, *running)
    found = stranded(objects.written())
    plan = found["advised_plan"]
    assert (len(found["moves"]), found["fewest_moves"]) == (1, 1)
    assert (evicted(plan), {key: names for key, names in plan["harm"].items() if names}) == (pods, harm)
    assert works(objects, plan)


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    ("options", "objects", "named"),
    [
        ({"is_protected": True}, [], "do-not-disrupt"),
        ({"pod": {"tolerations": [{"operator": "Exists"}]}}, [], "tolerates"),
        ({}, [budget("web", 0, "strict")], "ml/strict"),
        ({}, [budget("web", 1), budget("web", 1, "second")], "ml/second"),
    ],
)
def test_the_obstacle_is_named(cluster, options, objects, named):
    plan = advised(cluster(2, work("web", "01", **options), objects=objects))
    assert (plan["has_room"], plan["commands"], plan["is_certain"]) == (True, [], False)
    assert named in plan["obstacle"]


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("system", SYSTEMS)
def test_a_budget_gives_batches(cluster, system):
    objects = cluster(2, work("web", "000111"), objects=[budget("web", 2)], system=system)
    found = stranded(objects.written())
    plan = found["advised_plan"]
    assert (found["moves"], found["moves_cannot_help"]) == ([], False)
    assert ([len(turn["pods"]) for turn in plan["turns"]], plan["budgets"]) == ([2, 1], ["ml/web"])
    assert plan["is_certain"]
    assert works(objects, plan)


def test_an_empty_node_of_the_gang_is_cordoned_but_no_other_is_uncordoned(cluster):
    objects = cluster(4, work("web", "011"), train="--")
    objects.nodes[3]["spec"] = {"unschedulable": True}
    commands = advised(objects)["commands"]
    assert (commands[0], commands[-1]) == ("kubectl cordon gpu-0 gpu-2", "kubectl uncordon gpu-0 gpu-2")


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("system", SYSTEMS)
@pytest.mark.parametrize(("sizes", "used"), [((1, 4), (4, 7)), ((2, 2, 3), (4, 5))])
def test_replacements_that_could_block_each_other_come_in_batches(cluster, system, sizes, used):
    moving = [work(f"small-{number}", "0", size, "Job") for number, size in enumerate(sizes)]
    staying = [work(f"large-{node}", str(node), size, is_protected=True) for node, size in enumerate(used, 1)]
    objects = cluster(3, *moving, *staying, system=system)
    plan = advised(objects)
    if system == "yunikorn" and used == (4, 7):  # once gpu-0 is cordoned, train reserves the small pod's only node
        assert "reserved" in plan["obstacle"]
        return
    assert len(plan["turns"]) == 2
    assert plan["is_certain"]
    assert works(objects, plan)


def test_pods_that_would_have_to_swap_get_no_steps(cluster):
    running = work("a", "0", 3), work("b", "1", 4), work("c", "2", 2), work("d", "1", 3, is_protected=True)
    plan = advised(cluster(3, *running, work("e", "2", 4, is_protected=True)))
    assert (plan["has_room"], plan["turns"]) == (True, [])


@pytest.mark.parametrize(("nodes", "is_certain"), [("012", False), ("0123", True)])
def test_a_rival_gets_room_too_or_is_named(cluster, nodes, is_certain):
    plan = advised(cluster(len(nodes), work("web", nodes), work("rival", "-", 8, "Job"), train="--"))
    assert (plan["is_certain"], "ml/rival" in plan["risk"]) == (is_certain, not is_certain)
    assert len(plan["moves"]) == len(nodes) - 1


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("system", SYSTEMS)
@pytest.mark.parametrize("kind", ["Pod", "Deployment"])
def test_no_start_is_promised_if_a_plain_pod_waits_for_the_same_room(cluster, system, kind):
    objects = cluster(2, work("web", "01", kind="Job"), work("rival", "-", 8, kind), system=system)
    answer = gp.what_if(objects.written(), gangs=["train"], moves=True, system=system)
    assert not answer.gangs[0].advised_plan.is_certain


@pytest.mark.parametrize("cause", ["not ready", "has changed"])
def test_a_stateful_set_that_would_not_bring_the_same_pod_keeps_it(cluster, cause):
    objects = cluster(2, work("db", "01", kind="StatefulSet"))
    spec = objects.others[-1]["spec"]
    del spec["podManagementPolicy"]
    assert advised(objects)["is_certain"]
    if cause == "not ready":
        objects.pods[-2]["status"]["conditions"] = [{"type": "Ready", "status": "False"}]
    else:
        spec["template"]["spec"]["nodeSelector"] = {"pool": "new"}
    assert cause in advised(objects)["obstacle"]


@pytest.mark.parametrize("ignores_evictions", [False, True])
def test_the_retries_of_a_plain_job_count_for_all_its_pods(cluster, ignores_evictions):
    job = work("etl", "00", kind="Job", retries=1)
    if ignores_evictions:
        rule = {"action": "Ignore", "onPodConditions": [{"type": "DisruptionTarget"}]}
        job.options["job"]["podFailurePolicy"] = {"rules": [rule]}
    objects = cluster(2, job, work("web", "1", is_protected=True))
    objects.others = [obj for obj in objects.others if obj["kind"] != "PodGroup"]
    for obj in (*objects.pods, *(owner["spec"]["template"] for owner in objects.others)):
        obj["spec"].pop("schedulingGroup", None)
    harm = advised(objects)["harm"]
    assert (harm["ends"], harm["unknown_owners"]) == ([] if ignores_evictions else ["ml/etl"], [])


def test_a_setting_that_displaces_as_much_as_it_starts_is_not_advised(cluster):
    report = gp.compare(cluster(2, work("web", "01")).written())
    subject = Subject(report, report.comparison.policies[0])
    for gain in (-1000, 0, 1000):
        trials = SettingTrials(HelpfulSetting("pack", "packed", gain, started=("a",), displaced=("b",)))
        assert bool(setting_change(subject, trials, "gpu").option) == (gain > 0)


def test_the_setting_allows_for_running_deployments(cluster):
    assert "no-spread" in stranded(cluster(2, work("web", "01")).written())["replay"]["setting"]["policy"]
    assert "kube-scheduler" in printed(gp.compare(cluster(2, work("web", "01"), system="volcano").written()))


@pytest.mark.parametrize(("kind", "is_spread"), [("Deployment", True), ("Job", False)])
def test_packing_alone_warns_that_a_running_service_still_spreads(cluster, kind, is_spread):
    loaded = gp.load(cluster(2, work("web", "01", kind=kind)).written()).cluster
    settings = settings_to_try(loaded, "kubernetes", for_replay=True)
    assert settings[0].name == "pack"
    assert {"spreading" in setting.text for setting in settings if setting.name.startswith("pack")} == {is_spread}


def test_an_exceeded_quota_without_a_status_keeps_the_pods(cluster):
    quota = make("v1", "ResourceQuota", "lowered", "ml", spec={"hard": {"pods": "2"}})
    assert advised(cluster(2, work("web", "01"), objects=[quota]))["turns"] == []


def test_a_name_that_is_no_kubernetes_name_gets_no_commands(cluster):
    plan = advised(cluster(2, work("a$(b)", "01")))
    assert plan["turns"]
    assert not plan["commands"]


@pytest.mark.slow
def test_all_commands_give_one_plan(cluster, tmp_path_factory):
    file = cluster(3, work("a", "0", kind="Pod"), work("web", "1122")).written()
    plan = stranded(file)["advised_plan"]
    folder = tmp_path_factory.mktemp("review")
    review = gp.review_cluster(file, fixes=folder / "fixes", output=folder / "page.html")
    assert gp.to_json(review)["stranded"]["advised_plan"] == plan
    assert gp.to_json(gp.what_if(file, gangs=["train"], moves=True))["gangs"][0]["advised_plan"] == plan
    for text in ((folder / "fixes/README.txt").read_text(), printed(gp.compare(file), verbose=True)):
        assert all(command in text for command in plan["commands"])
    assert plan["commands"][0] in (folder / "page.html").read_text()


@pytest.mark.slow
def test_the_picture_has_only_the_nodes_that_change(tmp_path):
    report = gp.compare(Objects(fragmented(Random(1), 40), "kubernetes", tmp_path).written(), witness=False)
    plan = report.plans["kubernetes"]
    picture = before_and_after(
        report.cluster, plan.placement, [plan.gang], "gpu", DisplayNames(), Key.of(report.cluster)
    )
    assert set(re.findall(r"gpu-\d+", picture)) <= {*plan.cordoned, *(move.target for move in plan.moves)}
    assert all(name in picture for name in (plan.gang, *plan.cordoned))


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("system", SYSTEMS)
def test_generated_clusters_keep_every_promise(system, tmp_path):
    counts = score(list(itertools.islice(results(system, 0, tmp_path), 6)))
    assert counts["promised"] >= 3
    assert counts["broken promises"] == counts["unannounced losses"] == 0
