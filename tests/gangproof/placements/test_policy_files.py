"""A user's file runs like any Python program: once, with its neighbours, and without leaving processes."""

import json
import os
import shutil
import subprocess
import sys
import time
from pathlib import Path

import psutil
import pytest

import gangproof
from gangproof import Application, Cluster, Node, Queue, QueueTree, Resources, TaskGroup
from reference.framework import get_policy
from reference.manifests.native.write import to_native
from reference.simulation import Job, Workload
from tests.helpers.paths import ROOT

pytestmark = pytest.mark.extended

CPU = Resources(vcore=1000)
GANG = Application("a", "root.q", (TaskGroup("w", 1, CPU),))
IDLE = Cluster((Node("n1", CPU),), QueueTree(Queue("root", children=(Queue("root.q"),))), ())
CLUSTER = Cluster(IDLE.nodes, IDLE.queues, (GANG,))
TRACE = Workload((Job(GANG, 0, (100,)),))
PLACED = "{('a', 'w', 'n1'): 1}"


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("GANGPROOF_ISOLATE_FILES", "1")
    monkeypatch.setattr("tempfile.tempdir", str(tmp_path))
    Path("cluster.json").write_text(json.dumps(to_native(CLUSTER)))


def policy(source):
    Path("mine.py").write_text(source)
    return "mine.py:f"


def eventually(condition):
    for _ in range(6000):
        if condition():
            return True
        time.sleep(0.01)
    return False


def has_ended(file):
    try:
        return psutil.Process(int(Path(file).read_text())).status() == psutil.STATUS_ZOMBIE
    except psutil.NoSuchProcess:
        return True


@pytest.mark.slow
@pytest.mark.skipif(sys.platform == "darwin", reason="each copy imports the file again")
def test_fuzz_imports_once_and_gives_each_trial_its_own_state(monkeypatch):
    monkeypatch.delenv("GANGPROOF_ISOLATE_FILES")
    Path("memory.py").write_text("QUEUES = []")
    mine = policy("""
import pathlib, pickle
with open("loads", "a") as log: log.write("x")
class Plan(dict): pass
def f(cluster):
    from memory import QUEUES
    QUEUES.append(cluster.queues)
    assert cluster.queues == QUEUES[0]
    return pickle.loads(pickle.dumps(Plan()))
""")
    assert gangproof.fuzz(mine, clusters=6).outcome == "vacuous"
    assert Path("loads").read_text() == "x"


@pytest.mark.slow
@pytest.mark.parametrize(
    "pool",
    [
        "ProcessPoolExecutor(1)",
        "ProcessPoolExecutor(1, multiprocessing.get_context('spawn'))",
        "ThreadPoolExecutor(1); POOL.submit(int).result()",
    ],
)
def test_a_pool_of_the_file_works_in_every_run(pool):
    mine = policy(f"""
import multiprocessing
from concurrent.futures import *
POOL, CALLS = None, []
POOL = {pool}
def work(): return {PLACED}
def f(cluster):
    CALLS.append(1)
    assert CALLS == [1]
    return POOL.submit(work).result()
""")
    loaded = get_policy(mine).name
    for _ in range(2):
        assert gangproof.simulate_cluster(IDLE, loaded, trace=TRACE).run.jobs[0].started == 0


@pytest.mark.slow
def test_on_macos_each_run_imports_the_file_in_a_new_interpreter():
    mine = policy(f"""
import os, sys
sys.platform = "darwin"
IMPORTED_IN, CALLS = os.getpid(), []
def f(cluster):
    CALLS.append(1)
    assert CALLS == [1] and os.getpid() == IMPORTED_IN
    return {PLACED}
""")
    loaded = get_policy(mine).name
    for _ in range(2):
        assert gangproof.simulate_cluster(IDLE, loaded, trace=TRACE).run.jobs[0].started == 0


@pytest.mark.slow
def test_fuzz_finds_a_bug_in_the_global_state_of_a_file():
    shutil.copy(ROOT / "examples/own-scheduler/scheduler.py", ".")
    mine = policy("""
from scheduler import smallest_first
TIMES = []
def f(cluster, context):
    TIMES.append(context.now_ms)
    return smallest_first(cluster) if len(set(TIMES)) < 3 else {}
""")
    assert gangproof.fuzz(mine, clusters=100).failure.kind == "never retried"


@pytest.mark.slow
def test_fuzz_shares_a_mutable_option_with_a_file(monkeypatch):
    monkeypatch.delenv("GANGPROOF_ISOLATE_FILES")
    seen = []
    mine = policy("def f(cluster, seen):\n    seen.append(cluster)\n    return {}")
    assert gangproof.fuzz(mine, options={"seen": seen}, clusters=3).outcome == "vacuous"
    assert len(seen) >= 3


def test_a_python_program_shares_its_objects_with_a_file(monkeypatch):
    monkeypatch.delenv("GANGPROOF_ISOLATE_FILES")
    Path("answers.py").write_text(f"PLACED = {PLACED}")
    mine = policy("""
import os, pickle
class Plan(dict): pass
CALLS = []
def f(cluster, out):
    from answers import PLACED
    CALLS.append(os.environ["KNOB"])
    out.append(len(CALLS))
    return pickle.loads(pickle.dumps(Plan(PLACED)))
""")
    loaded, out = get_policy(mine).name, []
    monkeypatch.setenv("KNOB", "1")
    for _ in range(2):
        gangproof.simulate_cluster(IDLE, loaded, trace=TRACE, options={"out": out})
    assert gangproof.schedule(CLUSTER, loaded, options={"out": out}).placement.admitted == ("a",)
    assert out == [1, 1, 1]


@pytest.mark.slow
def test_a_slow_first_call_is_not_repeated_for_each_trial():
    mine = policy("""
import functools, time
@functools.cache
def weights():
    with open("loads", "a") as log: log.write("x")
    time.sleep(1.1)
def f(cluster):
    weights()
    return {}
""")
    assert gangproof.fuzz(mine, clusters=10).outcome == "vacuous"
    assert len(Path("loads").read_text()) <= 3


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("name", ["model.py", "model/__init__.py"])
def test_a_file_imports_its_own_model_and_ours(name):
    Path(name).parent.mkdir(exist_ok=True)
    Path(name).write_text(f"PLACED = {PLACED}")
    mine = policy("from model.results.errors import FileError\nfrom model import PLACED\ndef f(cluster): return PLACED")
    assert gangproof.schedule(CLUSTER, mine).placement.admitted == ("a",)


@pytest.mark.slow
def test_values_cross_between_the_processes():
    hash(CPU)
    mine = policy(f"""
from gangproof import Feature, Policy, Resources
from reference.external.results import from_counts
from reference.schedulers.result import ScheduleResult
class Note:
    text = "noted"
    def __str__(self): return self.text
def schedule(cluster, context, rank):
    assert cluster.nodes[0].capacity in {{Resources(vcore=rank(999))}}
    context.state["note"] = Note()
    return ScheduleResult("mine", from_counts(cluster, {PLACED}), (Note(),))
f = Policy("mine", schedule, features_with=lambda options: frozenset({{Feature.TOPOLOGY}}))
def check(cluster, placement, context): return context.state["note"].text
""")
    loaded = get_policy(mine)
    run = loaded.run(CLUSTER, {"rank": lambda number: number + 1, "properties": "mine.py:check"})
    assert [*map(str, run.log), *(each.message for each in run.findings)] == ["noted", "noted"]
    assert gangproof.Feature.TOPOLOGY in loaded.supported()


@pytest.mark.slow
def test_the_simulator_of_a_file_runs_in_its_process():
    mine = policy(f"""
import gangproof
from reference.external.cycles import PolicyScheduler
from reference.framework import get_policy
class Online(PolicyScheduler):
    def __init__(self, cluster): super().__init__(get_policy(lambda _: {PLACED}), cluster, {{}})
f = gangproof.Policy("mine", lambda cluster: {{}}, simulator=__name__ + ":Online")
""")
    assert gangproof.simulate_cluster(IDLE, mine, trace=TRACE).run.jobs[0].started == 0


WAITS = """
import os, pathlib, subprocess
def f(cluster):
    child = subprocess.Popen(["sleep", "100"])
    pathlib.Path("part").write_text(str(child.pid))
    os.rename("part", "pid")
    child.wait()
"""


@pytest.mark.slow
def test_children_end_with_a_call_that_hangs():
    with pytest.raises(gangproof.PolicyError, match="did not answer"):
        gangproof.schedule(CLUSTER, policy(WAITS), options={"timeout": 1})
    assert eventually(lambda: has_ended("pid"))


@pytest.mark.slow
def test_children_end_when_the_command_is_killed():
    with subprocess.Popen([sys.executable, "-m", "gangproof", "fuzz", "--policy", policy(WAITS)]) as command:
        has_started = eventually(Path("pid").exists)
        command.kill()
    assert has_started
    assert eventually(lambda: has_ended("pid"))


def test_a_file_that_ends_its_process_is_a_crash():
    result = gangproof.fuzz(policy("import os\ndef f(cluster): os._exit(7)"))
    assert "status 7" in result.failure.messages[0]


@pytest.mark.slow
def test_exit_handlers_see_the_state_of_the_run():
    mine = policy(
        "import atexit\nS = []\natexit.register(lambda: print('calls', len(S)))\nf = lambda c: S.append(1) or {}"
    )
    command = [sys.executable, "-m", "gangproof", "schedule", "cluster.json", "--policy", mine]
    assert "calls 1" in subprocess.run(command, capture_output=True, text=True, check=True).stderr


@pytest.mark.slow
def test_modules_on_the_python_path_do_not_hide_our_packages():
    for name in ("model", "specs", "reference", "solver_placement"):
        Path(f"{name}.py").write_text("LAYERS = 3")
    mine = policy("from model import LAYERS\ndef f(cluster): return {}")
    for arguments in (["check", "gang"], ["schedule", "cluster.json", "--policy", mine]):
        subprocess.run(
            [sys.executable, "-m", "gangproof", *arguments], env=os.environ | {"PYTHONPATH": "."}, check=True
        )


def on_windows(statement, *arguments):
    script = f"""
import sys, types, psutil, gangproof.cli, gangproof.runtime.errors
gangproof.runtime.errors.sys = types.SimpleNamespace(platform="win32", stdlib_module_names=sys.stdlib_module_names)
sys.modules.update(fcntl=None, resource=None)
{statement}
"""
    return subprocess.run([sys.executable, "-c", script, *arguments], capture_output=True, text=True, check=False)


@pytest.mark.slow
@pytest.mark.parametrize("module", ["model.explore", "gangproof.testing", "gangproof.designs.sweeps.journal"])
def test_on_windows_an_import_points_to_wsl(module):
    assert "WSL" in on_windows(f"import {module}").stderr.splitlines()[-1]


@pytest.mark.slow
@pytest.mark.parametrize(
    "arguments", ["check gang", *(f"schedule cluster.json --policy {p}" for p in ("m.py", "exec:x"))]
)
def test_on_windows_what_needs_posix_points_to_wsl(arguments):
    done = on_windows("gangproof.cli.main()", *arguments.split())
    assert (done.returncode, "WSL" in done.stderr, "Traceback" in done.stderr) == (2, True, False)
