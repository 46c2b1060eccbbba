"""Every command loads a user's policy, and reports its crashes, hangs, bad output and invalid placements."""

import json
import pickle
import shlex
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

import numpy
import pytest

import gangproof
from gangproof import Application, Assignment, Cluster, Node, Placement, Queue, QueueTree, Resources, TaskGroup
from gangproof.cli import run
from reference.cluster import Constraints, TopologyConstraint
from reference.framework import register, registry
from reference.manifests.native.write import to_native
from tests.helpers.paths import ROOT

pytestmark = pytest.mark.extended

EXAMPLE = ROOT / "examples" / "own-scheduler"
COMMANDS = ["schedule", "compare", "review", "explain-pending", "simulate"]
PODS = (TaskGroup("w", 3, Resources(vcore=1000)),)
CLUSTER = Cluster(
    (Node("n1", Resources(vcore=16000)),),
    QueueTree(Queue("root", children=(Queue("root.ml", Resources(vcore=4000)),))),
    (Application("b", "root.ml", PODS), Application("a", "root.ml", PODS, 1)),
)


def place_all(cluster):
    return {(a.name, g.name, "n1"): g.min_member for a in cluster.applications for g in a.task_groups}


def place_b(cluster):
    return {("b", "w", "n1"): 3}


ALL = gangproof.Policy("all-on-one", place_all)


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path))
    native = to_native(CLUSTER)
    Path("cluster.json").write_text(json.dumps(native))
    jobs = [{"arrival_ms": 0, "durations_ms": {"w": 60000}, "application": a} for a in native["applications"]]
    Path("trace.json").write_text(json.dumps({"gangproof": "trace/v1", "jobs": jobs}))


def call(command, policy, *more):
    trace = ["--trace", "trace.json"] if command == "simulate" else []
    return run([command, "cluster.json", "--policy", policy, "--json", *trace, *more])


def program(source):
    Path("program.py").write_text(source)
    return f"exec:{shlex.quote(sys.executable)} -S program.py"


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("command", COMMANDS)
def test_every_command_runs_a_function_in_a_file(command, capsys):
    status = 1 if command == "review" else 0  # the gangs of the example can deadlock
    assert call(command, f"{EXAMPLE}/scheduler.py:smallest_first") == status
    assert "scheduler.py:smallest_first" in json.dumps(json.loads(capsys.readouterr().out))


@pytest.mark.extended(only=["registered", "file-schedule"])
@pytest.mark.parametrize("command", COMMANDS)
@pytest.mark.parametrize("policy", [f"{__file__}:place_all", "registered"], ids=["file", "registered"])
def test_every_command_refuses_an_exceeded_quota(command, policy, capsys, monkeypatch):
    monkeypatch.setattr(registry, "_LOCATIONS", dict(registry._LOCATIONS))
    register("registered", f"{__name__}:ALL")
    assert call(command, policy) == 1
    assert "maximum of 4" in capsys.readouterr().err


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("command", COMMANDS)
def test_a_crash_names_the_line_and_saves_the_input(command, capsys):
    Path("mine.py").write_text("def f(cluster):\n    print('noise')\n    return {}['gpu']\n")
    assert call(command, "mine.py:f") == 2
    out, err = capsys.readouterr()
    assert out == ""
    assert "mine.py:3: KeyError" in err
    assert gangproof.load(err.split()[-1]).cluster.nodes == CLUSTER.nodes


def test_the_api_accepts_functions_of_the_same_name():
    result = gangproof.compare(CLUSTER, [lambda cluster: {}, lambda cluster: place_b(cluster), "first-fit"])
    assert [each.admitted_gangs for each in result.comparison.policies] == [0, 1, 1]
    assert [each.gang for each in gangproof.explain_pending(CLUSTER, policy=lambda c: {}).pending] == ["a", "b"]


def test_a_function_is_not_mistaken_for_the_bundled_policy_of_its_name():
    def ray(cluster):
        return place_b(cluster)

    result = gangproof.schedule("cluster.json", ray)
    assert pickle.loads(pickle.dumps(result)).placement.admitted == ("b",)


def test_order_zeros_and_numpy_counts_do_not_matter():
    roomy = Cluster(CLUSTER.nodes, QueueTree(Queue("root", children=(Queue("root.ml"),))), CLUSTER.applications)
    b, a = Assignment("b", "w", "n1", 3), Assignment("a", "w", "n1", numpy.int64(3))
    for policy in (place_all, lambda cluster: Placement([b, a], ["b", "a"])):
        result = gangproof.schedule(roomy, policy)
        assert (result.placement, result.refusals) == (Placement((a, b), ("a", "b")), ())
    result = gangproof.schedule(CLUSTER, lambda cluster: {("b", "w", "n1"): numpy.int64(3), ("a", "w", "n1"): 0})
    assert result.placement.pending["a"].code.value == "quota"
    assert result.refusals == ()


@pytest.mark.parametrize(
    "returned",
    [
        None,
        [("b", "w", "n1")],
        {("b", "n1"): 3},
        {("b", "w", 0): 3},
        {("b", "w", "n1"): 3.0},
        {("b", "w", "n1"): -1},
        {("b", "w", "n1"): True},
        Placement((("b", "w", "n1", 3),), ("b",)),
        Placement((Assignment("b", "w", "n1", "3"),), ("b",)),
        Placement((), (), {"a": None}),
    ],
)
def test_a_value_that_is_no_placement_is_an_error(returned):
    with pytest.raises(gangproof.PolicyError, match="returned"):
        gangproof.schedule(CLUSTER, lambda cluster: returned)


def test_features_and_options_reach_a_function():
    gang = Application("g", "root.ml", PODS, topology=(TopologyConstraint(("rack",)),))
    cluster, seen = Cluster(CLUSTER.nodes, CLUSTER.queues, (gang,)), []

    def policy(cluster, depth=0):
        seen.append(depth)
        return place_all(cluster)

    assert gangproof.schedule(cluster, policy).caveats
    assert gangproof.schedule(cluster, policy, options={"features": "topology", "depth": 2}).refusals
    assert gangproof.schedule(cluster, gangproof.Policy("p", policy, frozenset({gangproof.Feature.TOPOLOGY}))).refusals
    assert seen == [0, 2, 0]
    for options in ({"dept": 1}, {"features": "racks"}, {"timeout": "soon"}):
        with pytest.raises(gangproof.UserError, match=r"dept|racks|soon"):
            gangproof.schedule(cluster, policy, options=options)


def test_a_policy_cannot_change_the_cluster_that_it_is_validated_against():
    group = TaskGroup("w", 1, Resources(vcore=1000), Constraints(node_selector=(("pool", "gpu"),)))
    cluster = Cluster((Node("n1", Resources(vcore=1000)),), CLUSTER.queues, (Application("g", "root.ml", (group,)),))

    def relabels(cluster):
        cluster.nodes[0].labels["pool"] = "gpu"
        return place_all(cluster)

    assert gangproof.schedule(cluster, relabels).refusals
    assert cluster.nodes[0].labels == {}


def test_a_cluster_may_be_written_with_lists_and_dictionaries():
    pods = [TaskGroup("w", 3, {"vcore": 1000})]
    gangs = [Application("b", "root.ml", pods), Application("a", "root.ml", pods, 1)]
    cluster = Cluster(
        [Node("n1", {"vcore": 16000})], Queue("root", children=[Queue("root.ml", {"vcore": 4000})]), gangs
    )
    assert gangproof.schedule(cluster, place_b).snapshot == CLUSTER
    assert gangproof.schedule(Cluster([Node("n1", {"cpu": 4})], CLUSTER.queues, gangs), "first-fit").warnings


def test_an_edited_file_is_read_again():
    for count in (0, 3):
        Path("sibling.py").write_text(f"COUNT = {count}\n")
        Path("mine.py").write_text("import sibling\ndef f(cluster):\n    return {('b', 'w', 'n1'): sibling.COUNT}\n")
        assert len(gangproof.schedule(CLUSTER, "mine.py").placement.admitted) == count // 3


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    ("source", "policy", "expected"),
    [
        ("", "absent.py:f", "absent.py: cannot be read"),
        ("def g(c): ...", "mine.py:f", "defines g"),
        ("\ndef f(:", "mine.py:f", "mine.py:2: SyntaxError"),
        ("\nimport absent", "mine.py:f", "mine.py:2: ModuleNotFoundError"),
        ("def f(): ...", "mine.py:f", "cannot be called"),
        ("def f(c): raise SystemExit(0)", "mine.py:f", "mine.py:1: SystemExit"),
        ("def f(c):\n while True: pass", "mine.py:f", "did not answer in 0.2 s"),
        ("", "exec:", "needs a command"),
        ("", "exec:./mine.py", "not executable"),
        ("", "exec:sleep 30", "did not answer in 0.2 s"),
    ],
)
def test_a_policy_that_cannot_run_gives_one_error(source, policy, expected, capsys):
    Path("mine.py").write_text(source)
    assert call("schedule", policy, "--option", "timeout=0.2") == 2
    assert expected in capsys.readouterr().err


@pytest.mark.parametrize(
    ("seconds", "expected"),
    [("0.2", "did not load in 0.2 s, and was stopped at mine.py:2"), ("soon", "positive"), ("0", "positive")],
)
def test_a_file_that_hangs_while_it_loads_is_stopped(seconds, expected, monkeypatch, capsys):
    monkeypatch.setenv("GANGPROOF_LOAD_TIMEOUT", seconds)
    Path("mine.py").write_text("import time\ntime.sleep(30)")
    assert call("schedule", "mine.py:f") == 2
    assert expected in capsys.readouterr().err


@pytest.mark.parametrize(
    ("source", "status", "expected"),
    [
        ("print('{\"placements\": null}')", 0, ""),
        (
            'print(\'{"placements": [{"application": "b", "task_group": "w", "node": "n1", "count": 2}]}\')',
            1,
            "2 pods are placed, but the gang needs 3",
        ),
        ('print(\'{"placements": [], "eviction": []}\')', 2, "evictions"),
        ("", 2, "printed nothing"),
        ("print('starting')", 2, "starting"),
        ("print('{\"placement\": []}')", 2, "placements"),
        ("raise OSError('no luck')", 2, "no luck"),
        ("while True: print('x' * 100000)", 2, "MiB"),
    ],
)
def test_the_output_of_a_program_is_checked(source, status, expected, capsys):
    assert call("schedule", program(source)) == status
    assert expected in capsys.readouterr().err


def test_a_program_gets_the_cluster_and_its_options():
    policy = program(
        "import json, sys\ngang = json.load(sys.stdin)['applications'][0]['name']\n"
        "pod = dict(application=gang, task_group='w', node='n1', count=1)\n"
        "print(json.dumps(dict(placements=[pod] * 3, pending=[dict(gang='a', reason=sys.argv[1])])))"
    )
    result = gangproof.schedule(CLUSTER, policy, options={"strict": True})
    assert result.placement == Placement((Assignment("b", "w", "n1", 3),), ("b",), {"a": "--strict=true"})


@pytest.mark.slow
@pytest.mark.skipif(not shutil.which("go"), reason="needs Go")
def test_the_go_example(tmp_path):
    subprocess.run(["go", "build", "-C", EXAMPLE / "go", "-o", tmp_path / "first-fit"], check=True)
    theirs, ours = (gangproof.schedule(EXAMPLE / "cluster.json", each) for each in ("exec:./first-fit", "first-fit"))
    assert theirs.placement.assignments == ours.placement.assignments
