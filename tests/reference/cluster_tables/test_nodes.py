"""A table of nodes says what is in use, and a column that we do not understand is never idle room."""

import json
import re
import shlex

import pytest

import gangproof
from gangproof.cli import run
from gangproof.runtime.errors import UserError
from tests.helpers.busy_tables import free_gpus

JOB = "name,gpus\na,1\n"


@pytest.mark.parametrize(
    "nodes",
    [
        "name,gpus,used_gpus,state\nn1,8,3,mixed\nn2,8,0,idle\nn3,8,0,drained\n",
        "Node;GPUs;Free GPUs;Cordoned\nn1;8;5;no\nn2;8;8;no\nn3;8;8;yes\n",
        "hostname\tgpu\tgpusInUse\tschedulable\nn1\t8\t3\tTrue\nn2\t8\t0\tTrue\nn3\t8\t0\tFalse\n",
        "$ top node\n"
        "NAME  ADDRESS   STATUS                    GPU(Total)  GPU(Allocated)  GPU(Unhealthy)\n"
        "n1    10.0.0.1  Ready                     8           2               1\n"
        "n2    10.0.0.2  Ready                     8           0               0\n"
        "n3    10.0.0.3  Ready,SchedulingDisabled  8           0               0\n"
        "--------\nIn all:\n2/24 (8%)\n",
        "NODE_NAME  NOTE             TOTAL_GPUS  FREE_GPUS\nn1         new fans fitted  8           5\n"
        "n2                          8           8\n",
        "| name | gpus | used gpus |\n|---|--:|--:|\n| n1 | 8 | 3 |\n| n2 | 8 | 0 |\n| **Sum** | **16** | 3 |\n",
        "  name  gpus  used_gpus\n0   n1     8          3\n1   n2     8          0\n",
        "name,free_gpus\nn1,5\nn2,8\n",
        "name,gpu_capacity,gpu_allocatable\nn1,8,5\nn2,8,8\n",
    ],
    ids=["used", "free", "camel", "tool", "empty cell", "markdown", "pandas", "only free", "allocatable"],
)
def test_the_room_is_what_is_free_on_open_nodes(scheduled, nodes):
    assert free_gpus(scheduled(JOB, nodes)) == {"n1": 5, "n2": 8}


@pytest.mark.parametrize(
    "nodes",
    [
        "name,gpus,state\nn1,8,\nn2,8,\nn3,8,down\n",
        "name,gpus,used_gpus,state,user\nn1,8,0,idle,alice\nn2,8,0,,\n",
        'name,gpus\n"n1,n2",8\n',
    ],
    ids=["only faults are marked", "the figure decides", "names with commas"],
)
def test_idle_nodes_are_not_doubted(scheduled, nodes):
    assert free_gpus(scheduled(JOB, nodes)) == {"n1": 8, "n2": 8}


def test_free_gpus_are_those_of_the_vendor(scheduled):
    result = scheduled("name,gpus,nodes\na,1,n1\nb,1,\n", "name,nvidia.com/gpu,free_gpus\nn1,8,5\n")
    assert dict(result.snapshot.free_by_node()["n1"]) == {"nvidia.com/gpu": 5000}


def test_a_full_node_with_room_gets_a_warning(scheduled):
    (warning,) = scheduled(JOB, "name,gpus,used_gpus,state\nn1,8,8,full\nn2,8,2,full\n").warnings
    assert ":3: " in warning


def test_a_list_of_names_is_several_nodes(scheduled):
    result = scheduled(JOB, 'name,gpus,memory\n"d-[08-09,11]",4,512 GiB\n')
    assert free_gpus(result) == {"d-08": 4, "d-09": 4, "d-11": 4}
    assert result.snapshot.nodes[0].capacity["memory"] == 512 << 30


@pytest.mark.parametrize(
    ("nodes", "cause"),
    [
        ("name,gpus,used_gpus\nn1,8,9\n", ":2: the node has more in use"),
        ("count,total_gpus\n4,32\n", "for one node or for all"),
        ("name,gpus,memory_gib\nn1,8,512GB\n", "unit of 512GB"),
        ("name,gpus\nn1,8\nn1,8\n", ":3: two nodes"),
        ("name,gpus\nn[1-999999],8\n", "100,000 nodes"),
        ("name,gpus\n", "no nodes"),
        ("name,num_gpus\nn1,8\n", "nodes.gpus=num_gpus"),
        ("name,gpus\nn1,n/a\n", "no number for n1"),
        ("name  gpus\nn1    8\n\nrack 2:\nn2    8\n", ":4: rows follow"),
    ],
)
def test_what_cannot_be_true_is_refused(scheduled, nodes, cause):
    with pytest.raises(UserError, match=re.escape(cause)):
        scheduled(JOB, nodes)


@pytest.mark.parametrize(
    ("nodes", "cause"),
    [
        ("name,gpus,gpu_util\nn1,8,40%\n", "nodes.ignore=gpu_util"),
        ("name,gpus,used\nn1,8,3\n", "nodes.used_gpus=used"),
        ("name,gpus,gpus_in_use\nn1,8,3/8\n", ":2: gpus_in_use"),
        ("name,gpus,slots\nn1,8,2 of 8 free\n", "'slots'"),
        ("name,gpus,mode\nn1,8,up\nn2,8,down\n", "'mode'"),
        ("name,gpus,state\nn1,8,idle\nn2,8,sleepy\n", ":3: state=sleepy"),
        ("name,gpus,state\nn1,8,idle\nn2,8,mixed\n", ":3: it is unknown how many GPUs"),
        ("name,gpus,used_gpus\nn1,8,0\nn2,8,\n", ":3: it is unknown how many GPUs"),
        ("name,gpus,cpus,used_cpus\nn1,8,64,8\n", "unknown how many GPUs"),
        ("pool,free_gpus\nh100,41\n", "'pool'"),
        ("model,total_gpus\nh100,40\n", "add up several nodes"),
        ("host,gpus\nh,8\nh,8\n", "repeat a name"),
        ("name,nvidia.com/gpu,used_gpus\nn1,8,0\nn2,8,\n", ":3: it is unknown how many GPUs"),
        ("name,nvidia.com/gpu,amd.com/gpu,free_gpus\nn1,8,,3\n", "does not say which"),
        ("name,gpus,state\nn1,8,idle\nn2,8,\n", ":3: it is unknown how many GPUs"),
        ("name,gpus,ready\nn1,8,true\nn2,8,\n", ":3: ready is empty"),
        ('name,gpus,used_gpus\nn1,8,"0,1"\n', "list of cards"),
        ("name,gpus,in_use\nn1,8,yes\n", "'in_use'"),
        ("name,gpus,running_jobs\nn1,8,train\nn2,8,\n", "'running_jobs'"),
    ],
)
def test_what_is_not_understood_is_a_doubt(scheduled, nodes, cause):
    assert cause in scheduled(JOB, nodes).doubts["a"]


@pytest.mark.parametrize("cell", ["", "n/a", "-"])
def test_a_capacity_without_a_number_is_a_doubt_for_the_jobs_that_may_need_it(scheduled, cell):
    jobs = "name,members,gpus,memory_gib\nwide,2,4,256\nhuge,3,8,\nsmall,1,1,1\n"
    result = scheduled(jobs, f"name,gpus,memory_gib\nn1,4,1024\nn2,4,{cell}\n")
    assert list(result.doubts) == ["wide"]
    assert list(scheduled(jobs, f"name,gpus,memory_gib\nn1,4,{cell}\n").doubts) == ["small"]
    assert not scheduled(jobs, "name,gpus,memory_gib\nn1,4,1024\nn2,<none>,0\n").doubts


def test_the_advised_options_read_the_tables(tmp_path, capsys):
    (tmp_path / "jobs.csv").write_text("job,replicas,num_gpus\ntrain,2,5\n")
    (tmp_path / "nodes.csv").write_text("name,num_gpus,used\nn1,8,3\nn2,8,4\n")
    command = ["schedule", str(tmp_path / "jobs.csv"), "--nodes", str(tmp_path / "nodes.csv"), "--json"]
    for _ in range(2):
        assert run(command) == 2
        command += shlex.split(re.search(r"--column \S*\w", " ".join(capsys.readouterr().err.split()))[0])
    run(command)
    answer = json.loads(capsys.readouterr().out)
    assert (answer["admitted"], answer["doubts"]) == ([], {})


@pytest.mark.parametrize(
    ("rows", "free", "is_ambiguous"),
    [
        ("n1,8,6\nn2,8,3", [2, 5], True),
        ("n1,6,2\nn2,5,3", [6, 5], True),
        ("n1,2,6\nn2,5,3", [2, 5], False),
        ("n1,8,0\nn2,4,0", [8, 4], False),
    ],
)
def test_available_beside_used_may_be_the_total(scheduled, rows, free, is_ambiguous):
    result = scheduled(JOB, f"Node,Available(GPUs),Used(GPUs)\n{rows}\n")
    assert (list(free_gpus(result).values()), bool(result.warnings)) == (free, is_ambiguous)


def test_a_mapping_says_what_available_means(scheduled):
    result = scheduled(JOB, "Node,Available GPUs,Used GPUs\nn1,8,6\n", columns={"nodes.free_gpus": "Available GPUs"})
    assert (free_gpus(result), result.warnings) == ({"n1": 8}, ())


def test_groups_add_to_a_file_of_nodes(tmp_path):
    (tmp_path / "nodes.csv").write_text("name,nvidia.com/gpu,used_gpus,memory_gib\nn1,8,3,512\n")
    jobs = [{"gpus": 8, "members": 2, "memory_gib": 64}]
    result = gangproof.schedule(jobs, "first-fit", nodes=[tmp_path / "nodes.csv", "2:gpu=8"])
    assert result.rows[0]["nodes"] == "added-1 added-2"


def test_an_added_node_does_not_get_the_memory_of_a_node_without_gpus(tmp_path):
    (tmp_path / "nodes.csv").write_text("name,gpus,memory_gib\nsmall,4,512\nfat,0,2048\n")
    jobs = [{"name": "large", "gpus": 8, "memory_gib": 1024}, {"name": "usual", "gpus": 8, "memory_gib": 512}]
    result = gangproof.schedule(jobs, "first-fit", nodes=[tmp_path / "nodes.csv", "2:gpu=8"])
    assert result.placement.admitted == ("usual",)
    assert "512Gi" in " ".join(result.warnings)


def test_a_state_that_is_not_understood_stays_a_label():
    nodes = [{"host": "a", "gpus": 8, "status": "sleepy"}]
    result = gangproof.schedule([{"name": "a", "gpus": 1, "node_selector": "status=sleepy"}], "first-fit", nodes=nodes)
    assert (result.placement.admitted, list(result.doubts)) == (("a",), ["a"])


def test_a_simulation_keeps_the_use_throughout(tmp_path):
    (tmp_path / "jobs.csv").write_text("name,arrival_s,duration_s,gpus,queue\na,0,10,4,x\nb,0,10,4,y\n")
    (tmp_path / "nodes.csv").write_text("name,gpus,used_gpus,state\nn1,8,3,mixed\nn2,8,0,down\n")
    result = gangproof.simulate_cluster(tmp_path / "jobs.csv", "first-fit", nodes=tmp_path / "nodes.csv")
    assert gangproof.to_json(result)["makespan_ms"] == 20_000
    with pytest.raises(UserError):
        gangproof.simulate_cluster(tmp_path / "jobs.csv", nodes=tmp_path / "nodes.csv", log=tmp_path / "nodes.csv")
