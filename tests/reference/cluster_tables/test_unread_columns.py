"""Under every reader, a column is read, or is listed as harmless, or puts the answer in doubt."""

import re
import shlex

import pytest
from xopen import xopen

import gangproof
from gangproof.cli import run
from tests.helpers.paths import ROOT
from tests.reference.simulation.traces.test_columns import SACCT
from tests.reference.simulation.traces.test_public_formats import ACME, HELIOS, SPOT

NODES = [
    {"name": name, "gpus": 8, "cpus": 64, "memory_gib": 512, "model": model, "rack": name}
    for name, model in [("n1", "A100"), ("n2", "H100")]
]
OPENB = """\
name,cpu_milli,memory_mib,num_gpu,gpu_milli,qos,pod_phase,creation_time,deletion_time
p,1,9,1,1000,LS,Failed,0,9
"""
READ = {
    "members": 2, "cpus": 40, "memory_gib": 300, "memory_mib": 300_000, "priority_value": 7, "queue": "ml",
    "node_selector": "rack=n2", "tolerations": "spot",
    "gpu_model": "H100", "GPU Type": "H100", "accelerator": "H100", "model": "H100",
}  # fmt: skip
READ_IN_OUR_OWN = {"cpu": 40_000, "memory": 2**38, "weight": 5, "example.com/fpga": 1}
"""Another system may mean something else by these."""
NOT_READ = {
    "replicas": 2, "memebrs": 2, "workers": 2, "tp": 2, "# Nodes": 2, "pods": 2, "array": "1-4", "min_available": 1,
    "priority": 7, "qos": "high", "cores": 40, "Memory (GB)": 300, "vram": 80, "disk": 900, "tokens/s": 3.5,
    "rack": "n2", "partition": "gpu", "constraint": "ib", "exclusive": "yes", "depends_on": "b", "deadline": 5,
    "weights": "base.pt", "number": 4, "gpu_memory": 80, "副本": 2,
}  # fmt: skip
MAPPINGS = {"usual": {}, "mapped": {"gpus": "n", "name": "job", "arrival": "at:s", "duration": "run:s"}}


def answer(function, mapping, more, ignore=None):
    """Return the result and the first of two jobs, which has ``more`` cells."""
    names = ("job", "n", "at", "run") if mapping else ("name", "gpus", "arrival_s", "duration_s")
    first, second = (dict(zip(names, (name, 4, 0, 10), strict=True)) for name in "ab")
    seen = []

    def policy(cluster):
        seen.extend(gang for gang in cluster.applications if gang.name == "a")
        return {}

    columns = mapping | ({"ignore": ignore} if ignore else {})
    return function([first | more, second], policy, nodes=NODES, columns=columns), seen[:1]


@pytest.mark.extended(cases=2)
@pytest.mark.parametrize("mapping", MAPPINGS.values(), ids=MAPPINGS)
@pytest.mark.parametrize("function", [gangproof.schedule, gangproof.simulate_cluster])
def test_each_deciding_column_of_jobs_is_read_or_in_doubt(function, mapping):
    _, plain = answer(function, mapping, {})
    for column, cell in (READ if mapping else READ | READ_IN_OUR_OWN).items():
        result, gang = answer(function, mapping, {column: cell})
        assert (gang != plain, result.doubts) == (True, {}), column
    for column, cell in (NOT_READ | READ_IN_OUR_OWN | {"topology": "2x4"} if mapping else NOT_READ).items():
        result, gang = answer(function, mapping, {column: cell})
        assert gang == plain
        assert any(repr(column) in doubt for doubt in result.doubts.values()), column
        assert result.exit_status == 3, column
        assert not answer(function, mapping, {column: cell}, ignore=column)[0].doubts
        assert not answer(function, mapping, {column: None})[0].doubts


@pytest.mark.parametrize("mapping", MAPPINGS.values(), ids=MAPPINGS)
@pytest.mark.parametrize("function", [gangproof.schedule, gangproof.simulate_cluster])
def test_bookkeeping_gets_no_doubt(function, mapping):
    more = {
        "Job ID": 7,
        "user": "ann",
        "Cost Center": 4711,
        "notes": "retry",
        "submitted_at": "2026-03-02",
        "team": "x",
    }
    assert not answer(function, mapping, more)[0].doubts


@pytest.mark.parametrize("column", ["#", "No.", "number"])
@pytest.mark.parametrize(("cells", "is_decided"), [((1, 2, 3), True), ((0, 1, 2), True), ((4, 8, 16), False)])
def test_a_number_is_harmless_only_if_it_counts_the_rows(column, cells, is_decided):
    rows = [{"gpus": 8, column: cell} for cell in cells]
    assert bool(gangproof.place(rows, nodes="3:gpu=8")) is is_decided
    assert bool(gangproof.place([{"gpus": 8}] * 4, nodes=rows)) is is_decided


@pytest.mark.parametrize("column", ["started", "ended", "finished"])
def test_a_job_that_may_no_longer_wait_is_in_doubt(column):
    assert gangproof.schedule([{"gpus": 8, column: "yes"}, {"gpus": 8, column: "no"}], nodes="1:gpu=8").doubts


def test_acmes_memory_is_read(tmp_path):
    head, row = ACME.splitlines()[:2]
    (tmp_path / "log.csv").write_text(f"{head},mem_per_pod_GB,shared_mem_per_pod\n{row},1000.0,100.0\n")
    for memory, started in [("memory=2Ti", 1), ("memory=512Gi", 0), ("cpu=128", 1)]:
        result = gangproof.schedule(tmp_path / "log.csv", "first-fit", nodes=f"1:gpu=8,{memory}")
        assert (len(result.placement.admitted), result.doubts) == (started, {})


def test_a_mapping_reads_the_rules_of_a_gang_as_their_usual_columns_do():
    usual = {"members": 4, "min_members": 2, "gpus": 2, "topology": "rack", "weight": 3, "tolerations": "spot"}
    renamed = {f"my {field}": cell for field, cell in usual.items()}
    columns = {field: f"my {field}" for field in usual}
    for result in (gangproof.place([usual], nodes=NODES), gangproof.place([renamed], nodes=NODES, columns=columns)):
        (gang,) = result.snapshot.applications
        (pods,) = gang.task_groups
        assert (pods.min_member, pods.max_pods, pods.topology[0].keys, gang.weight) == (2, 4, ("rack",), 3)
        assert (pods.constraints.tolerations[0].key, result.doubts) == ("spot", {})


def test_a_listed_column_is_a_doubt_if_it_may_choose_nodes_or_a_queue():
    jobs = [{"name": "a", "gpus": 1, "project": "x"}]
    assert gangproof.schedule(
        jobs, nodes=[{"gpus": 8, "project": project} for project in "xy"], columns={"nodes.ignore": "project"}
    ).doubts
    queues = gangproof.QueueTree(
        gangproof.Queue("root", children=(gangproof.Queue("root.x"), gangproof.Queue("root.y")))
    )
    cluster = gangproof.Cluster((gangproof.Node("n", gangproof.Resources(gpu=8000)),), queues, ())
    assert gangproof.schedule(jobs, "first-fit", nodes=cluster).doubts
    assert not gangproof.schedule(jobs, "first-fit", nodes=cluster, columns={"queue": "project"}).doubts


@pytest.mark.parametrize("columns", [{}, {"gpu_model": "model"}], ids=["usual", "mapped"])
def test_a_model_is_a_doubt_if_the_nodes_state_none(columns):
    jobs = [{"gpus": 1, columns.get("gpu_model", "gpu_model"): "H100"}]
    (doubt,) = gangproof.schedule(jobs, nodes="1:gpu=8", columns=columns).doubts.values()
    assert "'gpu_model':" not in doubt  # that mapping would change nothing


def test_a_usual_amount_beside_a_mapped_total_is_not_taken_for_that_of_a_pod():
    result = gangproof.schedule([{"n": 16, "cpus": 64}], nodes="2:gpu=8,cpu=64", columns={"total_gpus": "n"})
    assert (result.snapshot.applications[0].members, len(result.doubts)) == (16, 1)


@pytest.mark.parametrize("column", ["taken", "num_nodes", "taints", "Cores", "mig", "owner", "hall2"])
@pytest.mark.parametrize("function", [gangproof.place, gangproof.simulate_cluster])
@pytest.mark.parametrize("mapping", [{}, {"nodes.gpus": "gpus"}], ids=["usual", "mapped"])
def test_a_column_of_nodes_is_a_doubt_unless_it_is_listed_or_selected(function, mapping, column):
    job = {"name": "a", "gpus": 1, "arrival_s": 0, "duration_s": 1}
    nodes = [{"name": "n1", "gpus": 8, "rack": "r1", "Serial Number": 77, column: 2}]
    assert not function([job], nodes=nodes, columns=mapping)
    assert function([job], nodes=nodes, columns=mapping | {"nodes.ignore": column})
    assert function([job | {"node_selector": f"{column}=2"}], nodes=nodes, columns=mapping)


@pytest.mark.parametrize("text", [HELIOS, ACME, SPOT, OPENB, SACCT], ids=["helios", "acme", "spot", "openb", "sacct"])
@pytest.mark.parametrize("function", [gangproof.schedule, gangproof.simulate_cluster])
def test_a_public_format_is_in_doubt_only_with_a_column_that_it_lacks(tmp_path, function, text):
    def doubts(lines, **options):
        (tmp_path / "log.csv").write_text("\n".join(lines))
        return function(tmp_path / "log.csv", "first-fit", nodes="32:gpu=8,cpu=128", **options).doubts

    lines = text.splitlines()[:2]
    mark = "|" if "|" in lines[0] else ","
    wider = [f"{lines[0]}{mark}copies", f"{lines[1]}{mark}2"]
    assert not doubts(lines)
    assert "'copies'" in " ".join(doubts(wider).values())
    assert not doubts(wider, columns={"ignore": ["copies"]})


@pytest.mark.parametrize(("of_jobs", "of_nodes"), [("WCKEY", "CPU_LOAD"), ("COPIES", "CPU_LOAD"), ("WCKEY", "TAKEN")])
def test_slurms_outputs_are_in_doubt_only_with_a_column_that_slurm_does_not_print(scheduled, of_jobs, of_nodes):
    jobs = f"JOBID|STATE|REASON|NODES|TRES_ALLOC|{of_jobs}\n1|PENDING|Priority|1|cpu=2,node=1,gres/gpu=1|2\n"
    nodes = f"NODELIST|STATE|CPUS|GRES|GRES_USED|{of_nodes}\nn1|idle|64|gpu:8|gpu:0|2\n"
    assert bool(scheduled(jobs, nodes).doubts) == ((of_jobs, of_nodes) != ("WCKEY", "CPU_LOAD"))
    assert not scheduled(jobs, nodes, columns={"ignore": of_jobs, "nodes.ignore": of_nodes}).doubts


def test_a_list_of_openb_as_a_cluster_is_in_doubt_with_another_column(tmp_path):
    (tmp_path / "pods.csv").write_text(OPENB)
    for column, is_decided in [("rack", True), ("used_gpus", False)]:
        (tmp_path / "nodes.csv").write_text(f"sn,cpu_milli,memory_mib,gpu,{column}\nn,64000,9000,8,8\n")
        assert bool(gangproof.place(tmp_path)) is is_decided


@pytest.mark.parametrize("command", ["place", "compare", "simulate"])
def test_the_printed_options_end_the_doubt(tmp_path, capsys, command):
    (tmp_path / "jobs.csv").write_text('name,gpus,arrival_s,duration_s,"lr, max (x=1)",batch size,\na,4,0,5,1,8,late\n')
    (tmp_path / "nodes.csv").write_text("name,gpus,fan speed\nn1,8,900\n")
    words = [command, str(tmp_path / "jobs.csv"), "--nodes", str(tmp_path / "nodes.csv")]
    assert run(words) == 3
    options = re.findall(r"add (--column \S+)", " ".join(capsys.readouterr().out.split()))
    assert run(words + shlex.split(" ".join(options))) == 0


@pytest.mark.parametrize("encoding", ["cp1251", "gbk"])
def test_text_in_an_assumed_encoding_is_a_doubt_for_the_jobs_that_match_it(tmp_path, encoding):
    (tmp_path / "jobs.csv").write_bytes("name,gpus,node_selector,notes\na,1,site=Юг,\nb,1,,Юг\n".encode(encoding))
    result = gangproof.schedule(tmp_path / "jobs.csv", nodes=[{"gpus": 8, "site": "Юг"}])
    assert list(result.doubts) == ["a"]
    assert "1252" in str(result)
    (tmp_path / "jobs.csv").write_bytes("name,Юг\na,1\n".encode(encoding))
    with pytest.raises(gangproof.UserError, match="1252"):
        gangproof.schedule(tmp_path / "jobs.csv", nodes="1:gpu=8", columns={"gpus": "Юг"})


@pytest.mark.parametrize("name", ["a.yaml.xz", "a.yaml.bz2", "a.YAML.zst", "a.yaml.gz", "a.txt.xz"])
def test_a_folder_may_have_compressed_files(tmp_path, name):
    plain = ROOT / "examples/stranded-gpus/cluster.yaml"
    with xopen(tmp_path / name, "wb", threads=0) as packed:
        packed.write(plain.read_bytes())
    assert gangproof.load(tmp_path).cluster == gangproof.load(plain).cluster
