"""Rows that run hold their nodes once, and tables may have totals, units and queues."""

import re

import pytest
import yaml
from hypothesis import given, settings
from hypothesis import strategies as st

import gangproof
from gangproof.runtime.errors import UserError
from tests.helpers.busy_tables import free_gpus

IDLE = "name,gpus\nn1,8\nn2,8\nn3,4\n"


@pytest.mark.parametrize(
    ("jobs", "nodes", "free"),
    [
        ("name,gpus,node\na,2,n1\nb,1,\n", IDLE, [6, 8, 4]),
        ("name,gpus,node\na,2,n1\n", "name,gpus,used_gpus\nn1,8,5\nn2,8,1\n", [3, 7]),
        ("name,members,gpus,nodes\na,3,2,n1 n1 n2\na-0,1,1,n3\n", IDLE, [4, 6, 3]),
        ("name,members,gpus,nodes\na,4,2,n[1-2]\n", "name,gpus,used_gpus\nn1,8,2\nn2,8,6\n", [6, 2]),
        ("name,members,gpus,nodes\na,3,4,n3 n2\nb,3,2,n2 n1\n", IDLE.replace("n2,8", "n2,10"), [4, 0, 0]),
        ("name,gpus,state,node\na,8,Completed,n1\nb,2,Running,n1\nc,8,Pending,\n", IDLE, [6, 8, 4]),
        ("name,gpus,state\na,2,running\nb,1,queued\n", "name,gpus,used_gpus\nn1,8,2\n", [6]),
        ("NAME   GPUS  NODE\na      0.5   n1\nb      1\n", "name,gpus,used_gpus\nn1,8,2.25\n", [5.75]),
    ],
    ids=["alone", "in both", "repeats", "by the figures", "by a chain", "ended", "no nodes", "shares"],
)
def test_use_counts_once(scheduled, jobs, nodes, free):
    result = scheduled(jobs, nodes)
    assert list(free_gpus(result).values()) == free
    assert not result.snapshot.problems()
    assert "a" not in {gang.name for gang in result.snapshot.applications}


@pytest.mark.parametrize(
    ("jobs", "cause"),
    [
        ("name,gpus,nodes\na,1,\nb,1,n9\n", ":3: b runs on n9"),
        ("name,gpus,nodes\na,6,n1\nb,3,n1\n", ":3: b overfills n1"),
        ("name,gpus,nodes\na,8,n1 n2\n", ":2: a names 2 nodes"),
        ("name,gpus,nodes\na,1,\nb,many,n1\n", ":3: gpus is not a number"),
        ("name,members,gpus\na,1,1\nb,2-4,8\n", ":3: members is not a whole number"),
        ("name,gpus\na,1\nb\n", ":3: it has another number of values"),
        ("name,gpus,state\na,1,running\n", ":2: the job runs, but names no nodes"),
        ("name,gpus,state,node\na,1,pending,n1\n", ":2: the job waits"),
        ("name,gpus,memory_gib\na,1,64G\n", "memory_gib needs plain numbers"),
        ("name,gpus,memory_gib\na,1,64GB\n", "memory_gib needs plain numbers"),
    ],
)
def test_a_row_that_cannot_be_true_is_an_error_with_its_line(scheduled, jobs, cause):
    with pytest.raises(UserError, match=re.escape(cause)):
        scheduled(jobs, IDLE)


NAMED = [{"name": name, "gpus": 8} for name in ("n1", "n2")]


@pytest.mark.parametrize(
    ("cells", "starts", "warning"),
    [
        ([{"host": "login1"}, {"host": "login1"}], ("a", "b"), "'host' is not read"),
        ([{"nodes": "g1"}, {"nodes": "g2"}], ("a", "b"), "a runs on g1"),
        ([{"node": "n1"}, {"node": "n1"}], ("a", "b"), "b overfills n1"),
        ([{"node": "n1", "status": "approved"}, {}], ("a", "b"), "status=approved"),
        ([{"node": "n1"}, {"node": "g1"}], (), "b on g1"),
        ([{"host": "login1", "nodes": "n1"}, {"host": "login1"}], ("b",), "'host' is not read"),
    ],
)
def test_a_row_runs_only_if_the_input_can_say_so(cells, starts, warning):
    jobs = [{"name": name, "gpus": 6, **own} for name, own in zip("ab", cells, strict=True)]
    result = gangproof.schedule(jobs, "first-fit", nodes=NAMED)
    assert result.placement.admitted == starts
    assert warning in " ".join(result.warnings)


@pytest.mark.parametrize(
    ("column", "cells", "is_decided"),
    [
        ("priority", (1, 100), False),
        ("Priority", ("low", "high"), False),
        ("priority", (5, 5), True),
        ("priority_value", (1, 100), True),
    ],
)
def test_priorities_that_are_not_read_leave_the_answer_unknown(column, cells, is_decided):
    jobs = [{"name": name, "members": 3, "gpus": 4, column: cell} for name, cell in zip("ab", cells, strict=True)]
    assert bool(gangproof.place(jobs, nodes=NAMED)) is is_decided


@pytest.mark.parametrize(("column", "cells"), [("priority", (1, 2)), ("pool", ("a", "a"))])
def test_a_column_that_is_not_read_puts_a_simulation_in_doubt(column, cells):
    nodes = [{"name": pool, "gpus": 8, "pool": pool} for pool in "ab"]
    jobs = [{"name": name, "arrival_s": 0, "duration_s": 10, "gpus": 8} for name in "xy"]
    assert gangproof.simulate_cluster(jobs, "first-fit", nodes=nodes)
    jobs = [job | {column: cell} for job, cell in zip(jobs, cells, strict=True)]
    assert not gangproof.simulate_cluster(jobs, "first-fit", nodes=nodes)


def test_a_mapped_column_of_nodes_is_never_ignored():
    with pytest.raises(UserError, match="a runs on login1"):
        gangproof.schedule([{"name": "a", "gpus": 1, "host": "login1"}], nodes=NAMED, columns={"nodes": "host"})


@pytest.mark.parametrize("column", ["gpu_model", "model", "GPU Model"])
@pytest.mark.parametrize(
    ("cells", "hosts"),
    [
        (("H100", "a100"), [["h"], ["a"]]),
        (("V100|H100", ""), [["h"], ["a"]]),
        (("H100", "B200"), [["h"], []]),
        (("llama", "gpt"), [["a"], ["a"]]),
    ],
)
def test_a_column_of_models_selects_nodes_if_it_names_theirs(scheduled, column, cells, hosts):
    jobs = f"name,gpus,{column}\nx,1,{cells[0]}\ny,1,{cells[1]}\n"
    result = scheduled(jobs, "name,model,gpus\na,A100,8\nh,H100,8\n")
    assert [row["nodes"].split() for row in result.rows] == hosts


@pytest.mark.parametrize(
    ("column", "cell", "hosts"),
    [
        ("gpu_model", "B200", []),
        ("gpu_model", "A10", []),
        ("gpu_model", "H100", ["h"]),
        ("gpu_model", "h100 PCIe", ["h"]),
        ("model", "gpt4", ["a"]),
    ],
)
def test_a_model_may_be_absent_or_a_word_of_a_longer_name(scheduled, column, cell, hosts):
    nodes = "name,model,gpus\na,NVIDIA-A100-SXM4,8\nh,NVIDIA-H100-PCIe,8\n"
    (row,) = scheduled(f"name,gpus,{column}\nx,1,{cell}\n", nodes).rows
    assert row["nodes"].split() == hosts


def test_a_listed_job_does_not_fill_an_empty_cell_of_use(scheduled):
    result = scheduled("name,gpus,node\na,2,n1\nb,1,\n", "name,gpus,used_gpus\nn1,8,\nn2,8,1\n")
    assert "unknown how many GPUs are in use on n1" in result.doubts["b"]


@pytest.mark.parametrize("column", ["job_state", "ST"])
def test_a_job_that_has_ended_holds_no_node(scheduled, column):
    assert free_gpus(scheduled(f"name,gpus,nodes,{column}\na,4,n1,CD\nb,1,,PD\n", "name,gpus\nn1,8\n")) == {"n1": 8}


def test_without_time_no_policy_is_cleared_of_fragmentation():
    nodes = [{"name": f"n{number}", "gpus": 8} for number in range(120)]
    jobs = [{"name": f"on-{node['name']}", "gpus": 2, "node": node["name"]} for node in nodes[1:]]
    jobs += [{"name": name, "gpus": 8} for name in ("first", "second")]
    in_time = gangproof.compare(jobs, "first-fit", nodes=nodes)
    assert in_time.comparison.policies[0].stranding.gangs == ("second",)
    late = gangproof.compare(jobs, ["first-fit", "best-fit"], nodes=nodes, time_limit=0.001)
    assert all(result.is_cut_short for result in late.comparison.policies)
    assert "time limit" in [caveat.subject for caveat in late.caveats]
    assert "Nothing" not in str(late)
    assert "time ran out" in late._repr_html_()
    assert "time ran out" in str(gangproof.to_json(late))


def test_a_total_is_not_moved():
    nodes = [{"name": name, "gpus": 8, "used_gpus": 2} for name in ("n1", "n2")]
    jobs = [{"name": "train", "gpus": 8}]
    stranding = gangproof.compare(jobs, "kubernetes", nodes=nodes).comparison.policies[0].stranding
    assert (stranding.gangs, stranding.plan.moves, len(stranding.plan.fixed)) == (("train",), (), 2)
    report = gangproof.compare([*jobs, {"name": "tune", "gpus": 2, "node": "n2"}], "kubernetes", nodes=nodes)
    assert [(move.pod, move.target) for move in report.comparison.policies[0].stranding.plan.moves] == [("tune", "n1")]
    assert "does not list the jobs that use n1" in " ".join(str(report).split())


@pytest.mark.parametrize(
    ("rows", "jobs"),
    [
        ("a,1,1,8\nb,2,2,8\nSum,3,3,16", 2),
        ("a,1,1,8\nb,2,2,8\nTotal,3,5,24", 2),
        ("a,1,1,8\nb,2,2,8\n,3,3,16", 2),
        ("a,1,1,8\nb,2,2,8\nc,1,4,4\nd,4,7,20", 4),
        ("job1,1,8,8\njob2,1,8,8\njob3,2,16,16", 3),
        ("job1,1,2,8\njob2,1,2,8\njob3,1,4,16\nbig,1,8,32", 4),
        ("a,1,8,8\nb,1,8,8\neverything,2,16,16", 2),
        ("a,1,4,8\nb,1,4,8\nc,2,8,16", 3),
        ("a,1,1,8\nb,1,1,8\nc,1,2,16\nd,1,4,32", 4),
        ("a,1,1,8\nb,2,2,8\nsum,1,8,4", 3),
    ],
)
def test_a_row_of_totals_is_no_job(scheduled, rows, jobs):
    assert len(scheduled(f"name,members,gpus,cpus\n{rows}\n", IDLE).snapshot.applications) == jobs


@pytest.mark.parametrize("name", ["Yhteensä", "pretrain"])
def test_a_row_that_may_be_a_job_or_the_totals_is_refused(scheduled, name):
    with pytest.raises(UserError, match=":5: the last row is the sum"):
        scheduled(f"name,members,gpus,cpus\na,1,1,8\nb,2,2,8\nc,1,4,4\n{name},4,7,20\n", IDLE)


@pytest.mark.parametrize("rows", ["n1,2,32\nn2,2,32\nn3,4,32\nn4,8,96", "n1,4,32\nn2,4,32\nbig,8,64"])
def test_a_last_node_may_equal_the_sum_of_the_others(scheduled, rows):
    assert sum(free_gpus(scheduled("name,gpus\na,8\n", f"name,gpus,cpus\n{rows}\n")).values()) == 16


@pytest.mark.parametrize("label", ["Total (3 nodes)", "Total(3)", "3 machines", "Sum for 2027"])
def test_a_label_of_totals_may_have_a_digit(scheduled, label):
    jobs = f"name,gpus,cpus\na,8,8\nb,8,8\nc,8,8\n{label},24,24\n"
    result = scheduled(jobs, f"name,gpus,cpus\nn1,8,96\nn2,8,96\nn3,8,96\n{label},24,288\n")
    assert (len(result.snapshot.applications), list(free_gpus(result))) == (3, ["n1", "n2", "n3"])


def test_a_job_may_run_on_a_list_of_numbered_nodes(tmp_path):
    jobs = tmp_path / "jobs.csv"
    jobs.write_text("name,gpus,members,nodes\na,6,2,node-[1-2]\nb,1,1,\n")
    assert list(free_gpus(gangproof.schedule(jobs, nodes="2:gpu=8")).values()) == [2, 2]


@pytest.mark.parametrize(
    "jobs",
    [
        "name,cpus,memory_gib\na,500m,1536Mi\nb,2,64\n",
        "name,cpu,memory\na,500m,1.5Gi\nb,2,64 GiB\n",
    ],
)
def test_a_unit_in_a_cell_is_read(scheduled, jobs):
    gangs = scheduled(jobs, "cpus,memory_gib\n8,512\n").snapshot.applications
    asked = [dict(gang.task_groups[0].min_resource) for gang in gangs]
    assert asked == [{"vcore": 500, "memory": 1536 << 20}, {"vcore": 2000, "memory": 64 << 30}]


@st.composite
def busy_clusters(draw):
    nodes = [
        {"name": f"n{number}", "gpus": draw(st.sampled_from([4, 8])), "cpus": 32, "used_gpus": 0, "used_cpus": 0}
        for number in range(draw(st.integers(2, 4)))
    ]
    nodes[-1]["cordoned"] = draw(st.sampled_from([False, False, True]))
    jobs = []
    for number in range(draw(st.integers(2, 5))):
        job = {"name": f"run{number}", "gpus": draw(st.integers(1, 3)), "cpus": draw(st.sampled_from([1, 6]))}
        hosts = []
        for node in draw(st.lists(st.sampled_from(nodes), min_size=1, max_size=2)):
            if all(node[f"used_{name}"] + job[name] <= node[name] for name in ("gpus", "cpus")):
                node["used_gpus"] += job["gpus"]
                node["used_cpus"] += job["cpus"]
                hosts.append(node["name"])
        if hosts:
            jobs.append(job | {"members": len(hosts), "nodes": " ".join(hosts)})
    for number in range(draw(st.integers(1, 3))):
        size = {"members": draw(st.integers(1, 2)), "gpus": draw(st.sampled_from([1, 3, 4, 8])), "cpus": 8}
        jobs.append({"name": f"wait{number}", **size, "nodes": ""})
    return nodes, jobs


def manifests(nodes, jobs):
    def amounts(row):
        return {"cpu": str(row["cpus"]), "nvidia.com/gpu": str(row["gpus"])}

    for node in nodes:
        spec = {"unschedulable": node.get("cordoned", False)}
        status = {"allocatable": {**amounts(node), "pods": "110"}}
        yield {"apiVersion": "v1", "kind": "Node", "metadata": {"name": node["name"]}, "spec": spec, "status": status}
    for minute, job in enumerate(jobs):
        name = job["name"]
        metadata = {"name": name, "namespace": "ml", "creationTimestamp": f"2026-03-02T09:{minute:02}:00Z"}
        policy = {"schedulingPolicy": {"gang": {"minCount": job["members"]}}}
        yield {"apiVersion": "scheduling.k8s.io/v1beta1", "kind": "PodGroup", "metadata": metadata, "spec": policy}
        container = {"name": "main", "resources": {"limits": amounts(job)}}
        pod = {"restartPolicy": "Never", "schedulingGroup": {"podGroupName": name}, "containers": [container]}
        spec = {"parallelism": job["members"], "completions": job["members"], "template": {"spec": pod}}
        yield {"apiVersion": "batch/v1", "kind": "Job", "metadata": {**metadata, "uid": name}, "spec": spec}
        owner = {"apiVersion": "batch/v1", "kind": "Job", "name": name, "uid": name, "controller": True}
        for number, host in enumerate(job["nodes"].split()):
            own = {**metadata, "name": f"{name}-{number}", "ownerReferences": [owner]}
            status = {"phase": "Running"}
            yield {
                "apiVersion": "v1",
                "kind": "Pod",
                "metadata": own,
                "spec": {**pod, "nodeName": host},
                "status": status,
            }


def answers(report):
    def short(gangs):
        return sorted(gang.removeprefix("ml/") for gang in gangs)

    for policy in report.comparison.policies:
        yield sorted(
            (cell.application.removeprefix("ml/"), cell.node, cell.count) for cell in policy.placement.assignments
        )
        yield policy.gap, policy.losses.packing.value, short(policy.losses.passed_over)
        if stranding := policy.stranding:
            yield short(stranding.gangs), stranding.idle, short(stranding.plan.gangs), len(stranding.plan.moves)
    yield report.rows[-1]["started"], report.rows[-1]["gangs"]


@pytest.mark.extended
@settings(max_examples=40)
@given(busy_clusters(), st.booleans())
def test_tables_and_manifests_of_a_busy_cluster_get_the_same_answers(tmp_path_factory, cluster, states_use):
    nodes, jobs = cluster
    path = tmp_path_factory.mktemp("busy") / "cluster.yaml"
    path.write_text(yaml.safe_dump_all(manifests(nodes, jobs)))
    if not states_use:
        nodes = [{name: cell for name, cell in node.items() if not name.startswith("used")} for node in nodes]
    options = {"objectives": ["amount"], "witness": False, "regrets": False}
    of_tables = gangproof.compare(jobs, ["kubernetes", "best-fit"], nodes=nodes, **options)
    of_manifests = gangproof.compare(path, ["kubernetes", "best-fit"], **options)
    assert list(answers(of_tables)) == list(answers(of_manifests))
