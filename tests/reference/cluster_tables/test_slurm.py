"""Slurm's outputs describe the cluster now, or the error names the command that does."""

import re

import pytest

import gangproof
from gangproof.cli import run
from gangproof.runtime.errors import UserError
from reference.cluster_tables.slurm_fields import SCONTROL, SQUEUE
from reference.framework import policy_names
from reference.simulation.traces.slurm import SACCT
from tests.helpers.busy_tables import free_gpus
from tests.helpers.paths import ROOT

RECORDED = {path.stem: path.read_text() for path in (ROOT / "tests/data/slurm").glob("*.txt")}
HEADER = "JOBID|PARTITION|STATE|NODES|TRES_ALLOC|NODELIST(REASON)\n"


def pods_by_node(result):
    return {cell.node: cell.count for cell in result.placement.assignments}


def node(name, used=0, state="MIXED", partitions="gpu", gres="gpu:a100:8(S:0-1)", cpus=None):
    cpus = used if cpus is None else cpus
    return (
        f"NodeName={name} CoresPerSocket=32\n   CPUAlloc={cpus} CPUEfctv=64 CPUTot=66\n   Gres={gres}\n"
        f"   RealMemory=1000 AllocMem={cpus} FreeMem=1\n   State={state}\n   Partitions={partitions}\n"
        f"   CfgTRES=cpu=64,mem=1000M,gres/gpu=8\n   AllocTRES={f'cpu={cpus},gres/gpu={used}' if cpus else ''}\n\n"
    )


def job(name, gpus, where="(Resources)", nodes=1, partition="gpu", tres=""):
    state = "PENDING" if where.startswith("(") else "RUNNING"
    return f"{name}|{partition}|{state}|{nodes}|cpu={gpus},mem={gpus}M,node={nodes},gres/gpu={gpus}{tres}|{where}\n"


@pytest.mark.parametrize("nodes", ["scontrol", "sinfo"])
def test_the_outputs_of_a_real_slurm(scheduled, nodes):
    result = scheduled(RECORDED["squeue"], RECORDED[nodes])
    free = free_gpus(result)
    assert free.pop("gpu04") + free.pop("gpu07") == 16 - 11 - 1
    assert free == {"cpu1": 0, "cpu2": 0, "gpu01": 4, "gpu02": 4, "gpu03": 6, "t4-1": 3}
    asked = {gang.name: gang.placeholder_ask["gpu"] // 1000 for gang in result.snapshot.applications}
    tasks = {f"12_{number}": 8 for number in range(12, 20)}
    assert asked == {"7": 8, "8": 16, "9": 36, **tasks, "15": 16, "17": 24, "18": 16}
    assert list(asked)[:3] == ["7", "8", "9"]
    assert (result.placement.admitted, result.doubts) == ((), {})  # as in Slurm


@pytest.mark.parametrize(
    ("jobs", "nodes", "command"),
    [
        (RECORDED["squeue-plain"], RECORDED["scontrol"], SQUEUE),
        (RECORDED["squeue-cut"], RECORDED["scontrol"], SQUEUE),
        (RECORDED["squeue-tres"], RECORDED["scontrol"], SQUEUE),
        ("JOBID ST NODES TRES_PER_NODE PARTITION\n1 PD 1 N/A gpu\n", node("a"), SQUEUE),
        ("JOBID STATE TRES_ALLOC\n1 PENDING cpu=8,mem=64G,node=1\n", node("a"), SQUEUE),
        (HEADER + job(1, 2, "a[1-2]", nodes=3), node("a1", 1) + node("a2", 1), SQUEUE),
        ("JobId=1 JobName=train\n   JobState=PENDING\n", node("a"), SQUEUE),
        (RECORDED["squeue"], RECORDED["sinfo-plain"], SCONTROL),
        (HEADER + job(1, 1), re.sub(",gres/gpu=[0-9]", "", node("a", 2)), SCONTROL),
        (HEADER + job(1, 1), "NODELIST STATE GRES\na mix gpu:8\n", SCONTROL),
        (HEADER + job(1, 1), "NODELIST  GRES                STATE\na         gpu:nvidia_a100-sxm4idle\n", SCONTROL),
        ("JobID|State|AllocTRES\n1|RUNNING|cpu=1,node=1,gres/gpu=1\n", "name,gpus\na,8\n", SACCT),
        ("JobID|State|AllocTRES\n1|PENDING|\n2|FAILED|cpu=1,node=1,gres/gpu=1\n", "name,cpus\na,8\n", SACCT),
    ],
    ids=[
        *("plain", "cut", "no GPUs in TRES", "no GPUs per node", "cut at the end", "cut list", "scontrol of jobs"),
        *("plain sinfo", "use not in TRES", "no GresUsed", "cut GRES", "no NodeList", "no ReqTRES"),
    ],
)
def test_an_output_that_lacks_something_gets_the_command(scheduled, jobs, nodes, command):
    with pytest.raises(UserError, match=re.escape(command)):
        scheduled(jobs, nodes)


def test_the_manual_has_the_commands():
    manual = (ROOT / "docs/reference/tables.md").read_text()
    assert all(command in manual for command in (SQUEUE, SCONTROL))


def test_the_jobs_explain_a_node_whose_tres_have_no_gpus(scheduled):
    jobs = "JOBID|ST|NODES|TRES_ALLOC|TRES_PER_NODE|NODELIST\n1|R|1|cpu=2,mem=2M,node=1,billing=2|gres/gpu:3|a\n"
    assert free_gpus(scheduled(jobs, re.sub(",gres/gpu=[0-9]", "", node("a", 2)))) == {"a": 5}


def test_the_nodes_figures_decide_the_split_of_a_job(scheduled):
    jobs = HEADER + job(1, 10, "a[1-2]", nodes=2) + job(2, 5, "a2")
    result = scheduled(jobs, node("a1", 8) + node("a2", 7))
    assert free_gpus(result) == {"a1": 0, "a2": 1}
    assert not [warning for warning in result.warnings if "hold more" in warning]


@pytest.mark.parametrize(
    "state", ["IDLE+DRAIN", "IDLE*", "resv", "maint", "inval", "DOWN+NOT_RESPONDING", "IDLE+RESERVED"]
)
def test_a_closed_node_takes_no_job(scheduled, state):
    assert free_gpus(scheduled(HEADER + job(1, 1), node("a", state=state) + node("b", state="IDLE~"))) == {"b": 8}


@pytest.mark.parametrize("policy", [*policy_names(), gangproof.by_score(lambda request, free: -free["gpu"])])
def test_a_job_gets_distinct_nodes_of_its_partition(scheduled, policy):
    nodes = node("a", partitions="other") + node("b", partitions="other,gpu") + node("c", 6)
    jobs = HEADER + job(2, 3, nodes=2) + job(1, 6, nodes=2)
    result = scheduled(jobs, nodes, policy)
    assert {row["name"]: row["nodes"].split() for row in result.rows if row["starts"]} == {"2": ["b", "c"]}


def test_distinct_nodes_reveal_fragmentation(tmp_path):
    (tmp_path / "squeue").write_text(HEADER + job(1, 7, "b") + job(2, 1, "b") + job(3, 2, nodes=2))
    (tmp_path / "nodes").write_text(node("a") + node("b", 8))
    report = gangproof.compare(tmp_path / "squeue", nodes=tmp_path / "nodes")
    assert report.policy_names == ["first-fit", "best-fit", "best-fit-by-size", "fgd"]
    assert not report.dropped_rules
    assert {len(policy.stranding.plan.moves) for policy in report.comparison.policies} == {1}
    assert "ordon" not in str(report)


def test_a_job_does_not_span_its_partitions(scheduled):
    nodes = node("a") + node("b", partitions="other")
    jobs = job(1, 16, nodes=2, partition="gpu,other") + job(2, 8) + job(3, 8, partition="gpu,other")
    assert scheduled(HEADER + jobs, nodes).placement.admitted == ("2", "3")


def test_a_count_of_nodes_is_a_minimum(scheduled):
    assert pods_by_node(scheduled(HEADER + job(1, 12), node("a") + node("b", 4))) == {"a": 8, "b": 4}


def test_only_jobs_that_wait_for_nodes_take_part(scheduled):
    jobs = [job(1, 1, "(Dependency)"), job(2, 1, "(QOSMaxGRESPerUser)"), job("3_1", 1, "a"), job("3_[2-9:2%3]", 1)]
    result = scheduled(HEADER + "".join(jobs), node("a", 1))
    assert [gang.name for gang in result.snapshot.applications] == ["3_2", "3_4"]


@pytest.mark.parametrize(("others", "starts"), [("OK", False), ("NO", True)])
def test_an_exclusive_job_needs_a_whole_node(scheduled, others, starts):
    rows = (HEADER, "OVER_SUBSCRIBE"), (job(1, 1, "a"), others), (job(2, 1), "NO")
    result = scheduled("".join(f"{row.strip()}|{cell}\n" for row, cell in rows), node("a", 1))
    assert result.rows[0]["starts"] is starts


@pytest.mark.parametrize(
    ("tres", "gres", "name"),
    [(",gres/gpu:1g.10gb=1", "gpu:a100:1,gpu:1g.10gb:7", "1g.10gb"), (",gres/shard=2", "gpu:8,shard:64", "shard")],
)
def test_a_job_that_asks_for_parts_of_gpus_is_left_out_by_name(scheduled, tres, gres, name):
    result = scheduled(HEADER + job(1, 1, tres=tres) + job(2, 1), node("a", gres=gres))
    assert [gang.name for gang in result.snapshot.applications] == ["2"]
    assert name in result.placement.pending["1"]


def test_ended_jobs_of_sacct_take_part_only_alone(scheduled):
    header = "JobID|State|Submit|Elapsed|Reason|NodeList|ReqTRES|AllocTRES\n"
    tres = "cpu=1,gres/gpu=2,node=1"
    ended = f"1|COMPLETED|2026-10-03T10:10:00|00:30:00|None|a|{tres}|{tres}\n"
    now = f"2|RUNNING|2026-10-03T10:10:00|00:01:00|None|a|{tres}|{tres}\n"
    now += f"2.0|RUNNING|2026-10-03T10:10:00|00:01:00||a||{tres}\n"
    now += f"3|PENDING|2026-10-03T10:10:00|00:00:00|Dependency|None assigned|{tres}|\n"
    current = scheduled(header + ended + now, "name,gpus\na,8\n")
    assert (current.placement.admitted, free_gpus(current)) == (("3",), {"a": 6})
    assert scheduled(header + ended, "name,gpus\na,8\n").placement.admitted == ("1",)


def accounting(*rows):
    tres = "cpu=1,gres/gpu=2,node=1"
    lines = (f"{row}|2026-10-03T10:{minute:02}:00|00:30:00|{tres}\n" for minute, row in enumerate(rows))
    return "JobID|State|Eligible|Priority|Submit|Elapsed|ReqTRES\n" + "".join(lines)


ELIGIBLE = "2026-10-03T10:00:00"


@pytest.mark.parametrize("earlier", ["RUNNING", "RESIZING", "REQUEUED"])
def test_the_last_row_of_a_job_decides_whether_sacct_is_a_history(scheduled, earlier):
    jobs = accounting(f"1|{earlier}|{ELIGIBLE}|5", f"1|COMPLETED|{ELIGIBLE}|5")
    assert scheduled(jobs, "name,gpus\na,8\n").placement.admitted


def test_sacct_shows_holds_but_no_limits(scheduled):
    waiting = f"1|PENDING|{ELIGIBLE}|5", "2|PENDING|Unknown|5", f"3|PENDING|{ELIGIBLE}|0"
    result = scheduled(accounting(*waiting, f"4|REQUEUED|{ELIGIBLE}|5", f"5|FAILED|{ELIGIBLE}|5"), node("a"))
    assert result.placement.admitted == ("1",)
    assert all(text in " ".join(result.warnings) for text in ("field Reason", "1 of 5"))


@pytest.mark.parametrize(
    "nodes",
    [
        "NODELIST STATE GRES GRES_USED\na alloc gpu:8 gpu:2\n",
        "NODELIST STATE CPUS GRES GRES_USED\na alloc 64 gpu:8 gpu:2\n",
        node("a", 2, "ALLOCATED", cpus=64),
    ],
    ids=["no CPUs", "no use of CPUs", "use of CPUs"],
)
def test_a_node_without_free_cpus_takes_no_job(scheduled, nodes):
    jobs = "JOBID|ST|NODES|TRES_PER_NODE|NODELIST\n1|PD|1|gres/gpu:1|\n"
    assert scheduled(jobs, nodes).placement.admitted == ()


def with_column(name, *rows):
    return "".join(f"{row.strip()}|{cell}\n" for row, cell in [(HEADER, name), *rows])


@pytest.mark.parametrize(("excluded", "hosts"), [("a1", {"a2": 1}), ("a2", {"a1": 1}), ("a[1-2]", {})])
def test_a_job_avoids_its_excluded_nodes(scheduled, excluded, hosts):
    result = scheduled(with_column("EXC_NODES", (job(1, 1), excluded)), node("a1") + node("a2"))
    assert pods_by_node(result) == hosts


@pytest.mark.parametrize("feature", ["ib", "IB"])
def test_features_that_differ_in_case_are_different(scheduled, feature):
    nodes = "".join(node(f"with-{name}").rstrip() + f"\n   AvailableFeatures={name}\n\n" for name in ("ib", "IB"))
    result = scheduled(with_column("FEATURES", (job(1, 8), feature), (job(2, 8), feature)), nodes)
    assert pods_by_node(result) == {f"with-{feature}": 1}


def test_a_job_that_shares_nodes_only_with_its_user_takes_no_part(scheduled):
    result = scheduled(with_column("OVER_SUBSCRIBE", (job(1, 1), "USER"), (job(2, 1), "OK")), node("a"))
    assert result.placement.admitted == ("2",)


@pytest.mark.parametrize(
    ("release", "exclusive", "admitted", "doubts"),
    [
        ("25.11.2", None, ("2",), set()),
        ("26.05.2", None, ("2", "3"), {"3"}),
        ("", None, ("2", "3"), {"3"}),
        ("26.05.2", "NO", ("2", "3"), set()),
        ("26.05.2", "NODE", ("2",), set()),
    ],
)
def test_the_release_decides_what_no_oversubscription_means(scheduled, release, exclusive, admitted, doubts):
    rows = job(1, 8, "a").replace("cpu=8", "cpu=64"), job(2, 2, "(None)"), job(3, 2, "(None)")
    names, cells = ("OVER_SUBSCRIBE|EXCLUSIVE", f"NO|{exclusive}") if exclusive else ("OVER_SUBSCRIBE", "NO")
    nodes = (node("a", 8, cpus=64) + node("b")).replace("State", f"Version={release} State")
    result = scheduled(with_column(names, *((row, cells) for row in rows)), nodes)
    assert (result.placement.admitted, set(result.doubts)) == (admitted, doubts)


@pytest.mark.parametrize(
    ("state", "is_open"),
    [
        ("MIXED+REBOOT_REQUESTED", True),
        ("mix@", True),
        ("MIXED+DRAIN+REBOOT_REQUESTED", False),
        ("IDLE+REBOOT_REQUESTED", False),
        ("mix^", False),
    ],
)
def test_a_busy_node_takes_jobs_until_it_reboots(scheduled, state, is_open):
    result = scheduled(HEADER + job(1, 1, "(None)"), node("a", 2, state))
    assert (result.rows[0]["starts"], result.doubts) == (is_open, {})


@pytest.mark.parametrize("is_in_nodes", [True, False])
@pytest.mark.parametrize(
    ("user", "gpus", "doubts"), [("", 4, {"2"}), ("ann", 4, {"2"}), ("bob", 4, set()), ("ann", 8, set())]
)
def test_a_node_of_one_user_is_a_doubt_only_for_jobs_that_may_use_it(scheduled, is_in_nodes, user, gpus, doubts):
    rows = (job(1, 1, "a"), f"{'OK' if is_in_nodes else 'USER'}|ann"), (job(2, gpus, "(None)"), f"OK|{user}")
    nodes = node("a", 1).replace("State", f"Owner={'ann(1001)' if is_in_nodes else 'N/A'} State")
    result = scheduled(with_column("OVER_SUBSCRIBE|USER", *rows), nodes)
    assert (result.placement.admitted, set(result.doubts)) == ((), doubts)


@pytest.mark.parametrize(
    ("reason", "gpus", "doubts"), [("(None)", 8, {"2", "4"}), ("(Resources)", 8, set()), ("(None)", 17, set())]
)
def test_a_job_with_an_unknown_rule_is_in_doubt_with_later_jobs_of_its_nodes(scheduled, reason, gpus, doubts):
    others = [(job(name, 1, "(None)", partition=own), "") for name, own in [(1, "gpu"), (3, "other"), (4, "gpu")]]
    jobs = with_column("FEATURES", others[0], (job(2, gpus, reason), "[x*1&y*1]"), *others[1:])
    result = scheduled(jobs, node("a") + node("b") + node("c", partitions="other"))
    assert (result.placement.admitted, set(result.doubts)) == (("1", "3", "4"), doubts)
    assert "2" in result.placement.pending


@pytest.mark.parametrize(
    ("jobs", "cause"),
    [(job("7_[1,3,5-9,12,...%2]", 1), "SLURM_BITSTR_LEN=0"), (job(1, 1) + job(1, 1, partition="other"), "twice")],
)
def test_no_task_or_row_is_lost(scheduled, jobs, cause):
    with pytest.raises(UserError, match=cause):
        scheduled(HEADER + jobs, node("a"))


FULL_HEADER = "JOBID|PARTITION|STATE|REASON|NODES|TASKS|TRES_ALLOC|TRES_PER_NODE|TRES_PER_JOB|TRES_PER_TASK|NODELIST\n"
MIG = "gpu:a100:1,gpu:1g.10gb:7"


def full_row(name, gpus, reason, asks, nodes=1, tasks=1, host="", tres=""):
    """``asks`` has the GRES for each node, for the job and for each task."""
    totals = f"cpu={gpus},mem={gpus}M,node={nodes},gres/gpu={gpus}{tres}"
    return f"{name}|gpu|{'RUNNING' if host else 'PENDING'}|{reason}|{nodes}|{tasks}|{totals}|{asks}|{host}\n"


def doubted(result):
    return {caveat.gang for caveat in result.caveats} - {""}


@pytest.mark.parametrize(
    ("row", "names"),
    [
        (job(1, 4), {"1"}),
        (job(1, 4, "(Priority)"), set()),
        (job(1, 7), set()),
        (job(1, 4, nodes=2), {"1"}),
        (job(1, 6, nodes=2), set()),
        (job("1_[1-2]", 4), {"1_1", "1_2"}),
    ],
    ids=["fits", "not tried", "too large", "two nodes", "one node has room for both pods", "array"],
)
def test_a_job_for_which_slurm_found_no_room_is_doubted_if_it_fits(scheduled, row, names):
    result = scheduled(HEADER + row, node("a", 2) + node("b", 6))
    assert doubted(result) == names
    assert set(result.doubts) == names & set(result.placement.admitted)


@pytest.mark.parametrize("policies", ["best-fit", (), gangproof.by_score(lambda request, free: -free["gpu"])])
def test_a_comparison_never_clears_a_policy_that_starts_such_a_job(tmp_path, policies):
    (tmp_path / "squeue").write_text(HEADER + job(1, 4))
    (tmp_path / "nodes").write_text(node("a", 2))
    report = gangproof.compare(tmp_path / "squeue", policies, nodes=tmp_path / "nodes")
    assert all(list(policy.doubts) == ["1"] for policy in report.comparison.policies)
    assert "nothing" not in str(report).lower()


@pytest.mark.parametrize(
    ("row", "hosts", "is_assumed"),
    [
        (full_row(1, 8, "Priority", "||gres:gpu:1", tasks=8), {"a", "b"}, True),
        (full_row(1, 8, "Priority", "|gres:gpu:8|"), {"a", "b"}, True),
        (full_row(1, 8, "Resources", "|gres:gpu:8|"), set(), True),
        (full_row(1, 8, "Priority", "gres:gpu:8||", tasks=8), set(), False),
        (full_row(1, 8, "Priority", "||gres:gpu:8"), set(), False),
        (full_row(1, 12, "Priority", "||gres:gpu:1", nodes=2, tasks=12), set(), False),
    ],
    ids=["tasks", "--gpus", "Slurm has tried", "--gres", "one task", "-N 2"],
)
def test_a_job_spans_more_nodes_than_shown_if_its_row_allows_it(scheduled, row, hosts, is_assumed):
    result = scheduled(FULL_HEADER + row, node("a", 4) + node("b", 4) + node("c", 4))
    assert set(pods_by_node(result)) == hosts
    assert any("-N" in warning for warning in result.warnings) == is_assumed
    assert set(result.doubts) == ({"1"} if hosts else set())  # with -N 1, the same row would wait


def test_a_job_that_fits_on_the_nodes_that_it_shows_is_not_in_doubt(scheduled):
    result = scheduled(FULL_HEADER + full_row(1, 4, "Priority", "|gres:gpu:4|"), node("a", 4) + node("b", 4))
    assert (result.placement.admitted, result.doubts) == (("1",), {})


@pytest.mark.parametrize(
    ("tasks", "memory", "starts", "doubts"),
    [(1, 16, True, set()), (2, 16, False, set()), (4, 16, True, set()), (4, 900, True, {"1"})],
)
def test_a_wide_job_has_no_more_nodes_than_tasks_and_may_need_its_memory_on_each(
    scheduled, tasks, memory, starts, doubts
):
    row = full_row(1, 16, "Priority", "|gres:gpu:16|", tasks=tasks).replace("mem=16M", f"mem={memory}M")
    nodes = "".join(node(name, 4) for name in "abcd").replace("AllocMem=4", "AllocMem=500")
    result = scheduled(FULL_HEADER + row, nodes)
    assert (result.rows[0]["starts"], set(result.doubts)) == (starts, doubts)


@pytest.mark.parametrize(
    ("has", "in_use", "asks", "hosts", "doubts"),
    [
        ("nvme:2", "nvme:0", "nvme:1", ["b", "b"], set()),
        ("nvme:2", "nvme:1", "nvme:1", ["b"], set()),
        ("gpumem:80G", "gpumem:0", "gpumem:75G", ["b"], set()),
        ("gpumem:48G", "gpumem:0", "gpumem:75G", [], set()),
        ("gpumem:no_consume:80G", "gpumem:0", "gpumem:75G", ["b", "b"], set()),
        ("gpumem:no_consume:48G", "gpumem:0", "gpumem:75G", [], set()),
        ("nvme:2", "nvme:0", "fpga:1", ["a", "a"], {"1", "2"}),
        ("nvme:slow:2", "nvme:0", "nvme:fast:1", ["b", "b"], {"1", "2"}),
    ],
)
def test_other_gres_are_counted_or_else_in_doubt(scheduled, has, in_use, asks, hosts, doubts):
    rows = (full_row(name, 1, "Priority", f"gres/gpu:1,gres/{asks}||") for name in (1, 2))
    special = node("b", 1, gres=f"gpu:8,{has} GresUsed=gpu:1,{in_use}")
    result = scheduled(FULL_HEADER + "".join(rows), node("a") + special)
    assert ([host for row in result.rows for host in row["nodes"].split()], set(result.doubts)) == (hosts, doubts)


@pytest.mark.parametrize(
    ("used", "starts", "doubts"), [((0, 2), True, set()), ((0, 4), False, {"1"}), ((1, 4), False, set())]
)
def test_a_job_of_two_tasks_may_split_its_gpus_unevenly(scheduled, used, starts, doubts):
    row = full_row(1, 12, "Priority", "|gres:gpu:12|", tasks=2)
    result = scheduled(FULL_HEADER + row, node("a", used[0], "IDLE") + node("b", used[1]) + node("c", 6))
    assert (result.rows[0]["starts"], set(result.doubts)) == (starts, doubts)


def test_a_running_job_moves_only_to_a_node_with_its_gres(tmp_path):
    rows = [
        full_row(1, 4, "None", "gres/gpu:4,gres/nvme:1||", host="a"),
        full_row(2, 4, "None", "gres/gpu:4||", host="b"),
    ]
    (tmp_path / "squeue").write_text(FULL_HEADER + "".join(rows) + full_row(3, 8, "Resources", "gres/gpu:8||"))
    (tmp_path / "nodes").write_text(node("a", 4, gres="gpu:8,nvme:1 GresUsed=gpu:4,nvme:1") + node("b", 4))
    report = gangproof.compare(tmp_path / "squeue", "best-fit", nodes=tmp_path / "nodes")
    assert [(move.pod, move.target) for move in report.comparison.policies[0].stranding.plan.moves] == [("2", "a")]


@pytest.mark.parametrize("asks", ["gres:gpu:4||", "gres:gpu:a100:4||"])
def test_a_mig_node_pins_no_job_elsewhere(tmp_path, asks):
    rows = [full_row(n, 4, "None", asks, host=host, tres=",gres/gpu:a100=4") for n, host in enumerate("ab", 1)]
    (tmp_path / "squeue").write_text(FULL_HEADER + "".join(rows) + full_row(3, 8, "Resources", "gres:gpu:8||"))
    (tmp_path / "nodes").write_text(node("a", 4) + node("b", 4) + node("m", partitions="mig", gres=MIG))
    report = gangproof.compare(tmp_path / "squeue", "best-fit", nodes=tmp_path / "nodes")
    assert len(report.comparison.policies[0].stranding.plan.moves) == 1


def test_a_running_job_that_we_cannot_move_is_named(scheduled):
    jobs = with_column("FEATURES", (job(41, 1, "a"), "[x*1&y*1]"), (job(2, 8), ""))
    assert any("cannot be moved" in warning and "41" in warning for warning in scheduled(jobs, node("a", 1)).warnings)


@pytest.mark.parametrize("partition", ["gpu", "other"])
@pytest.mark.parametrize(
    "odd",
    [node("odd", gres=MIG), node("odd", state="IDLE+SLEEPY"), node("odd").replace("State", "GresUsed=shard:1 State")],
    ids=["MIG", "state", "shard"],
)
def test_a_node_that_we_cannot_read_puts_only_the_jobs_that_may_use_it_in_doubt(scheduled, odd, partition):
    nodes = node("a", 4) + odd.replace("Partitions=gpu", f"Partitions={partition}")
    result = scheduled(HEADER + job(1, 8, tres=",gres/gpu:a100=8") + job(2, 1, "(Priority)"), nodes)
    assert result.placement.admitted == ("2",)
    assert set(result.doubts) == ({"1"} if partition == "gpu" else set())


def test_a_job_on_a_node_that_was_deleted_from_the_file_is_skipped(scheduled):
    result = scheduled(HEADER + job(1, 1, "gone") + job(2, 1, "(Priority)"), node("a"))
    assert result.placement.admitted == ("2",)
    assert any("gone" in warning for warning in result.warnings)


def test_the_nameless_column_of_an_older_squeue_is_ignored(scheduled):
    jobs = (HEADER + job(1, 1, "(Priority)")).replace("|NODELIST", "||NODELIST").replace("|(", "||(")
    assert scheduled(jobs, node("a")).placement.admitted == ("1",)


def test_added_nodes_join_the_partitions_and_do_not_contradict_slurm(tmp_path):
    (tmp_path / "squeue").write_text(HEADER + job(1, 8, tres=",gres/gpu:a100=8"))
    (tmp_path / "nodes").write_text(node("a", 4) + node("b", partitions="other"))
    result = gangproof.schedule(tmp_path / "squeue", nodes=[tmp_path / "nodes", "1:gpu=8,cpu=96"])
    assert (pods_by_node(result), doubted(result)) == ({"added-1": 1}, set())


JSON = '{"meta": {"plugin": {"data_parser": "data_parser\\/v0.0.40"}}, "jobs": []}'


@pytest.mark.parametrize(
    ("jobs", "nodes", "command"),
    [
        (("squeue.json", JSON), ("nodes", node("a")), SQUEUE),
        (("squeue.json", JSON), None, SQUEUE),
        (("squeue", job(1, 1)), ("nodes", node("a")), SQUEUE),
        (("squeue", HEADER), ("nodes.json", JSON), SCONTROL),
        (("squeue", HEADER), ("nodes", "a1 gpu* idle gpu:8\n"), SCONTROL),
    ],
)
def test_json_and_rows_without_a_header_get_the_command(tmp_path, jobs, nodes, command):
    for name, text in filter(None, (jobs, nodes)):
        (tmp_path / name).write_text(text)
    with pytest.raises(UserError, match=re.escape(command)):
        gangproof.schedule(tmp_path / jobs[0], nodes=tmp_path / nodes[0] if nodes else ())


@pytest.mark.parametrize("nodes", ["2:gpu=8", [{"name": "n1", "gpus": 8}], "file"])
@pytest.mark.parametrize("last", ["2026-01-01T00:05:10|Unknown|01:00:00|cpu=1,gres/gpu=4,node=1", "Unknown|Unknown|0|"])
def test_an_accounting_that_cannot_show_the_present_gives_its_ended_jobs(tmp_path, nodes, last):
    ended = "2026-01-01T00:01:10|2026-01-01T01:01:10|01:00:00|cpu=1,gres/gpu=4,node=1"
    rows = (f"{number}|2026-01-01T00:01:00|{row}\n" for number, row in enumerate([ended, last], 1))
    (tmp_path / "sacct").write_text("JobID|Submit|Start|End|Elapsed|AllocTRES\n" + "".join(rows))
    (tmp_path / "file").write_text("name,gpus\nn1,8\n")
    result = gangproof.schedule(tmp_path / "sacct", "first-fit", nodes=tmp_path / nodes if nodes == "file" else nodes)
    assert result.placement.admitted == ("1",)
    assert any("skipped 1 of 2" in warning for warning in result.warnings)


@pytest.mark.parametrize(("nodes", "admitted"), [("a", ()), ("ab", ("1",))])
@pytest.mark.parametrize(
    "jobs",
    [
        HEADER + job("1+0", 1, "(None)") + job("1+1", 2, "(None)"),
        f"HET_JOB_ID|HET_JOB_OFFSET|{HEADER}1|0|{job(1, 1, '(None)')}1|1|{job(2, 2, '(None)')}",
        f"TRES_PER_JOB|{HEADER}gres/gpu:2|{job('1+0', 2, '(None)')}gres/gpu:2|{job('1+1', 2, '(None)')}",
    ],
    ids=["JobArrayID", "HetJobId", "--gpus"],
)
def test_the_components_of_a_job_start_together_on_distinct_nodes(scheduled, jobs, nodes, admitted):
    placement = scheduled(jobs, "".join(map(node, nodes))).placement
    assert placement.admitted == admitted
    assert len({each.node for each in placement.assignments}) == 2 * len(admitted)


@pytest.mark.parametrize(
    ("reason", "options", "headline", "status"),
    [("(Resources)", [], "UNKNOWN", 3), ("(Resources)", ["--gang", "2"], "OPTIMAL", 0), ("(None)", [], "OPTIMAL", 0)],
)
def test_place_does_not_call_a_start_optimal_that_slurm_contradicts(
    tmp_path, capsys, reason, options, headline, status
):
    (tmp_path / "jobs.txt").write_text(HEADER + job(1, 4, reason) + job(2, 1, "(Priority)"))
    (tmp_path / "nodes.txt").write_text(node("a", 1))
    assert run(["place", str(tmp_path / "jobs.txt"), "--nodes", str(tmp_path / "nodes.txt"), *options]) == status
    assert capsys.readouterr().out.startswith(headline)


def with_memory(row, memory):
    return re.sub("mem=[0-9]+M", f"mem={memory}M", row)


def test_memory_that_no_node_has_is_not_for_each_node(scheduled):
    row = with_memory(full_row(1, 16, "Priority", "|gres:gpu:16|", tasks=2), 1200)
    result = scheduled(FULL_HEADER + row, node("a") + node("b"))
    assert (result.placement.admitted, result.doubts) == (("1",), {})


@pytest.mark.parametrize(
    ("gpus", "nodes", "tasks", "used", "doubts"),
    [
        (16, 1, 4, (0, 3, 5), {"1"}),
        (16, 1, 4, (0, 3, 5, 8), {"1"}),
        (16, 1, 4, (0, 3, 6), set()),
        (8, 3, 3, (4, 6, 6), {"1"}),
        (8, 3, 3, (0, 0, 8), set()),
    ],
)
def test_an_uneven_split_may_take_any_count_of_nodes_that_the_row_allows(scheduled, gpus, nodes, tasks, used, doubts):
    row = full_row(1, gpus, "Priority", f"|gres:gpu:{gpus}|", nodes, tasks)
    result = scheduled(FULL_HEADER + row, "".join(node(f"n{i}", own) for i, own in enumerate(used)))
    assert (result.placement.admitted, set(result.doubts)) == ((), doubts)


def test_an_uneven_split_may_use_what_earlier_jobs_leave(scheduled):
    rows = full_row(1, 4, "Priority", "gres:gpu:4||") + full_row(2, 12, "Priority", "|gres:gpu:12|", tasks=2)
    result = scheduled(FULL_HEADER + rows, node("a") + node("b"))
    assert (result.placement.admitted, set(result.doubts)) == (("1",), {"2"})


def test_an_uneven_split_does_not_hide_the_doubt_about_memory(scheduled):
    row = with_memory(full_row(1, 16, "Priority", "|gres:gpu:16|", tasks=4), 900)
    nodes = "".join(node(name, used) for name, used in zip("abcd", (0, 4, 4, 6), strict=True))
    result = scheduled(FULL_HEADER + row, nodes.replace("AllocMem=4", "AllocMem=500"))
    assert (result.placement.admitted, set(result.doubts)) == (("1",), {"1"})


@pytest.mark.parametrize(
    ("memory", "reason", "doubts"), [(2000, "Priority", {"1"}), (1500, "Priority", set()), (2000, "Resources", set())]
)
def test_the_memory_of_the_first_node_may_stand_for_all_memory_of_any(scheduled, memory, reason, doubts):
    row = with_memory(full_row(1, 8, reason, "gres:gpu:8||"), memory)
    result = scheduled(FULL_HEADER + row, node("a", 1).replace("RealMemory=1000", "RealMemory=2000") + node("b"))
    assert (result.placement.admitted, set(result.doubts)) == ((), doubts)


@pytest.mark.parametrize(("gpus", "doubts"), [(8, {"2"}), (9, set())])
def test_a_job_that_may_use_its_owners_node_may_leave_room_for_another(scheduled, gpus, doubts):
    rows = (job(1, 4, "(None)"), "ann"), (job(2, gpus, "(None)"), "bob")
    nodes = node("a", 1).replace("State", "Owner=ann(1001) State") + node("b")
    result = scheduled(with_column("USER", *rows), nodes)
    assert (result.placement.admitted, set(result.doubts)) == (("1",), doubts)


@pytest.mark.parametrize(
    ("asks", "hosts"), [("tmp:1GB", ["b"]), ("tmp:1GiB", []), ("tmp:1G", []), ("tmp:0", ["a"]), ("shard:0", ["a"])]
)
def test_the_counts_of_gres_have_slurms_units(scheduled, asks, hosts):
    row = full_row(1, 1, "Priority", f"gres/gpu:1,gres/{asks}||")
    result = scheduled(FULL_HEADER + row, node("a") + node("b", gres="gpu:8,tmp:1000M"))
    assert (list(pods_by_node(result)), result.doubts) == (hosts, {})


@pytest.mark.parametrize(
    ("has", "asks", "doubts"),
    [
        ("gpumem:48G", "gpumem=75P", {"1"}),
        ("gpumem:no_consume:48G", "gpumem=80530636800", {"1"}),
        ("vram:no_consume:48", "vram=75", {"1"}),
        ("nvme:2", "nvme=1", set()),
    ],
)
def test_the_tres_alone_do_not_show_what_each_node_must_have(scheduled, has, asks, doubts):
    result = scheduled(HEADER + job(1, 1, "(None)", tres=f",gres/{asks}"), node("a", gres=f"gpu:8,{has}"))
    assert set(result.doubts) == doubts


def test_an_expedited_job_waits(scheduled):
    jobs = HEADER + job(1, 1, "(None)").replace("PENDING", "EXPEDITING")
    assert scheduled(jobs, node("a")).placement.admitted == ("1",)


@pytest.mark.parametrize(("exclusive", "admitted"), [("NO", ("1",)), ("NODE", ())])
def test_sacct_shows_exclusive_jobs(scheduled, exclusive, admitted):
    jobs = f"JobID|State|ReqTRES|Exclusive\n1|PENDING|cpu=1,node=1,gres/gpu=1|{exclusive}\n"
    assert scheduled(jobs, node("a", 1)).placement.admitted == admitted
