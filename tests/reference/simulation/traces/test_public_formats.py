"""Made-up rows in the formats of public traces."""

import bz2
import gzip
import lzma
import zipfile

import pytest

from reference.cluster import Cluster, Node, Queue, QueueTree, Resources
from reference.errors import InputError
from reference.manifests import load
from reference.simulation.traces import read_trace
from reference.simulation.traces.throughputs import read_throughputs

CLUSTER = Cluster(
    (Node("n", Resources({"vcore": 64000, "nvidia.com/gpu": 8000}), {"gpu-model": "V100M32"}),),
    QueueTree(Queue("root", children=(Queue("root.default"), Queue("root.vcab")))),
    (),
)
SWF = """\
; Computer: caf\u00e9
  1  0 -1 600    8 -1 -1  8 1200 -1 1 1 1 -1 1 -1 -1 -1
  2 10 -1  -1   12 -1 -1 12  600 -1 5 1 1 -1 1 -1 -1 -1
  3 20 -1 100.5 -1 -1 -1  4  200 -1 0 1 1 -1 1 -1 -1 -1
  3 20 -1  50    4 -1 -1  4  200 -1 2 1 1 -1 1 -1 -1 -1
  4 30 -1 200   16
"""
HELIOS = """\
job_id,user,vc,gpu_num,cpu_num,node_num,state,submit_time,start_time,end_time,duration,queue
7,u,vcAB,16,32,2,COMPLETED,2020-06-09 18:41:01,2020-06-09 18:41:11,2020-06-09 18:42:11,60,10
8,u,vcXY,0,2,1,FAILED,2020-06-09 18:41:00,2020-06-09 18:41:00,2020-06-09 18:41:05,5,0
9,u,vcXY,5,4,2,COMPLETED,2020-06-10 18:41:00,2020-06-10 18:41:00,2020-06-10 18:41:09,9,0
10,u,vcXY,1,1,1,CANCELLED,2020-06-09 18:41:00,2020-06-09 18:41:00,2020-06-09 18:41:00,0,0
11,u,vcXY,1,1
"""
ACME = """\
job_id,user,node_num,gpu_num,cpu_num,type,state,submit_time,start_time,end_time,duration,queue,gpu_time
a,u,1,8,128,Other,FAILED,2023-03-01 08:00:00+08:00,2023-03-01 08:00:30+08:00,2023-03-01 08:02:30+08:00,120,30,960.0
b,u,1,1,2.0,Eval,FAILED,2023-03-01 00:01:00+00:00,2023-03-01 00:01:10+00:00,2023-03-01 00:01:18+00:00,18,10.0,18.0
c,u,1,1,2,Eval,CANCELLED,2023-03-01 00:01:00+00:00,,2023-03-01 00:01:18+00:00,18,,18.0
"""
SPOT = """\
job_name,organization,gpu_model,cpu_request,gpu_request,worker_num,submit_time,duration,job_type
1,13,V100M32,1.5e+01,1.0,16,0.0,410,HP
2,13,A10,0.5,0.25,1,95,7,Spot
3,13,A10,1,1,0,95,7,Spot
"""


def read(tmp_path, content, **options):
    path = tmp_path / "trace"
    path.write_bytes(content if isinstance(content, bytes) else content.encode())
    return read_trace(path, CLUSTER, **options)


def jobs(trace):
    def pods(group):
        return group.min_member, group.min_resource.amount("vcore"), group.min_resource.amount("nvidia.com/gpu")

    return [(j.name, j.arrival, j.durations[0], *map(pods, j.application.task_groups)) for j in trace.workload.jobs]


@pytest.mark.parametrize(
    ("text", "expected", "skipped"),
    [
        (SWF, [("1", 0, 600_000, (8, 1000, 0)), ("3", 20_000, 100_500, (4, 1000, 0))], [3, 5, 6]),
        (
            HELIOS,
            [
                ("7", 1000, 60_000, (2, 16000, 8000)),
                ("8", 0, 5000, (1, 2000, 0)),
                ("9", 86_400_000, 9000, (1, 2000, 3000), (1, 2000, 2000)),
            ],
            [5, 6],
        ),
        (ACME, [("a", 0, 120_000, (1, 128_000, 8000)), ("b", 60_000, 8000, (1, 2000, 1000))], [4]),
        (SPOT, [("1", 0, 410_000, (16, 15000, 1000)), ("2", 95_000, 7000, (1, 500, 250))], [4]),
    ],
    ids=["swf", "helios", "acme", "spot"],
)
@pytest.mark.parametrize(
    "pack", [bytes, gzip.compress, bz2.compress, lzma.compress, lambda b: b.replace(b"\n", b"\r\n")]
)
def test_jobs_are_read_and_other_rows_are_counted(tmp_path, text, expected, skipped, pack):
    trace = read(tmp_path, pack(text.encode("latin-1")))
    assert jobs(trace) == expected
    assert trace.skipped == len(skipped)
    assert [each.place.line for each in trace.warnings if each.place and each.place.line] == skipped


def test_a_tenant_goes_to_the_queue_of_its_name(tmp_path):
    queues = [job.application.queue for job in read(tmp_path, HELIOS).workload.jobs]
    assert queues == ["root.vcab", "root.default", "root.default"]


def test_a_spot_job_needs_its_model_and_has_its_priority(tmp_path):
    trace = read(tmp_path, SPOT)
    apps = [job.application for job in trace.workload.jobs]
    assert [(CLUSTER.nodes[0].admits(a.task_groups[0].constraints), a.priority) for a in apps] == [
        (True, 1),
        (False, 0),
    ]
    assert trace.has_cards
    assert "A10" in trace.warnings[-1].message


def test_the_node_list_of_the_spot_trace_is_a_cluster(tmp_path):
    (path := tmp_path / "node_info_df.csv").write_text("gpu_model,gpu_capacity_num,cpu_num,node_name\nA10,2,128,0\n")
    assert load(path).cluster.nodes == (Node("0", Resources(vcore=128_000, gpu=2000), {"gpu-model": "A10"}),)


def test_a_trace_without_any_job_is_refused_with_the_first_cause(tmp_path):
    with pytest.raises(InputError, match=r"trace:2: no row can be used as a job: submit_time .*'Tuesday 18:41:01'"):
        read(tmp_path, "\n".join(HELIOS.replace("2020-06-09", "Tuesday").split("\n")[:3]))


def test_an_archive_must_hold_one_trace(tmp_path):
    with zipfile.ZipFile(path := tmp_path / "data.zip", "w") as archive:
        archive.writestr("Venus/cluster_log.csv", HELIOS)
    assert jobs(read_trace(path, CLUSTER)) == jobs(read(tmp_path, HELIOS))
    with zipfile.ZipFile(path, "a") as archive:
        archive.writestr("Earth/cluster_log.csv", HELIOS)
    with pytest.raises(InputError, match="2 files"):
        read_trace(path, CLUSTER)


@pytest.mark.parametrize(
    "line", ["A (b 8)\ttrain.py\t-n\t1\t100\t6.000000\t2\n", "A (b 8)\ttrain.py\tdir\t--steps\t0\t100\t2\t1\t-1.0\t6\n"]
)
def test_gavel_is_read_as_published(tmp_path, line):
    table = tmp_path / "throughputs.json"
    table.write_text("""{"v100": {"('A (b 8)', 2)": {"null": 2.5, "('B', 2)": [1, 1]}}, "v100_unconsolidated": {}}""")
    (job,) = read(tmp_path, line, throughputs=read_throughputs(str(table), table.read_text(), CLUSTER)).workload.jobs
    assert (job.arrival, job.durations, job.application.members) == (6_000, (40_000,), 2)


@pytest.mark.parametrize("jobs", ["1", '{"A": {"null": 1}}', """{"('A', 1)": {}}""", """{"('A', 1)": {"null": -1}}"""])
def test_bad_throughputs_are_refused_with_their_line(tmp_path, jobs):
    (table := tmp_path / "t.json").write_text(f'{{\n"v100": {jobs}}}')
    with pytest.raises(InputError, match=r"t\.json:2"):
        read_throughputs(str(table), table.read_text(), CLUSTER)


@pytest.mark.parametrize(("gpu_type", "durations"), [(None, [40_000, 10_000]), ("K80", [200_000])])
def test_gavel_takes_durations_from_throughputs(tmp_path, gpu_type, durations):
    table = tmp_path / "throughputs.csv"
    table.write_text("gpu,job_type,scale_factor,steps_per_second\nk80,A,1,0.5\nk80,A,2,0\nv100,A,1,2.5\nv100,A,2,10\n")
    rates = read_throughputs(str(table), table.read_text(), CLUSTER, gpu_type)
    trace = read(tmp_path, "A\t100\t0\t1\nA\t100\t1\t2\nB\t100\t2\t1\n", throughputs=rates)
    assert [job.durations[0] for job in trace.workload.jobs] == durations
    assert trace.skipped == 3 - len(durations)
    with pytest.raises(InputError, match="k80, v100"):
        read_throughputs(str(table), table.read_text(), CLUSTER, "h100")
