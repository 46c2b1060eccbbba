"""What ``compare`` says about a loss: who causes it, which rule holds a gang back, and which setting helps."""

import importlib
import json
from dataclasses import replace

import pytest

import gangproof as gp
from gangproof.placements.compare.answer.gap import gap_text
from gangproof.placements.figures.key import Key
from gangproof.placements.figures.placements import nodes as draw_nodes
from gangproof.placements.wording.witness import free, merged_rows, whole_request
from gangproof.runtime.errors import UsageError
from reference.cluster import Constraints, GangStyle, RunningPod, Settings, TopologyConstraint
from reference.cluster.settings.volcano import VolcanoSettings
from reference.errors import InputError
from reference.validate import validate

pytestmark = pytest.mark.extended

GPU = "nvidia.com/gpu"
HOST = "kubernetes.io/hostname"
SCHEDULERS = ["yunikorn", "yunikorn-current", "volcano", "kubernetes", "kueue"]


def gpus(count):
    return gp.Resources({GPU: 1000 * count, "vcore": 4000 * count})


def gang(name, pods, size, queue="a", most=None):
    return gp.Application(
        name, f"root.{queue}", (gp.TaskGroup("w", pods, gpus(size), size=most),), style=GangStyle.HARD
    )


def cluster_of(nodes, *gangs):
    queues = gp.Queue("root", children=tuple(map(gp.Queue, sorted({app.queue for app in gangs}))))
    in_order = tuple(replace(app, submitted=number) for number, app in enumerate(gangs))
    return gp.Cluster(tuple(gp.Node(f"n{i:02}", gpus(8)) for i in range(nodes)), gp.QueueTree(queues), in_order)


def row_of(cluster, policy=(), **options):
    return gp.to_json(gp.compare(cluster, policy, witness=False, time_limit=3600, **options))["policies"][0]


def rules_of(row):
    return {held["gang"]: (held["rule"], *held["holders"]) for held in row["held_back"]}


STARVED = cluster_of(2, gang("tune", 2, 1), gang("train", 1, 8), gang("late", 7, 1))


@pytest.mark.parametrize("policy", SCHEDULERS)
def test_a_gang_is_passed_over_without_a_gap_and_the_setting_starts_it(policy):
    row = row_of(STARVED, policy)
    assert (row["gap"], row["packing_loss"]["bound"], row["passed_over"]) == (0, 0, ["train"])
    assert [(found["gang"], found["kind"]) for found in row["packing_decisions"]] == [("tune", "nodes")]
    assert (row["setting"]["gain"], row["setting"]["displaced"]) == (1000, ["late"])
    assert row_of(STARVED, row["setting"]["policy"])["admitted"] == ["train", "tune"]


def test_the_verdict_and_the_smallest_case_show_a_loss_without_a_gap():
    comparison = gp.compare(STARVED, "kubernetes", time_limit=3600).comparison
    assert "train" in gap_text(comparison.policies[0])
    assert comparison.packing_witness.solution.placement.admitted == ("train", "tune")
    assert comparison.witness is None


def test_an_input_too_large_for_any_calls_keeps_its_regret_witness_ties_and_fewest_nodes(monkeypatch):
    monkeypatch.setattr("solver_placement.comparison.allowance._PAIRS_PER_SECOND", 0)
    monkeypatch.setattr(importlib.import_module("gangproof.placements.compare.study_plan"), "MANY_NODES", 2)
    cluster = cluster_of(4, gang("tune", 2, 1), gang("train", 3, 8))
    comparison = gp.compare(cluster, "volcano", time_limit=3600).comparison
    (row,) = comparison.policies
    assert ([regret.gang for regret in row.regrets.found], row.regrets.unexplained) == (["tune"], 0)
    assert row.ties.runs
    assert (comparison.solution.status.value, comparison.solution.nodes_bound) == ("OPTIMAL", 4)
    assert len(comparison.witness.cluster.nodes) == 2


def test_the_idle_amounts_include_the_scarce_resource():
    cluster = cluster_of(1, gang("only", 1, 2))
    node = gp.Node("n", gp.Resources(vcore=8000, memory=2**34))
    hungry = replace(cluster.applications[0], task_groups=(gp.TaskGroup("w", 1, gp.Resources(memory=2**33)),))
    report = gp.compare(replace(cluster, nodes=(node,), applications=(hungry,)), lambda cluster: {}, witness=False)
    assert "16Gi of memory" in gap_text(report.comparison.policies[0])


def test_a_cause_names_the_resource_as_the_system_does():
    huge = gp.Application("huge", "root.a", (gp.TaskGroup("w", 1, gp.Resources(vcore=64000)),))
    assert "cpu" in gp.compare(replace(cluster_of(1, huge), system="kubernetes")).unplaceable["huge"]


def test_the_smallest_case_merges_equal_rows_and_shows_racks():
    in_rack = replace(gang("train", 2, 8), topology=(TopologyConstraint(("rack",)),))
    cluster = cluster_of(0, in_rack)
    nodes = [gp.Node(f"n{number}", gpus(8), {"rack": rack}) for number, rack in enumerate("aab")]
    cluster = replace(cluster, nodes=tuple(nodes))
    assert [name for name, _ in merged_rows((node.name, free(cluster, node)) for node in nodes)] == ["n0 and n1", "n2"]
    assert "rack" in whole_request(in_rack)


def test_a_setting_is_added_to_the_rows_own_file(tmp_path):
    (file := tmp_path / "volcano.yaml").write_text(
        "actions: allocate\ntiers:\n- plugins: [{name: gang}, {name: nodeorder}]"
    )
    policy = row_of(STARVED, f"volcano:config={file}")["setting"]["policy"]
    assert policy == f"volcano:config={file}+pack"
    assert "train" in row_of(STARVED, policy)["admitted"]


def test_the_resource_can_be_chosen_and_unknown_names_are_refused():
    cluster = cluster_of(2, gang("tune", 2, 1), gang("train", 1, 8))
    loss = row_of(cluster, "volcano", resource="vcore")["packing_loss"]
    assert loss == {"resource": "cpu", "value": 32000, "bound": 32000, "gangs": ["train"]}
    with pytest.raises(InputError, match="tpu"):
        row_of(cluster, resource="tpu")
    with pytest.raises(UsageError, match=r"\+spread"):
        row_of(cluster, "volcano:config=+tight")


def test_a_strict_queue_holds_gangs_back():
    row = row_of(cluster_of(1, gang("first", 1, 5), gang("head", 1, 5), gang("small", 1, 2)), "first-fit:strict=true")
    assert (row["packing_loss"]["bound"], row["passed_over"], row["held_back_loss"]["value"]) == (0, [], 2000)
    assert rules_of(row) == {"small": ("queue_order",)}


def test_a_gang_above_its_share_is_no_loss_although_it_finds_no_node():
    cluster = cluster_of(3, gang("tune", 3, 1), gang("train", 2, 8, "b"), gang("huge", 3, 8))
    row = row_of(cluster, "volcano")
    assert (row["packing_loss"]["bound"], rules_of(row)["train"]) == (0, ("fair_share",))


def with_maximum(cluster, count):
    return replace(cluster, queues=gp.QueueTree(gp.Queue("root", children=(gp.Queue("root.a", gpus(count)),))))


def test_a_job_that_is_not_enqueued_is_listed_although_a_later_one_takes_the_nodes():
    cluster = cluster_of(1, gang("huge", 2, 5), gang("blocked", 1, 6), gang("late", 1, 4))
    assert rules_of(row_of(with_maximum(cluster, 15), "volcano")) == {"blocked": ("quota_held", "huge")}


def test_placeholders_that_take_the_quota_after_the_turn_excuse_no_loss():
    cluster = cluster_of(3, gang("tune", 2, 3), gang("train", 2, 8), gang("late", 3, 4))
    assert "train" in row_of(with_maximum(cluster, 26), "yunikorn-current")["passed_over"]


def test_the_pods_of_a_pending_gang_are_named_as_the_cause():
    row = row_of(cluster_of(1, gang("huge", 3, 4), gang("small", 1, 2)), "kueue")
    assert rules_of(row) == {"small": ("held_by_pending_gang", "huge")}
    assert [regret["holders"] for regret in row["regrets"]] == [["huge"]]


def test_an_elastic_gang_keeps_its_pods_but_had_only_its_minimum_at_the_turn():
    row = row_of(cluster_of(2, gang("elastic", 2, 1, most=10), gang("train", 1, 8)), "volcano")
    assert (row["packing_loss"]["bound"], row["passed_over"]) == (0, ["train"])


def test_a_policy_that_does_nothing_has_a_loss_of_unknown_cause():
    row = row_of(cluster_of(1, gang("only", 1, 2)), lambda cluster: {})
    assert (row["packing_loss"]["value"], row["order_assumed"], row["unknown_reasons"]) == (2000, True, ["only"])


def test_the_smallest_case_blames_no_plugin_that_blocks_nothing_in_the_input():
    gangs = [gang("wide", 6, 8), *(gang(f"small{number}", 1, 4) for number in range(2))]
    cluster = cluster_of(6, *(replace(app, min_resources=app.placeholder_ask.without_pods()) for app in gangs))
    tiers = tuple(tuple(plugin for plugin in tier if plugin.name != "proportion") for tier in VolcanoSettings().tiers)
    cluster = replace(cluster, settings=Settings(volcano=VolcanoSettings(tiers=tiers)))
    witness = gp.compare(cluster, "volcano", time_limit=3600).comparison.witness
    assert {reason.code.value for reason in witness.placement.pending.values()} == {"no_node_fits"}


def kueue_file(tmp_path, pools, jobs, *, by_host=False, strategy="BestEffortFIFO"):
    """``pools`` has the GPUs of each node by flavor, and ``jobs`` the GPUs of each job's pod."""

    def manifest(kind, name, version="kueue.x-k8s.io/v1beta1", metadata=(), **more):
        return {"apiVersion": version, "kind": kind, "metadata": {"name": name, **dict(metadata)}, **more}

    quotas = [{"name": pool, "resources": [{"name": GPU, "nominalQuota": sum(pools[pool])}]} for pool in pools]
    queue = {"namespaceSelector": {}, "resourceGroups": [{"coveredResources": [GPU], "flavors": quotas}]}
    items = [
        manifest("ClusterQueue", "main", spec=queue | {"queueingStrategy": strategy}),
        manifest("LocalQueue", "jobs", spec={"clusterQueue": "main"}),
        *[manifest("Topology", "hosts", spec={"levels": [{"nodeLabel": HOST}]})] * by_host,
    ]
    for pool, sizes in pools.items():
        topology = {"topologyName": "hosts"} if by_host else {}
        items.append(manifest("ResourceFlavor", pool, spec={"nodeLabels": {"pool": pool}, **topology}))
        for number, size in enumerate(sizes):
            labels = {"labels": {"pool": pool, HOST: f"{pool}{number}"}}
            items.append(
                manifest("Node", f"{pool}{number}", "v1", labels, status={"allocatable": {GPU: size, "pods": 9}})
            )
    for number, (name, size) in enumerate(jobs.items()):
        metadata = {
            "labels": {"kueue.x-k8s.io/queue-name": "jobs"},
            "creationTimestamp": f"2026-01-01T00:00:0{number}Z",
        }
        pod = {"restartPolicy": "Never", "containers": [{"name": "c", "resources": {"limits": {GPU: size}}}]}
        items.append(manifest("Job", name, "batch/v1", metadata, spec={"suspend": True, "template": {"spec": pod}}))
    (file := tmp_path / "cluster.json").write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": items}))
    return file


def test_the_holder_of_quota_is_named_and_the_setting_equals_the_edited_manifests(tmp_path):
    situation = {"a": (4, 4)}, {"hoarder": 6, "small": 3}
    row = row_of(file := kueue_file(tmp_path, *situation))
    assert (row["packing_loss"]["bound"], rules_of(row)) == (0, {"default/small": ("quota_held", "default/hoarder")})
    assert [regret["holders"] for regret in row["regrets"]] == [["default/hoarder"]]
    repeated = row_of(file, row["setting"]["policy"])["placements"]
    assert repeated == row_of(kueue_file(tmp_path, *situation, by_host=True))["placements"] != []


@pytest.mark.parametrize(
    ("pools", "jobs", "blamed"),
    [({"a": (4, 4), "b": (8,)}, {"large": 8}, "large"), ({"a": (8,), "b": (2,)}, {"small": 2, "large": 8}, "small")],
)
def test_a_flavor_is_named_where_it_is_the_decision(tmp_path, pools, jobs, blamed):
    row = row_of(kueue_file(tmp_path, pools, jobs))
    assert row["packing_loss"]["gangs"] == ["default/large"]
    for (found,) in (row["packing_decisions"], row["regrets"]):
        assert (found["gang"], found["chosen_flavors"], found["better_flavors"]) == (f"default/{blamed}", ["a"], ["b"])
    assert row["setting"]["policy"] == "kueue:config=+b-first"


def test_strict_fifo_of_kueue_is_no_loss(tmp_path):
    row = row_of(kueue_file(tmp_path, {"a": (8,)}, {"first": 5, "head": 5, "small": 2}, strategy="StrictFIFO"))
    assert (row["passed_over"], rules_of(row)) == ([], {"default/small": ("queue_order", "default/head")})


def test_filling_busy_nodes_is_no_loss_in_nodes():
    running = tuple(RunningPod(f"old{number}", f"n0{number}", "root.a", gpus(6)) for number in range(3))
    (result,) = gp.compare(replace(cluster_of(5, gang("new", 3, 2)), running=running), "best-fit").comparison.policies
    assert (result.objective_gaps[-1].best, result.busy_nodes) == (1, (3, 4))
    assert "node" not in gap_text(result)


@pytest.mark.parametrize(
    ("cluster", "nodes"),
    [
        (cluster_of(4, gang("elastic", 2, 8, most=4)), 4),
        (cluster_of(4, gang("elastic", 2, 4, most=4)), 2),
        (cluster_of(3, gang("large", 3, 8), gang("small", 1, 8)), 3),
    ],
)
def test_the_fewest_nodes_keep_the_pods_that_the_policy_starts(cluster, nodes):
    report = gp.compare(cluster, "volcano", witness=False, compaction=1)
    (result,) = report.comparison.policies
    best = report.comparison.shown_solution
    assert (result.shown_gaps[-1].best, result.shown_gaps[-1].bound, best.objective.nodes) == (nodes,) * 3
    assert best.placement.admitted == result.placement.admitted
    assert sum(cell.count for cell in best.placement.assignments) == sum(c.count for c in result.placement.assignments)
    assert not validate(cluster, best.placement)
    assert report.same_pods_compaction["volcano"] == (nodes,)


def test_the_released_measures_let_an_elastic_gang_shrink():
    report = gp.compare(cluster_of(4, gang("elastic", 2, 8, most=4)), "volcano", witness=False, compaction=1)
    (result,) = report.comparison.policies
    assert (report.comparison.solution.objective.nodes, result.objective_gaps[-1].best) == (2, 2)
    (row,) = gp.to_json(report)["policies"]
    assert (row["compaction"], row["objective_gaps"][-1]["best"]) == ([2], 2)
    assert (row["same_pods_compaction"], row["same_pods_gaps"][-1]["best"]) == ([4], 4)
    assert "node" not in gap_text(result)


def test_the_json_keeps_the_optimum_of_the_objectives_alone():
    cluster = cluster_of(3, gang("large", 3, 8), gang("small", 1, 8))
    answer = gp.to_json(gp.compare(cluster, ["volcano", "first-fit-by-density"], witness=False))
    assert [row["nodes_used"] for row in answer["policies"]] == [3, 1]
    assert (answer["optimal"]["admitted"], answer["optimal"]["nodes_bound"]) == (["small"], 1)
    assert [row["objective_gaps"][-1]["bound"] for row in answer["policies"]] == [1, 1]
    assert answer["policies"][0]["idle_gap"]["gpu"] == -16_000


def test_a_setting_names_the_gang_that_it_shrinks():
    setting = row_of(cluster_of(2, gang("elastic", 2, 1, most=10), gang("train", 1, 8)), "volcano")["setting"]
    assert (setting["started"], setting["displaced"]) == (["train"], [])
    assert setting["shrunk"] == [{"gang": "elastic", "pods": 10, "pods_with_setting": 8}]


@pytest.mark.parametrize(("pools", "at_risk"), [("ab", ["train"]), ("bb", [])])
def test_a_setting_says_whether_it_depends_on_ties(pools, at_risk):
    train = gang("train", 1, 8)
    (group,) = train.task_groups
    train = replace(train, task_groups=(replace(group, constraints=Constraints((("pool", "b"),))),))
    cluster = cluster_of(2, gang("tune", 2, 1), train)
    nodes = tuple(replace(node, labels={"pool": pool}) for node, pool in zip(cluster.nodes, pools, strict=True))
    setting = row_of(replace(cluster, nodes=nodes), "kubernetes")["setting"]
    assert (setting["started"], setting["depends_on_ties"], setting["all_ties_tried"]) == (["train"], at_risk, True)


def test_a_stronger_setting_is_tried_if_the_usual_weight_is_too_weak():
    # The first node has more CPUs in use, and the second one a GPU.
    running = (
        RunningPod("cpus", "n00", "root.a", gp.Resources(vcore=4000)),
        RunningPod("gpu", "n01", "root.a", gp.Resources({GPU: 1000, "vcore": 3900})),
    )
    train = gp.Application("train", "root.a", (gp.TaskGroup("w", 1, gp.Resources({GPU: 8000})),))
    row = row_of(replace(cluster_of(2, gang("tune", 1, 1), train), running=running), "volcano")
    assert row["settings_tried"][0] == "volcano:config=+pack"
    assert (row["setting"]["policy"], row["setting"]["started"]) == ("volcano:config=+pack-gpus", ["train"])


def test_a_large_picture_has_the_nodes_that_differ_and_no_cordoned_gpus_as_idle():
    cluster = cluster_of(20, gang("moved", 1, 8), gang("other", 1, 8))
    cluster = replace(cluster, nodes=(*cluster.nodes[:-1], replace(cluster.nodes[-1], schedulable=False)))
    sides = {
        side: gp.Placement(
            (gp.Assignment("moved", "w", node, 1), gp.Assignment("other", "w", "n05", 1)), ("moved", "other")
        )
        for side, node in (("left", "n00"), ("right", "n17"))
    }
    picture = draw_nodes(cluster, sides, key=Key.of(cluster, ["moved"]))
    assert [node.name for node in cluster.nodes if node.name in picture] == ["n00", "n17"]
    assert "136 GPUs idle" in picture
    assert "8 of 8 *" in picture


@pytest.mark.slow
@pytest.mark.parametrize("policy", ["yunikorn", "best-fit"])
def test_fuzz_finds_a_cluster_with_the_packing_loss_of_compare(policy):
    witness = gp.fuzz(policy, clusters=30).packing.witness
    assert len(witness.cluster.nodes) == 2
    assert row_of(witness.cluster, policy)["packing_loss"]["value"] == witness.loss.value > 0
