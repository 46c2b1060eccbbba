"""A user's policy has a clock and state, its evictions are checked, and it cannot take over the command."""

import functools
import json
import shlex
import subprocess
import sys
import tempfile
import textwrap
from dataclasses import replace
from pathlib import Path

import pytest
from hypothesis import given, settings

import gangproof
from gangproof import (
    Application,
    Assignment,
    Cluster,
    Eviction,
    EvictionRule,
    Node,
    Placement,
    Policy,
    Queue,
    QueueTree,
    Resources,
    TaskGroup,
)
from reference.cluster import GangState, GangStatus, RunningPod
from reference.external.copies import copy_with_state
from reference.external.cycles import PolicyScheduler
from reference.external.runs import monitored
from reference.framework import get_policy
from reference.framework.findings import Check
from reference.manifests.native.write import to_native
from reference.simulation import Job, Workload, simulate
from reference.simulation.schedulers.dynamics import DynamicsScheduler, without_work
from reference.strategies.histories import histories
from tests.helpers.paths import ROOT
from tests.helpers.samples import example_count

EXAMPLE = ROOT / "examples" / "own-scheduler"
CPU, POD = Resources(vcore=1000), Resources(vcore=1000, pods=1)
QUEUES = QueueTree(Queue("root", children=(Queue("root.q"),)))
IDLE = Cluster((Node("n1", CPU * 2),), QUEUES, ())


def gang(name, pods=1, **more):
    return Application(name, "root.q", (TaskGroup("w", pods, CPU),), **more)


WAITING = replace(IDLE, applications=(gang("a"),))


def first(cluster):
    app = cluster.applications[0]
    return {(app.name, "w", "n1"): app.members} if (CPU * app.members).fits_in(cluster.free_by_node()["n1"]) else {}


def run(policy, *jobs, options=None):
    """Return the start times and the findings. A job is a gang, its arrival and its duration."""
    trace = Workload(tuple(Job(app, arrival, (duration,)) for app, arrival, duration in jobs))
    with monitored(PolicyScheduler(get_policy(policy), IDLE, options or {}), options, IDLE) as checked:
        done = simulate(IDLE, trace, checked.scheduler)
    return [job.started for job in done.jobs], checked.findings


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path))


def test_the_context_has_the_times_and_keeps_the_state():
    seen = []

    def policy(cluster, context):
        context.state["calls"] = context.state.get("calls", 0) + 1
        seen.append((context.now_ms, context.arrival_ms, context.duration_ms, context.start_ms, context.state["calls"]))
        return first(cluster)

    for _ in range(2):
        seen.clear()
        assert run(policy, (gang("a", 2), 5, 100), (gang("b"), 20, 7))[0] == [5, 105]
        assert seen[1] == (20, {"a": 5, "b": 20}, {"a": 100, "b": 7}, {"a": 5}, 2)


def test_the_example_backfills_only_what_delays_nobody():
    jobs = [(gang("a"), 0, 100), (gang("wide", 2), 1, 10), (gang("long"), 2, 500), (gang("short"), 3, 50)]
    assert run(f"{EXAMPLE}/backfill.py:backfill", *jobs) == ([0, 100, 110, 3], ())


@pytest.mark.parametrize("method", ["__call__", "schedule"])
def test_a_class_gets_its_options_and_one_instance_for_each_run(method):
    made = []
    kind = type("Own", (), {"__init__": lambda _, depth: made.append(depth), method: lambda _, cluster: first(cluster)})
    assert run(kind, (gang("a"), 0, 9), (gang("b", 2), 1, 9), options={"depth": 3})[0] == [0, 9]
    assert gangproof.schedule(WAITING, kind, options={"depth": 4}).placement.admitted == ("a",)
    assert made == [3, 4]
    with pytest.raises(gangproof.UserError, match="cannot be created"):
        gangproof.schedule(WAITING, kind)


def test_parameters_with_the_new_reserved_names_are_still_options():
    seen = []

    def policy(cluster, context="prod", accepts=None):
        seen.append((context, accepts))
        return {}

    gangproof.schedule(WAITING, policy, options={"accepts": "gpu"})
    assert seen == [("prod", "gpu")]


@pytest.mark.extended
def test_a_policy_can_ask_for_a_cycle_and_an_endless_wish_ends():
    def delays(cluster, context):
        due = context.arrival_ms[cluster.applications[0].name] + 5000
        context.wake_at(max(due, context.now_ms + 1000))
        return first(cluster) if context.now_ms >= due else {}

    assert run(delays, (gang("a"), 10, 1), (gang("huge", 3), 20, 1)) == ([5010, None], ())


def test_a_policy_has_its_clock_beside_background_pods():
    def delays(cluster, context):
        context.wake_at(5000)
        return first(cluster) if context.now_ms >= 5000 else {}

    cluster = replace(IDLE, running=(RunningPod("service", "n1", "root.q", POD),))
    result = gangproof.simulate_cluster(cluster, delays, trace=Workload((Job(gang("a"), 10, (100,)),)))
    assert [job.started for job in result.run.jobs] == [5000]


def test_a_comparison_reports_the_violations_of_a_users_policy():
    def once(cluster, context):
        return {} if context.state.setdefault("first", context.now_ms) < context.now_ms else first(cluster)

    trace = Workload((Job(gang("a"), 0, (100,)), Job(gang("b"), 500, (100,))))
    found = [
        gangproof.compare_over_time(IDLE, [once, "first-fit"], trace=trace, options=options).violations
        for options in ({}, {"accepts": "never_retried"})
    ]
    assert list(map(len, found)) == [1, 0]


@pytest.mark.parametrize(("skipped", "start"), [(3, 8000), (99, None)])
def test_a_gang_is_never_retried_only_if_a_backoff_does_not_explain_it(skipped, start):
    def backs_off(cluster, context):
        if context.state.get("skip"):
            context.state["skip"] -= 1
            return {}
        context.state["skip"] = 0 if first(cluster) else skipped
        return first(cluster)

    starts, findings = run(backs_off, (gang("a", 2), 0, 1000), (gang("b"), 1, 1))
    assert starts == [0, start]
    assert [(each.rule, each.where) for each in findings] == [(Check.NEVER_RETRIED, "b")] * (start is None)


@pytest.mark.extended
@settings(max_examples=example_count(6, full=45))
@given(histories())
def test_the_adapter_starts_gangs_when_the_cluster_model_does(history):
    cluster, trace = history
    policy = get_policy(f"{EXAMPLE}/scheduler.py:smallest_first")
    trace = replace(trace, node_changes=(), pod_failures=())
    runs = (PolicyScheduler(policy, cluster, {}), DynamicsScheduler(without_work(cluster, policy, {})))
    ours, models = ([(job.started, job.ended) for job in simulate(cluster, trace, each).jobs] for each in runs)
    assert ours == models


COUNT = 0


def counts(step):
    global COUNT
    COUNT += step
    return COUNT


def test_a_copy_has_its_own_closure_and_globals():
    memory = []

    def policy(step, seen=[]):  # noqa: B006
        memory.append(step)
        seen.append(step)
        return len(memory), len(seen), counts(step)

    pristine = copy_with_state(functools.partial(policy, 2))
    assert [copy_with_state(pristine)() for _ in range(2)] == [(1, 1, 2)] * 2
    assert (memory, COUNT) == ([], 0)


def preemption(victims, node="n1", least=2):
    """The gang ``old`` fills n1, and n2 is free. Without a node, the gang ``new`` stays pending."""
    old = replace(gang("old"), task_groups=(TaskGroup("w", least, CPU, size=2),))
    cluster = Cluster(
        (Node("n1", CPU * 2), Node("n2", CPU)),
        QUEUES,
        (gang("new", priority=5),),
        tuple(RunningPod(name, "n1", "root.q", POD, "old", "w") for name in "xy"),
        statuses=(GangStatus(old, GangState.RUNNING, least),),
    )
    evictions = [Eviction(name, "new", EvictionRule.PREEMPT) for name in victims]
    placed = Placement([Assignment("new", "w", node, 1)], ["new"]) if node else Placement([], [], {"new": "later"})
    return cluster, lambda _: replace(placed, evictions=evictions)


@pytest.mark.parametrize(
    ("case", "found"),
    [
        (preemption("xy"), []),
        (preemption("x", least=1), []),
        (preemption("x"), [Check.BELOW_MINIMUM]),
        (preemption("xy", None), [Check.PENDING_PREEMPTOR]),
        (preemption("xy", "n2"), [Check.NEEDLESS_EVICTION]),
    ],
)
def test_evictions_are_checked(case, found):
    cluster, function = case
    assert [each.rule for each in get_policy(function).run(cluster).findings] == found
    assert [each.subject for each in gangproof.schedule(cluster, function).caveats] == [each.value for each in found]


def test_an_eviction_for_quota_is_needed_on_any_node():
    cluster, function = preemption("xy", "n2")
    limited = replace(cluster, queues=QueueTree(Queue("root", CPU * 2, children=(Queue("root.q"),))))
    assert get_policy(function).run(limited).findings == ()


def test_a_policy_can_accept_a_violation():
    cluster, function = preemption("x")
    runs = [
        get_policy(function).run(cluster, {"accepts": "pending_preemptor"}),
        get_policy(function).run(cluster, {"accepts": "below_minimum"}),
        get_policy(Policy("own", function, accepts={"below_minimum"})).run(cluster),
    ]
    assert [each.findings[0].is_violation for each in runs] == [True, False, False]
    with pytest.raises(gangproof.UserError, match="unknown check"):
        get_policy(function).run(cluster, {"accepts": "quota"})


@pytest.mark.parametrize("command", [gangproof.compare, gangproof.explain_pending, gangproof.review_cluster])
def test_other_commands_report_a_needless_eviction(command):
    cluster, _ = preemption("")

    def policy(now):
        is_first = [app.name for app in now.applications] == ["new"] and len(now.running) == 2
        return preemption("xy", "n2")[1](now) if is_first else {}

    Path("cluster.json").write_text(json.dumps(to_native(cluster)))
    arguments = {"policies": [policy], "witness": False} if command is gangproof.compare else {"policy": policy}
    assert "needless eviction" in json.dumps(gangproof.to_json(command("cluster.json", **arguments)))


def program(source):
    Path("program.py").write_text("import json, sys\n" + textwrap.dedent(source))
    return f"exec:{shlex.quote(sys.executable)} -S program.py"


def test_a_program_can_stay_alive():
    policy = program("""
        for number, line in enumerate(sys.stdin):
            now = json.loads(line)["context"]["now_ms"]
            pods = [dict(application="a", task_group="w", node="n1", count=1)] * (number == 2)
            print(json.dumps(dict(placements=pods, wake_at_ms=now + 40)), flush=True)
        open("ended", "w")
    """)
    assert run(policy, (gang("a"), 5, 1), options={"keep_alive": True}) == ([85], ())
    assert Path("ended").exists()


@pytest.mark.extended(cases=3)
@pytest.mark.parametrize(
    ("source", "expected"),
    [
        ("", "without an answer"),
        ("sys.exit('no luck')", "no luck"),
        ("sys.stdin.read()", "flush"),
        ("print('starting', flush=True); sys.stdin.read()", "starting"),
        ('print(\'{"placements": [], "wake_at_ms": "soon"}\')', "bad time"),
    ],
)
def test_a_program_that_stays_alive_is_guarded(source, expected):
    large = replace(WAITING, nodes=tuple(Node(f"n{i}", CPU) for i in range(1000)))  # more than a pipe holds
    with pytest.raises(gangproof.PolicyError, match=expected):
        gangproof.schedule(
            large, program(source), options={"keep_alive": True, "timeout": 1 + 9 * (expected != "flush")}
        )


def test_a_policy_cannot_catch_its_timeout():
    def retries(cluster):
        while True:
            try:
                while True:
                    len(cluster.nodes)
            except BaseException:  # noqa: BLE001, S112
                continue

    tracer = sys.gettrace()
    with pytest.raises(gangproof.PolicyError, match="did not answer"):
        gangproof.schedule(WAITING, retries, options={"timeout": 0.05})
    assert sys.gettrace() is tracer


NOISY = """
import atexit, ctypes, os, sys, threading, time
os.system("echo loading")
atexit.register(lambda: (print("goodbye"), os._exit(7)))
def chatter():
    while True:
        print("thread")
        time.sleep(0.001)
def f(cluster):
    threading.Thread(target=chatter, daemon=True).start()
    os.system("echo child")
    ctypes.CDLL(None).puts(b"from C")
    print("direct", file=sys.__stdout__)
    return {}
"""
DEAF = """
import signal, time
def f(cluster):
    signal.signal(signal.SIGALRM, signal.SIG_IGN)
    time.sleep(600)
"""


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    ("source", "status"),
    [
        (NOISY, 0),
        ("import os\ndef f(cluster): os._exit(0)", 2),
        pytest.param("import ctypes\nctypes.CDLL(None).exit(0)", 2, marks=pytest.mark.slow),
        pytest.param(DEAF, 2, marks=pytest.mark.slow),
    ],
    ids=["prints", "exits", "exits on import", "ignores the alarm"],
)
def test_a_policy_cannot_take_over_the_command(source, status):
    Path("mine.py").write_text(source)
    Path("cluster.json").write_text(json.dumps(to_native(WAITING)))
    arguments = ["schedule", "cluster.json", "--policy", "mine.py:f", "--option", "timeout=2", "--json"]
    done = subprocess.run(
        [sys.executable, "-m", "gangproof.cli", *arguments], capture_output=True, text=True, check=False
    )
    assert done.returncode == status
    assert json.loads(done.stdout)["admitted"] == [] if status == 0 else done.stderr.startswith("error: the policy")


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    "arguments",
    [
        ["explain-pending", "cluster.json", "--policy", "mine.py:f"],
        ["fuzz", "--policy", "first-fit", "--property=mine.py:f"],
        ["schedule", "cluster.json", "--policy", "exec:cat", "--option", "properties=mine.py:f"],
    ],
)
def test_no_file_of_the_user_ends_the_command_with_status_0(arguments):
    Path("mine.py").write_text("import os\nos._exit(0)")
    Path("cluster.json").write_text(json.dumps(to_native(WAITING)))
    done = subprocess.run([sys.executable, "-m", "gangproof.cli", *arguments], capture_output=True, check=False)
    assert (done.returncode, b"ended the process" in done.stderr) == (2, True)
