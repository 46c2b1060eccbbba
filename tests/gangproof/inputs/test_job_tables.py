"""A table of jobs goes into compare, place, schedule and the searches, and a table comes out."""

import json

import numpy as np
import pandas as pd
import pytest
import yaml

import gangproof
from gangproof.cli import run
from gangproof.runtime.errors import UserError
from reference.manifests.native.write import to_native
from tests.helpers.paths import ROOT

JOBS = [{"name": name, "gpus": gpus} for name, gpus in [("warmup", 3), ("tune", 3), ("big1", 5), ("big2", 5)]]
CSV = "name,members,gpus\nwarmup,1,3\ntune,1,3\nbig1,1,5\nbig2,1,5\n"
NODES = "2:gpu=8"
FIRST_THREE = ("big1", "tune", "warmup")


@pytest.fixture
def table(tmp_path):
    def write(content=CSV, name="jobs.csv"):
        (tmp_path / name).write_bytes(content.encode() if isinstance(content, str) else content)
        return str(tmp_path / name)

    return write


def first_fit(jobs, nodes=NODES, **options):
    return gangproof.schedule(jobs, "first-fit", nodes=nodes, **options)


def test_rows_wait_in_their_order_and_the_gap_counts_gpus(table, capsys):
    assert run(["compare", table(), "--nodes", NODES, "--policy", "first-fit", "--json"]) == 0
    answer = json.loads(capsys.readouterr().out)
    (policy,) = answer["policies"]
    assert answer["objectives"] == ["amount", "nodes"]
    assert (tuple(policy["admitted"]), policy["gap"], policy["gap_phase"]) == (FIRST_THREE, 5 / 16, "amount gpu")


@pytest.mark.extended
def test_without_a_cluster_kube_scheduler_and_the_packers_take_part():
    rows = pd.DataFrame(gangproof.compare(JOBS, nodes=NODES, witness=False).rows).set_index("policy")
    assert list(rows.index) == ["kubernetes", "first-fit", "best-fit", "best-fit-by-size", "fgd", "optimal"]
    assert list(rows.loc["first-fit"]) == ["gpu", 11, 3, 2, 5 / 16, "amount"]
    assert list(rows.loc["optimal"][:5]) == ["gpu", 16, 4, 2, 0]


def test_packers_do_not_make_the_others_drop_a_rack():
    nodes = [{"gpus": 8, "rack": rack} for rack in (1, 2)]
    jobs = [{"name": "train", "members": 2, "gpus": 8, "topology": "rack"}]
    rows = gangproof.compare(jobs, nodes=nodes, witness=False).rows
    policies = ["kubernetes", "first-fit", "best-fit", "best-fit-by-size", "optimal"]
    assert [(row["policy"], row["started"]) for row in rows] == [(policy, 0) for policy in policies]


def test_an_invalid_placement_has_no_figures():
    def overfull(cluster):
        return {(gang.name, "members", "node-1"): 1 for gang in cluster.applications}

    invalid, optimal = gangproof.compare(JOBS, overfull, nodes=NODES, witness=False).rows
    assert (invalid["started"], invalid["gap"], optimal["started"]) == (None, None, 16)


@pytest.mark.parametrize(
    "content",
    [
        "name,gpus\nwarmup,3\ntune,3\nbig1,5\nbig2,5",
        b"\xef\xbb\xbf" + CSV.replace("\n", "\r\n").encode(),
        CSV.replace(",", "\t").encode("utf-16"),
        "sep=;\nName;Members;GPUs;;\nwarmup;1;3,0;;\ntune;1;3,0;;\n;;;;\nbig1;1;5;;\nbig2;1;5;;\n",
        'Jobs of March,,\n\n"Name","GPUs","Owner"\n"warmup","3","Doe, J."\ntune,3,x\nbig1,5,x\nbig2,5,x\n',
        ",name,members,gpus\n0,warmup,1.0,3.0\n1,tune,1.0,3.0\n2,big1,1.0,5.0\n3,big2,1.0,5.0\n",
        "name,arrival_s,duration_s,gpus\nwarmup,9,1,3\ntune,5,,3\nbig1,2,0,5\nbig2,0,1,5\n",
    ],
    ids=["two columns", "Excel", "Unicode text", "semicolons", "title", "pandas", "times"],
)
def test_the_forms_in_which_spreadsheets_save_it(table, content):
    assert first_fit(table(content)).placement.admitted == FIRST_THREE


@pytest.mark.parametrize("jobs", [JOBS, pd.DataFrame(JOBS), pd.DataFrame(JOBS).set_index("name").convert_dtypes()])
@pytest.mark.parametrize("nodes", [[NODES], [{"count": 2, "gpu": 8}], pd.DataFrame({"gpus": np.array([8.0, 8.0])})])
def test_a_table_in_memory_is_read_like_its_file(table, jobs, nodes):
    assert first_fit(jobs, nodes).snapshot == first_fit(table()).snapshot


def test_any_columns_can_be_mapped_and_the_usual_ones_are_still_read(table):
    path = table(CSV.replace("name", "job").replace("gpus", "n"))
    result = first_fit(path, columns={"name": "job", "gpus": "n"})
    assert result.placement.admitted == FIRST_THREE
    assert (result.warnings, result.doubts) == ((), {})


def test_a_missing_amount_is_zero_and_place_starts_a_job_without_gpus():
    jobs = pd.DataFrame([*JOBS, {"name": "etl", "cpus": 4}])
    result = gangproof.place(jobs, nodes="2:gpu=8,cpu=8")
    assert [(row["name"], row["starts"]) for row in result.rows] == [(name, True) for name in jobs["name"]]
    assert (result.phases[0].value, result.phases[0].bound) == (16_000, 16_000)


def test_the_nodes_of_openb_limit_cpus_and_a_numeric_label_stays_one():
    jobs = [{"name": name, "gpus": 1, "cpus": 60} for name in "ab"]
    nodes = [{"sn": "n1", "cpu_milli": 64_000, "gpu": 2, "gpu_memory": 80}]
    assert len(gangproof.place(jobs, nodes=nodes).placement.admitted) == 1


def test_a_table_with_weights_keeps_them_as_its_objective():
    jobs = [{"name": "large", "gpus": 8, "weight": 1}, {"name": "dear", "gpus": 1, "weight": 5}]
    assert gangproof.place(jobs, nodes="1:gpu=8").placement.admitted == ("dear",)


def test_rows_with_one_name_are_separate_jobs():
    assert first_fit([{"name": "train", "gpus": 8}] * 2).placement.admitted == ("train", "train@line-3")


def test_a_share_of_a_gpu_stays_on_one_card():
    assert len(first_fit([{"gpus": 0.6}] * 3, "1:gpu=2").placement.admitted) == 2


def test_beside_a_cluster_the_rows_wait_behind_its_own_gangs(table):
    example = ROOT / "examples/greedy-loses"
    own = [gang.name for gang in gangproof.load(example).cluster.applications]
    from_files = gangproof.schedule([example, table("name,gpus\nlate,1\n")])
    in_python = gangproof.schedule([{"name": "late", "gpus": 1}], nodes=gangproof.load(example))
    by_age = sorted(from_files.snapshot.applications, key=lambda gang: gang.submitted)
    assert [gang.name for gang in by_age] == [*own, "late"]
    assert (from_files.policy, from_files.placement) == ("yunikorn-current", in_python.placement)


@pytest.mark.parametrize(
    ("jobs", "nodes", "advice"),
    [
        ([{"name": "a", "gpu": 8}], NODES, "name it gpus"),
        ([{"name": "a", "gpu": 16}], NODES, "name it gpus"),
        ([{"name": "a", "gpus": 1, "memory": 64}], "1:gpu=8,memory=1Ti", "name it memory_gib"),
        ([{"name": "a", "num_gpu": 8}], NODES, "'gpus': 'num_gpu'"),
        ([{"job": "a", "n": 8}], NODES, "--column gpus=COLUMN"),
        ("jobs.xlsx", NODES, "as CSV"),
        (JOBS, (), "needs nodes"),
        (JOBS, [{"gpu": 8000}], "name the column gpus"),
        (JOBS, [{"num_gpu": 8, "cpus": 64}], "'nodes.gpus': 'num_gpu'"),
        (JOBS, [{"name": "a", "size": 8}], "gpus, cpus or memory_gib"),
        (JOBS, [{"name": "a", "gpus": 8}] * 2, "two nodes"),
        (JOBS, [{"gpus": 8, "gpu": 4}], "second column"),
        ([{"gpus": 1, "cpus": "50%"}, {"gpus": 1, "cpus": 2}], NODES, "cpus needs plain numbers"),
        ([{"gpus": 1, "members": "4 pods"}, {"gpus": 1}], NODES, "members needs plain numbers"),
        (pd.DataFrame([[1, 2]], columns=["gpus", "gpus"]), NODES, "appears twice"),
        (pd.Series([1, 2]), NODES, "DataFrame or a list"),
        ([("a", 1)], NODES, "DataFrame or a list"),
        (JOBS, 8, "list of dictionaries"),
        (pd.DataFrame(columns=["name", "gpus"]), NODES, "no rows"),
        (str(ROOT / "examples/greedy-loses"), NODES, "has nodes already"),
    ],
)
def test_a_slip_gets_a_message_that_says_what_to_write(jobs, nodes, advice):
    with pytest.raises(UserError, match=advice):
        first_fit(jobs, nodes)


@pytest.mark.parametrize("command", ["place", "schedule"])
def test_the_other_commands_take_the_same_options(table, capsys, command):
    path = table(CSV.replace("gpus", "n"))
    assert run([command, path, "--nodes", NODES, "--column", "name=name,gpus=n", "--json"]) == 0
    assert len(json.loads(capsys.readouterr().out)["admitted"]) == (4 if command == "place" else 3)


def test_the_ranking_and_the_worst_case_of_a_table_count_gpus(table):
    ranking = gangproof.rank(JOBS, nodes=NODES, samples=2)
    assert (ranking.subject, ranking.resource) == ("kubernetes", "gpu")
    worst = gangproof.worst_case(table(), "first-fit", nodes=NODES, steps=100)
    assert (worst.resource, worst.loss, worst.weight) == ("gpu", 5000, 16_000)
    with pytest.raises(UserError):
        gangproof.worst_case(table(), "first-fit", nodes=NODES, steps=1, output=table())


def test_the_advice_names_no_command_that_cannot_read_the_table():
    assert "explain-pending" not in str(gangproof.compare(JOBS, "first-fit", nodes="1:gpu=3", witness=False))


def test_the_columns_of_nodes_may_have_any_case():
    nodes = first_fit(JOBS, [{"Name": "dgx", "Count": 2, "GPUs ": 8}]).snapshot.nodes
    assert [node.name for node in nodes] == ["dgx-1", "dgx-2"]


def test_mapped_columns_have_the_same_rules_for_empty_cells_and_units():
    jobs = [{"n": None, "g": 1, "c": None}, {"n": 2, "g": None, "c": 4}]
    columns = {"members": "n", "gpus": "g", "cpus": "c"}
    gangs = first_fit(jobs, "1:gpu=8,cpu=8", columns=columns).snapshot.applications
    assert [gang.members for gang in gangs] == [1, 2]
    with pytest.raises(UserError, match="g needs plain numbers"):
        first_fit([*jobs, {"g": "50%"}], columns=columns)


def test_every_named_level_of_an_index_is_a_column():
    jobs = pd.DataFrame([{"name": "train", "members": 2, "gpus": 8}]).set_index(["name", "members"])
    assert first_fit(jobs).rows[0]["nodes"] == "node-1 node-2"


def test_missing_values_and_arrays_change_no_other_cell():
    jobs = [{"name": "a", "gpus": 1, "cpus": pd.NA, "node_selector": "rack=1", "shape": np.array([1, 2])}]
    nodes = pd.DataFrame({"gpus": [8, 8], "rack": [None, 1]})
    assert first_fit(jobs, nodes).rows[0]["nodes"] == "node-2"


@pytest.mark.parametrize("columns", [{"gpus": 1}, "gpus=1"])
def test_a_table_in_memory_is_mapped_by_names(columns):
    with pytest.raises(UserError, match="`columns`"):
        first_fit(pd.DataFrame([[4, 1], [2, 2]]), columns=columns)


def test_the_gpus_of_a_second_vendor_are_not_left_idle_in_silence():
    (warning,) = first_fit(JOBS, ["1:amd.com/gpu=8", "1:nvidia.com/gpu=8"]).warnings
    assert "cannot use the nodes' nvidia.com/gpu" in warning


@pytest.mark.extended
def test_no_command_evicts_pods_for_a_job_that_is_not_submitted(table, capsys):
    objects = yaml.safe_load_all((ROOT / "examples/stranded-gpus/cluster.yaml").read_text())
    running = table(yaml.safe_dump_all(each for each in objects if each["metadata"]["name"] != "train"), "cluster.yaml")
    assert run(["compare", running, table("name,gpus\nmine,4\n"), "--verbose"]) == 0
    text = " ".join(capsys.readouterr().out.split())
    assert "mine is only a row of the table" in text
    assert "kubectl" not in text


@pytest.mark.parametrize("policy", ["first-fit", "volcano", "yunikorn-current"])
def test_a_reason_does_not_speak_of_a_pod_of_members(policy):
    (row,) = gangproof.schedule([{"gpus": 16}], policy, nodes=NODES).rows
    assert "a pod" in row["reason"]
    assert "members" not in row["reason"]


def test_a_header_decides_that_four_columns_with_tabs_are_no_gavel_trace(table):
    text = "name,members,gpus,cpus\ntune,2,2,16\ntrain,1,8,64\n"
    assert first_fit(table(text.replace(",", "\t"), "jobs.tsv")).snapshot == first_fit(table(text)).snapshot


@pytest.mark.parametrize("cell", [pd.array(["n1", None, "n2"]), np.array(["n1", "n2"]), ("n1", "n2"), {"n1", "n2"}])
def test_any_collection_lists_the_nodes_of_a_job(cell):
    jobs = [{"name": "serve", "members": 2, "gpus": 6, "nodes": cell}, {"name": "train", "gpus": 8, "nodes": []}]
    result = first_fit(jobs, [{"name": name, "gpus": 8} for name in ("n1", "n2")])
    assert ({pod.node for pod in result.snapshot.running}, list(result.placement.pending)) == ({"n1", "n2"}, ["train"])


@pytest.mark.parametrize("selector", [{"rack": 2, "pool": "a"}, ["rack=2", "pool=a"], "rack=2,pool=a"])
def test_a_selector_may_be_a_dictionary_or_a_list(selector):
    nodes = [{"gpus": 8, "rack": rack, "pool": "a"} for rack in (1, 2)]
    assert first_fit([{"gpus": 1, "node_selector": selector}], nodes).rows[0]["nodes"] == "node-2"


def test_a_job_that_asks_for_gpus_waits_on_nodes_without_any():
    assert first_fit([{"gpus": 1, "cpus": 1}, {"gpus": 0, "cpus": 1}], "1:cpu=8").placement.admitted == ("job-2",)


TIMED = [
    {"name": name, "arrival_s": 0, "duration_s": 10, "gpus": 4, "queue": queue}
    for name, queue in [("a", "research"), ("b", "research"), ("c", "serving.eu")]
]
MAPPED = {"name": "name", "arrival": "arrival_s:s", "duration": "duration_s:s", "gpus": "gpus", "queue": "queue"}


@pytest.mark.parametrize("columns", [None, MAPPED])
@pytest.mark.parametrize("command", [gangproof.schedule, gangproof.simulate_cluster])
def test_a_policy_sees_the_queues_of_a_table(command, columns):
    seen = {}

    def policy(cluster):
        seen.update({gang.name: cluster.queues.find(gang.queue).name for gang in cluster.applications})
        return {}

    command(TIMED, policy, nodes="1:gpu=8", columns=columns)
    assert seen == {"a": "root.research", "b": "root.research", "c": "root.serving_eu"}


def test_a_dataframe_works_wherever_the_path_of_a_table_does(table, tmp_path):
    frame = pd.DataFrame(TIMED).drop(columns="queue")
    path, example = table(frame.to_csv(index=False)), ROOT / "examples/greedy-loses"

    def answers(jobs):
        yield gangproof.simulate_cluster(jobs, "first-fit", nodes="1:gpu=8", log=tmp_path / "log").run.metrics
        yield gangproof.simulate_cluster(example, "first-fit", trace=jobs).run.metrics
        yield gangproof.compare_over_time(jobs, ["first-fit"], nodes="1:gpu=8").policies[0].samples[0].metrics
        yield gangproof.schedule([example, jobs]).placement

    assert list(answers(frame)) == list(answers(path))


def test_a_policy_does_not_quietly_miss_the_gpus_of_a_table():
    def of_one_vendor(cluster):
        assert all(gang.placeholder_ask.amount("nvidia.com/gpu") for gang in cluster.applications)
        return {}

    def of_any_vendor(cluster):
        assert all(gang.placeholder_ask.amount(cluster.gpu_resource) for gang in cluster.applications)
        return {}

    with pytest.raises(UserError, match=r"reads nvidia\.com/gpu"):
        gangproof.schedule(JOBS, of_one_vendor, nodes=NODES)
    for policy, nodes in [(of_one_vendor, "2:nvidia.com/gpu=8"), (of_any_vendor, NODES)]:
        assert len(gangproof.schedule(JOBS, policy, nodes=nodes).placement.pending) == len(JOBS)


def test_a_price_is_a_whole_number():
    assert type(gangproof.NodeType("large", gangproof.Resources(), price=33.0).price) is int
    with pytest.raises(ValueError, match=r"price 32\.77"):
        gangproof.NodeType("large", gangproof.Resources(), price=32.77)


def test_a_priority_may_be_negative():
    jobs = [{"gpus": 1, "priority_value": -5}, {"gpus": 1, "priority_value": 3}]
    assert [gang.priority for gang in first_fit(jobs).snapshot.applications] == [-5, 3]


@pytest.mark.parametrize("least", [None, 1], ids=["rigid", "elastic"])
def test_the_optimum_starts_the_most_gangs_among_those_with_the_most_gpus(least):
    jobs = [
        {"name": "train", "members": 2, "min_members": least, "gpus": 4, "cpus": 8},
        {"name": "tune", "gpus": 4, "cpus": 8},
        {"name": "serve", "gpus": 4, "cpus": 8},
        {"name": "etl", "cpus": 60},
    ]
    report = gangproof.compare(jobs, "kubernetes", nodes=["1:gpu=8,cpu=16", "1:cpu=64"], witness=False)
    assert [(row["started"], row["gangs"], row["gap"]) for row in report.rows] == [(8, 2, 0), (8, 3, 0)]
    assert report.objectives == ("amount", "nodes")
    assert report.comparison.policies[0].objective_gaps[-1].gap is None


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("policy", ["kubernetes", "volcano", "kueue"])
def test_a_ranking_draws_the_ties_of_a_scheduler_that_breaks_them_at_random(policy):
    jobs = [{"members": members, "gpus": gpus} for members, gpus in [(1, 1), (2, 1), (1, 2), (1, 4), (2, 8)]]
    first, again = (gangproof.rank(jobs, [policy, "first-fit"], nodes="8:gpu=8", samples=12).rows for _ in range(2))
    waiting = pd.DataFrame(first).groupby("policy")["loss"].mean()
    assert first == again
    assert waiting[policy] > 0.05 > waiting["first-fit"]


@pytest.mark.parametrize("command", ["schedule", "compare", "simulate", "explain-pending"])
def test_each_command_warns_that_a_file_without_submitted_goes_by_name(table, capsys, command):
    cluster = to_native(first_fit([{"name": "job9", "gpus": 1}, {"name": "job10", "gpus": 1}]).snapshot)
    run([command, table(json.dumps(cluster), "numbered.json")])
    assert "`submitted`" not in "".join(capsys.readouterr())
    for gang in cluster["applications"]:
        gang.pop("submitted", None)
    run([command, table(json.dumps(cluster), "listed.json")])
    assert "take job10 before job9" in " ".join("".join(capsys.readouterr()).split())


@pytest.mark.parametrize(
    "text",
    [
        CSV.replace("\n", "\n,-,GPUs\n", 1),
        CSV + "\nSource: our cluster\n",
        CSV + ",,\n(4 rows),,\n",
        CSV.replace("big1", "# small,1,1\n# The large ones\nbig1"),
        f"```csv\n{CSV}```\n",
    ],
    ids=["units", "source", "count", "comments", "fence"],
)
def test_rows_that_describe_the_table_are_no_jobs(table, text):
    result = first_fit(table(text))
    assert (result.placement.admitted, list(result.placement.pending), result.doubts) == (FIRST_THREE, ["big2"], {})


@pytest.mark.parametrize(
    "text", ["name,gpus,memory_gib\n,-,MiB\na,1,512\n", "name,gpus\na,1\nlarge job,\n", "a\t1\t8\t4\nb\t2\t4\t4\n"]
)
def test_a_contradicting_unit_a_job_without_amounts_and_a_lost_header_are_refused(table, text):
    with pytest.raises(UserError):
        first_fit(table(text))


ROW = {"name": "a", "arrival_s": 0, "duration_s": 5, "gpus": 8}


def test_a_trace_reads_its_cells_and_columns_like_a_table_of_waiting_jobs():
    def simulated(*rows, **options):
        return gangproof.simulate_cluster(list(rows), "first-fit", nodes="1:gpu=8,cpu=8", **options)

    only_cpus = {**ROW, "name": "b", "gpus": None, "cpus": 1}
    assert [job.name for job in simulated(ROW, only_cpus).run.jobs] == ["a", "b"]
    assert not simulated(ROW, {**ROW, "name": "b", "duration_s": 0}).doubts
    assert simulated({**ROW, "replicas": 2}).doubts


def test_a_dataframe_takes_groups_beside_it_and_gives_throughputs(table):
    assert len(first_fit(JOBS, [pd.DataFrame({"gpus": [8]}), "2:gpu=8"]).cluster.nodes) == 3
    assert len(first_fit(JOBS, pd.Series(["2:gpu=8"]).unique()).cluster.nodes) == 2
    rates = pd.DataFrame({"job_type": ["A"], "scale_factor": [1], "steps_per_second": [50]})
    result = gangproof.simulate_cluster(table("A\t100\t0\t1\n", "a.trace"), "first-fit", nodes=NODES, throughputs=rates)
    assert [job.ended for job in result.run.jobs] == [2000]
    with pytest.raises(UserError, match="needs nodes"):
        gangproof.explain_pending(rates)


def test_a_count_may_have_full_width_digits():
    assert first_fit([{"members": "\uff12", "gpus": 1}]).cluster.applications[0].members == 2
