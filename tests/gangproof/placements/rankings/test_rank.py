"""`rank` and `compare --samples`: the measure, the workloads, and what is written."""

import json
import shlex
from collections import Counter
from dataclasses import replace
from fractions import Fraction
from pathlib import Path
from xml.etree import ElementTree

import jsonschema
import pytest
from hypothesis import given, settings

import gangproof
from gangproof import Application, Cluster, Node, Placement, Queue, QueueTree, Resources, TaskGroup, TopologyConstraint
from gangproof.cli import run
from gangproof.placements.rankings.record import RankedPolicy, SampleLoss
from gangproof.placements.rankings.result import Ranking, with_ranks
from reference.cluster import Constraints, Operator, Requirement, RunningPod
from reference.cluster.features import Feature
from reference.cluster.neighbours import InterPodConstraints, PodAffinityTerm
from reference.errors import InputError
from tests.helpers.gangproof import review_objects
from tests.helpers.paths import ROOT
from tests.helpers.reference.rich_clusters import rich_clusters
from tests.helpers.samples import example_count

EXAMPLES = ROOT / "examples"
EIGHT_SHAPES = EXAMPLES / "eight-shapes"
GPU = "nvidia.com/gpu"
HOST = "kubernetes.io/hostname"


def gang(name: str, pods: int, gpus: int, **group) -> Application:
    request = Resources({GPU: 1000 * gpus, "vcore": 8000 * gpus, "memory": 2**36 * gpus})
    return Application(name, "root.ml", (TaskGroup("worker", pods, request, **group),))


def cluster_of(*gangs: Application, nodes: tuple[int, ...] = (8, 8, 8, 8)) -> Cluster:
    machines = (
        Node(
            f"n{number}", gang("", 1, gpus).task_groups[0].min_resource, {HOST: f"n{number}", "rack": f"r{number // 3}"}
        )
        for number, gpus in enumerate(nodes)
    )
    return Cluster(tuple(machines), QueueTree(Queue("root", children=(Queue("root.ml"),))), gangs, system="kubernetes")


MIXED = cluster_of(gang("one", 1, 1), gang("two", 1, 2), gang("four", 1, 4), gang("eight", 1, 8), gang("pair", 2, 8))


def row(ranking: Ranking, name: str) -> RankedPolicy:
    return next(policy for policy in ranking.policies if policy.name == name)


def with_workloads(source, *policies, **options) -> tuple[Ranking, list[Cluster]]:
    """Rank beside a policy that supports every rule, and records its inputs."""
    seen = []

    def spy(cluster):
        seen.append(cluster)
        return {}

    return gangproof.rank(source, [*policies, gangproof.Policy("spy", spy, frozenset(Feature))], **options), seen


def perfect_fifo(cluster: Cluster) -> Placement:
    """Start the longest prefix of the queue for which the solver finds nodes."""
    gangs = sorted(cluster.applications, key=lambda gang: gang.submitted)
    for count in range(len(gangs), -1, -1):
        best = gangproof.place(replace(cluster, applications=tuple(gangs[:count])), objectives=["admission"]).placement
        if not best.pending:
            return replace(best, pending={gang.name: "not its turn" for gang in gangs[count:]})
    raise AssertionError


def idle(cluster):
    return {}


def overfull(cluster):
    return {(gang.name, "worker", cluster.nodes[0].name): gang.members for gang in cluster.applications}


def test_a_perfect_packer_loses_nothing_an_idle_one_all_and_an_invalid_one_has_no_rank() -> None:
    # The sizes do not divide the nodes, so not all that is drawn fits.
    cluster = cluster_of(gang("three", 1, 3), gang("five", 2, 5), gang("six", 1, 6))
    best, worst, invalid = gangproof.rank(cluster, [overfull, idle, perfect_fifo], samples=6).policies
    assert (best.name, best.rank, best.loss.mean, best.optimal_samples) == ("perfect_fifo", 1, 0, 6)
    assert (worst.name, worst.rank, worst.loss.mean, worst.waiting_gangs) == ("idle", 2, 1, 1)
    assert (invalid.name, invalid.rank, invalid.loss) == ("overfull", None, None)
    assert "capacity" in invalid.failure


@pytest.mark.extended
def test_kube_scheduler_loses_what_a_plain_loop_over_the_emptiest_nodes_loses() -> None:
    ranking, workloads = with_workloads(MIXED, "kubernetes", samples=20)
    expected = []
    for workload in workloads:
        free = [8000] * 4
        waiting = 0
        for job in sorted(workload.applications, key=lambda job: job.submitted):
            left = list(free)
            for _ in range(job.members):
                left[left.index(max(left))] -= job.task_groups[0].min_resource[GPU]
            if min(left) < 0:
                waiting += job.placeholder_ask[GPU]
            else:
                free = left
        expected.append(Fraction(waiting, waiting + 32000 - sum(free)))
    assert any(expected)
    assert [sample.loss for sample in row(ranking, "kubernetes").samples] == expected


def test_a_seed_decides_the_workloads_whatever_the_policies_and_the_time_limit() -> None:
    _, first = with_workloads(MIXED, samples=4)
    assert with_workloads(MIXED, "best-fit", samples=3, time_limit=500)[1] == first[:3]
    assert with_workloads(MIXED, samples=4, seed=1)[1] != first


def test_each_node_comes_first_in_turn_and_selectors_keep_their_nodes() -> None:
    _, workloads = with_workloads(cluster_of(gang("one", 1, 1), nodes=(2, 4)), samples=8)
    assert {workload.nodes[0].capacity[GPU] for workload in workloads} == {2000, 4000}
    assert {(workload.nodes[0].name, workload.nodes[0].labels[HOST]) for workload in workloads} == {("n0", "n0")}
    pinned = gang("pinned", 1, 4, constraints=Constraints(((HOST, "n1"),)))
    assert gangproof.rank(cluster_of(pinned, nodes=(2, 4)), "first-fit", samples=8).fill == 1


def test_a_baseline_does_not_change_the_workloads() -> None:
    in_rack = replace(gang("train", 2, 8), topology=(TopologyConstraint(("rack",)),))
    cluster = cluster_of(in_rack, nodes=(8,) * 6)
    by_default = gangproof.rank(cluster, samples=2)
    assert (by_default.fill, by_default.dropped_rules) == (Fraction(2, 3), ())
    mixed = gangproof.rank(cluster, ["fgd", "kubernetes", "best-fit"], samples=2)
    assert (mixed.fill, mixed.dropped_rules, mixed.exit_status) == (Fraction(2, 3), (), 0)
    assert ([group.policies for group in mixed.left_out], len(mixed.policies)) == ([("fgd",)], 2)
    alone = gangproof.rank(cluster, "fgd", samples=2)
    assert (alone.fill, [rule.feature for rule in alone.dropped_rules], alone.exit_status) == (1, ["topology"], 3)


def test_a_workload_fits_the_quota_of_every_configuration(tmp_path: Path) -> None:
    config = tmp_path / "queues.yaml"
    queue = {"name": "ml", "resources": {"max": {"vcore": "64"}}}
    root = {"name": "root", "submitacl": "*", "queues": [queue]}
    config.write_text(json.dumps({"partitions": [{"name": "default", "queues": [root]}]}))
    cluster = replace(cluster_of(gang("four", 1, 4)), system="yunikorn")
    ranking = gangproof.rank(cluster, ["first-fit", f"yunikorn-current:config={config}"], samples=2)
    assert (ranking.fill, [policy.worst_loss for policy in ranking.policies]) == (Fraction(1, 4), [0, 0])


def test_the_copies_of_a_job_do_not_avoid_each_other() -> None:
    apart = PodAffinityTerm(HOST, (Requirement("job", Operator.IN, ("train",)),))
    train = gang("train", 2, 4, neighbours=InterPodConstraints((("job", "train"),), anti_affinity=(apart,)))
    ranking, (workload,) = with_workloads(cluster_of(train, nodes=(8, 8)), samples=1)
    assert ranking.fill == 1
    assert [cell.count for cell in gangproof.schedule(workload, "kubernetes:config=+pack").placement.assignments] == [
        1
    ] * 4


def test_the_growth_of_an_elastic_gang_is_no_loss() -> None:
    ranking = gangproof.rank(cluster_of(gang("elastic", 1, 8, size=4)), "kubernetes", samples=2)
    assert (ranking.fill, ranking.policies[0].worst_loss) == (1, 0)


@pytest.mark.parametrize(("example", "shapes"), [("stuck-gangs", 2), ("stranded-gpus", 4)])
def test_running_work_leaves_its_nodes_and_becomes_shapes(example: str, shapes: int) -> None:
    ranking, (workload,) = with_workloads(EXAMPLES / example, samples=1)
    assert ranking.shapes == shapes
    assert all(workload.free(node) == node.capacity for node in workload.nodes)


def test_bound_pods_without_a_status_form_one_gang() -> None:
    pods = tuple(RunningPod(f"p{index}", f"n{index}", "root.ml", Resources({GPU: 8000}), "train") for index in (0, 1))
    _, (workload,) = with_workloads(replace(cluster_of(), running=pods), samples=1)
    assert [job.members for job in workload.applications] == [2, 2]


@pytest.mark.extended
def test_copies_keep_their_queues_workloads_and_pod_groups() -> None:
    for example, objects_of in (
        ("kueue-cohort", lambda cluster: {job.name: job.pod_sets for job in cluster.settings.kueue.workloads}),
        ("volcano-queues", lambda cluster: {job.name: job.roles for job in cluster.settings.volcano.pod_groups}),
    ):
        ranking, (workload,) = with_workloads(EXAMPLES / example, samples=1)
        shape_of = {job.name: job.name.partition("-")[2] for job in workload.applications}
        assert objects_of(workload) == {name: objects_of(ranking.snapshot)[shape] for name, shape in shape_of.items()}
        originals = ranking.snapshot.gangs()
        assert all(job.queue == originals[shape_of[job.name]].definition.queue for job in workload.applications)


def test_tiny_pods_are_drawn_only_up_to_the_limit_on_pods() -> None:
    tiny = Application("tiny", "root.ml", (TaskGroup("worker", 1, Resources(vcore=1)),))
    cluster = replace(cluster_of(tiny), nodes=(Node("n0", Resources(vcore=96_000, pods=110)),))
    assert gangproof.rank(cluster, "first-fit", samples=1).rows[0]["gangs"] == 110


@pytest.mark.parametrize("scheduler", ["default-scheduler", "volcano"])
def test_a_job_beyond_a_resource_quota_is_drawn_and_a_suspended_one_is_named(scheduler: str, tmp_path: Path) -> None:
    template = {"spec": review_objects.spec(schedulerName=scheduler)}
    objects = [
        review_objects.node(8),
        review_objects.obj("v1", "ResourceQuota", "full", spec={"hard": {"pods": "0"}}),
        review_objects.obj("batch/v1", "Job", "refused", spec={"template": template}),
        review_objects.obj("batch/v1", "Job", "paused", spec={"template": template, "suspend": True}),
    ]
    ranking = gangproof.rank(review_objects.written(tmp_path / "cluster.json", objects), samples=1)
    assert (ranking.fill, {policy.worst_loss for policy in ranking.policies}) == (1, {0})
    assert [caveat.gang for caveat in ranking.caveats if caveat.subject == "not drawn"] == ["default/paused"]


def test_a_gang_that_never_fits_is_named_and_takes_no_room() -> None:
    ranking = gangproof.rank(cluster_of(gang("huge", 1, 16), gang("four", 1, 4)), "first-fit", samples=3)
    assert (ranking.fill, [caveat.gang for caveat in ranking.caveats]) == (1, ["huge"])


@pytest.mark.parametrize(
    ("cluster", "cause"),
    [(cluster_of(), "no gang"), (cluster_of(gang("huge", 1, 16)), "huge"), (replace(MIXED, nodes=()), "no nodes")],
)
def test_it_says_why_nothing_can_be_drawn(cluster: Cluster, cause: str) -> None:
    with pytest.raises(InputError, match=cause):
        gangproof.rank(cluster)


def test_ranks_follow_the_paired_differences() -> None:
    waiting = {"noisy": [9, 42, 3, 80], "base": [0, 50, 0, 80], "steadily worse": [5, 55, 5, 86]}
    policies = (
        RankedPolicy(name, name, tuple(SampleLoss(100, amount, 1, 1) for amount in amounts))
        for name, amounts in waiting.items()
    )
    assert {policy.name: policy.rank for policy in with_ranks(policies)} == {"base": 1, "noisy": 1, "steadily worse": 3}


def test_an_interrupt_keeps_the_samples_so_far() -> None:
    def interrupt(done: int, *_: object) -> None:
        if done == 3:
            raise KeyboardInterrupt

    ranking = gangproof.rank(MIXED, ["kubernetes", "best-fit"], progress=interrupt)
    assert ranking.ended_by == "interrupt"
    assert ranking.rows == gangproof.rank(MIXED, ["kubernetes", "best-fit"], samples=3).rows
    assert len(ranking.rows) == 6


def test_the_time_limit_ends_the_command_without_success(capsys: pytest.CaptureFixture[str]) -> None:
    assert run(["compare", str(EIGHT_SHAPES), "--samples", "1000000", "--time-limit", "0.001", "--json"]) == 3
    assert json.loads(capsys.readouterr().out)["ended_by"] == "time limit"


@pytest.mark.extended(only=["kueue"])
@pytest.mark.parametrize(
    ("example", "policies", "resource"),
    [("eight-shapes", ["volcano", "kubernetes:config=+pack"], GPU), ("kueue-cohort", ["kueue"], "vcore")],
)
def test_compare_repeats_each_worst_input(example, policies, resource, tmp_path: Path, capsys) -> None:
    ranking = gangproof.rank(EXAMPLES / example, policies, samples=4, worst_case=tmp_path / "my worst", steps=60)
    assert ranking.rows == gangproof.rank(EXAMPLES / example, policies, samples=4).rows
    for policy in ranking.policies:
        worst = policy.worst_case
        assert run([*shlex.split(worst.command)[1:], "--json", "--placements"]) == 0
        answer = json.loads(capsys.readouterr().out)
        sizes = {
            job.name: job.placeholder_ask.amount(resource) for job in gangproof.load(worst.file).cluster.applications
        }
        assert set(answer["optimal"]["admitted"]) == sizes.keys()
        started = sum(sizes[name] for name in answer["policies"][0]["admitted"])
        assert 0 < 1 - Fraction(started, sum(sizes.values())) == worst.loss >= policy.worst_loss


@pytest.mark.extended
def test_the_command_writes_json_a_page_and_a_plot_beside_a_policy_that_crashes(tmp_path: Path, capsys) -> None:
    (tmp_path / "<b>.py").write_text("def schedule(cluster):\n    return 1 / 0\n")
    policies = ["--policy", "best-fit", "--policy", f"{tmp_path}/<b>.py:schedule"]
    outputs = ["--json", "--html", str(tmp_path / "page.html"), "--plots", str(tmp_path)]
    assert run(["compare", str(EIGHT_SHAPES), "--samples", "5", *policies, *outputs]) == 1
    answer = json.loads(capsys.readouterr().out)
    jsonschema.validate(answer, json.loads((ROOT / "gangproof/schemas/compare_samples.json").read_text()))
    assert [policy["rank"] for policy in answer["policies"]] == [1, None]
    assert "ZeroDivisionError" in answer["policies"][1]["failure"]
    assert "<b>.py" not in (tmp_path / "page.html").read_text()
    assert len(ElementTree.parse(tmp_path / "ranking.svg").findall("{*}g/{*}circle")) == 5


@pytest.mark.extended
@settings(max_examples=example_count(20, full=180))
@given(rich_clusters(frozenset(Feature) - {Feature.NODE_TYPES, Feature.FLAVORS}))
def test_every_workload_fits_under_any_rules(cluster: Cluster) -> None:
    try:
        _, workloads = with_workloads(cluster, samples=1)
    except InputError as error:
        assert "cannot make random workloads" in str(error)  # noqa: PT017 - most clusters have an answer
        return
    assert not workloads[0].problems()
    assert not gangproof.place(workloads[0], objectives=["admission"]).placement.pending


@pytest.mark.slow
@pytest.mark.large_data
def test_the_policies_of_the_fgd_paper_come_in_their_published_order(large_data: Path) -> None:
    files = [large_data / "openb" / name for name in ("openb_node_list_gpu_node.csv", "openb_pod_list_default.csv")]
    cluster = gangproof.load(*files, shared_gpus=True, single_pods=True).cluster
    published = ["fgd", "gpu-best-fit", "gpu-dot-product", "gpu-random"]
    ranking = gangproof.rank(replace(cluster, nodes=cluster.nodes[::15]), published[::-1], samples=12)
    print(ranking)
    assert [(policy.rank, policy.name) for policy in ranking.policies] == list(enumerate(published, 1))


@pytest.mark.slow
@pytest.mark.large_data
@pytest.mark.parametrize(("number", "published"), [(1, [6.42, 5.81]), (3, [5.74, 5.37])])
def test_first_fit_and_best_fit_have_the_published_excess_bins(number: int, published, large_data: Path) -> None:
    """The figures are percentages above the bound by volume, as quoted from table 1 of FunSearch (Nature, 2024)."""
    words = iter((large_data / "orlib_bpp" / f"orlib_binpack{number}.txt").read_text().split())
    bins = Counter()
    for _ in range(int(next(words))):
        _, capacity, count, _ = (next(words) for _ in range(4))
        sizes = [int(next(words)) for _ in range(int(count))]
        nodes = [Node(f"n{index:03}", Resources(vcore=int(capacity))) for index in range(len(sizes))]
        items = [
            Application(f"item-{index}", "root.ml", (TaskGroup("item", 1, Resources(vcore=size)),), index)
            for index, size in enumerate(sizes)
        ]
        bins["bound"] += -(-sum(sizes) // int(capacity))
        for policy in ("first-fit", "best-fit"):
            bins[policy] += gangproof.schedule(Cluster(nodes, MIXED.queues, items), policy).placement.nodes_used()
    assert [round(100 * bins[policy] / bins["bound"] - 100, 2) for policy in ("first-fit", "best-fit")] == published
