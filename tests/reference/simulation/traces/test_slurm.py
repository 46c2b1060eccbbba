"""Slurm's accounting and SWF as sites really export them. All rows are made up."""

from dataclasses import replace

import pytest
from hypothesis import given
from hypothesis import strategies as st

import gangproof as gp
from reference.cluster.unstated import AMPLE
from reference.errors import InputError
from reference.parsing.tables import Header
from reference.simulation.traces.machine import cluster_of
from reference.simulation.traces.read import parse_trace
from reference.simulation.traces.sacct_rows import sacct_records

NODES = ["1:cpu=16,gpu=4,model=A100", "1:cpu=16,gpu=4,model=t4"]
NINE = "2025-03-03T09:00:00"
TEN = "2025-03-03T10:00:00"
HOUR = 3_600_000


def read(text, **columns):
    return parse_trace("trace", text, cluster_of(NODES), 10, None, columns)


def sacct(more, *rows):
    lines = (f"{name}|{NINE}|{NINE}|{TEN}|{rest}\n" for name, rest in rows)
    return read(f"JobID|Submit|Start|End|{more}\n{''.join(lines)}")


def pods(job):
    return [(group.min_member, dict(group.min_resource)) for group in job.application.task_groups]


@pytest.mark.extended
@given(st.permutations(["JobName", "Submit", "Constraints", "AllocTRES", "Comment"]), st.data())
def test_free_text_changes_no_other_cell(order, data):
    columns = ("JobID", *order)
    rows = [{"JobID": str(number), "Submit": NINE, "AllocTRES": f"cpu={number}"} for number in (7, 8, 9)]
    lines = [
        "|".join(row.get(column) or data.draw(st.text("ab |\n\"',", max_size=8)) for column in columns) for row in rows
    ]
    records = sacct_records("\n".join(["|".join(columns), *lines]), Header(columns, 1, "|"), rows[0])
    assert [row for _, row in records] == rows


@pytest.mark.parametrize(
    ("more", "rest"), [("Comment|AllocTRES", "|\n|cpu=2"), ("Comment|AllocTRES|JobName", "||\n|cpu=2|a")]
)
def test_free_text_does_not_end_a_row_before_its_request(more, rest):
    trace = sacct(more, (1, rest))
    assert ([pods(job) for job in trace.workload.jobs], trace.skipped) == ([[(2, {"vcore": 1000})]], 0)


def test_a_truncated_line_does_not_swallow_the_next_job():
    trace = sacct("JobName|AllocTRES", (1, "cut"), (2, "a|b\nc|cpu=2"))
    assert pods(trace.workload.jobs[-1]) == [(2, {"vcore": 1000})]


@pytest.mark.parametrize(
    ("more", "rest", "expected"),
    [
        ("AllocTRES|NNodes|NCPUS", "|2|8", (2, {"vcore": 4000})),
        ("AllocTRES|NNodes|NCPUS", "|1K|2K", (1024, {"vcore": 2000})),
        ("AllocTRES|ReqTRES", "|cpu=3,node=1", (1, {"vcore": 3000})),
        ("AllocTRES|AllocGRES", "cpu=2,node=2|gpu:4", (2, {"vcore": 1000, "gpu": 2000})),
        ("NNodes|NCPUS|AllocGRES", "1|1|mic:1,gpu:t4:2(IDX:0,1)", (1, {"vcore": 1000, "gpu": 2000})),
    ],
)
def test_requests_come_from_the_best_column(more, rest, expected):
    assert pods(sacct(more, (1, rest)).workload.jobs[0]) == [expected]


@pytest.mark.parametrize(("requested", "selector"), [("", (("gpu-model", "A100"),)), ("gres/gpu=1,node=1", ())])
def test_a_job_keeps_the_gpu_type_that_it_asked_for(requested, selector):
    (job,) = sacct("AllocTRES|ReqTRES", (1, f"gres/gpu:a100=1,gres/gpu=1,node=1|{requested}")).workload.jobs
    assert job.application.task_groups[0].constraints.node_selector == selector


def test_the_components_of_a_heterogeneous_job_are_one_gang():
    rows = ("11+0", "cpu=4,node=1"), (12, "cpu=1,node=1"), ("11+1", "gres/gpu=4,node=2")
    whole, other = sacct("AllocTRES", *rows).workload.jobs
    assert (whole.name, whole.durations, other.name) == ("11", (HOUR, HOUR), "12")
    assert pods(whole) == [(1, {"vcore": 4000}), (2, {"gpu": 2000})]


def test_times_may_be_seconds_since_1970():
    trace = read("JobID|Submit|Start|End|NCPUS\n1|1740992400|1740992400|1740996000|1\n2|1740992460|0|1740996000|1\n")
    assert ([job.durations for job in trace.workload.jobs], trace.skipped) == ([(HOUR,)], 1)


@pytest.mark.parametrize(
    ("column", "harmless", "harmful"),
    [("Eligible", NINE, TEN), ("Constraints", "", "intel"), ("Suspended", "00:00:00", "00:10:00"), ("QOS", "a", "b")],
)
def test_an_ignored_column_is_named_if_it_would_change_the_result(column, harmless, harmful):
    first = 1, f"{harmless}|cpu=1,gres/gpu=1"
    assert not sacct(f"{column}|AllocTRES", first, (2, f"{harmless}|cpu=1,gres/gpu=1")).warnings
    (warning,) = sacct(f"{column}|AllocTRES", first, (2, f"{harmful}|cpu=1,gres/gpu=1")).warnings
    assert column in warning.message


@pytest.mark.parametrize(
    ("constraint", "label", "more", "longest_wait", "status"),
    [
        ("h100", "features", {}, HOUR, 0),
        ("h100&eth", "features", {}, HOUR, 0),
        ("H100&eth", "features", {}, 0, 3),
        ("h100|v100", "features", {}, 0, 0),
        ("h100", "model", {}, 0, 3),
        ("ib", "features", {}, 0, 3),
        ("[h100|v100]", "features", {}, 0, 3),
        ("h100", "model", {"ignore": "Constraints"}, 0, 0),
    ],
)
def test_a_replay_applies_constraints_or_is_unknown(tmp_path, constraint, label, more, longest_wait, status):
    rows = "".join(f"{job}|{NINE}|{NINE}|{TEN}|{constraint}|gres/gpu=8,node=1\n" for job in (1, 2))
    (file := tmp_path / "sacct.txt").write_text(f"JobID|Submit|Start|End|Constraints|AllocTRES\n{rows}")
    result = gp.simulate_cluster(file, nodes=[f"1:gpu=8,{label}={kind}+eth" for kind in ("h100", "v100")], columns=more)
    assert (max(row["wait_ms"] for row in result.rows), result.exit_status) == (longest_wait, status)


@pytest.mark.parametrize(
    ("partitions", "labels", "more", "longest_wait", "status"),
    [
        ("aa", (",partition=a", ",partition=b"), {}, HOUR, 0),
        ("ab", (",partition=a", ",partition=b"), {}, 0, 0),
        ("aa", (",partition=a", ",partition=a+b"), {}, 0, 0),
        ("aa", (",partition=a", ""), {}, HOUR, 0),
        ("ac", (",partition=a", ",partition=b"), {}, 0, 3),
        ("aa", ("", ""), {}, 0, 0),
        ("ab", ("", ""), {}, 0, 3),
        ("ab", ("", ""), {"ignore": "Partition"}, 0, 0),
    ],
)
def test_a_replay_keeps_partitions_or_is_unknown(tmp_path, partitions, labels, more, longest_wait, status):
    rows = "".join(f"{job}|{NINE}|{NINE}|{TEN}|{name}|gres/gpu=8,node=1\n" for job, name in enumerate(partitions, 1))
    (file := tmp_path / "sacct.txt").write_text(f"JobID|Submit|Start|End|Partition|AllocTRES\n{rows}")
    result = gp.simulate_cluster(file, nodes=[f"1:gpu=8{label}" for label in labels], columns=more)
    assert (max(row["wait_ms"] for row in result.rows), result.exit_status) == (longest_wait, status)


@pytest.mark.parametrize(("columns", "arrival"), [({}, HOUR), ({"ignore": "Eligible"}, 0)])
def test_a_held_job_arrives_when_it_becomes_eligible(columns, arrival):
    rows = "".join(f"{job}|{NINE}|{time}|60|cpu=1\n" for job, time in enumerate((NINE, TEN, "Unknown"), 1))
    jobs = read(f"JobID|Submit|Eligible|ElapsedRaw|AllocTRES\n{rows}", **columns).workload.jobs
    assert {job.name: job.arrival for job in jobs} == {"1": 0, "2": arrival, "3": 0}


@pytest.mark.parametrize(
    ("column", "cell", "nodes"),
    [
        ("ReqGRES", "gpu:4", NODES),
        ("ReqGRES", "7696487:4", NODES),
        ("ReqMem", "64Gn", "1:cpu=16,memory=64Gi"),
        ("Reservation", "course", "1:cpu=16"),
    ],
)
def test_a_request_that_is_not_read_makes_a_replay_unknown(tmp_path, column, cell, nodes):
    (file := tmp_path / "sacct.txt").write_text(
        f"JobID|Submit|Start|End|NCPUS|{column}\n1|{NINE}|{NINE}|{TEN}|2|{cell}\n"
    )
    assert gp.simulate_cluster(file, nodes=nodes).exit_status == 3
    assert gp.simulate_cluster(file, nodes=nodes, columns={"ignore": column}).exit_status == 0


@pytest.mark.parametrize(
    ("column", "cells", "resources", "unknown"),
    [
        ("User", ["ann"], "cpu=16", ""),
        ("User", ["ann"], "cpu=16,gpu=0", ""),
        ("User", ["ann"], "cpu=16,gpu=4", "gres/gpu"),
        ("User", ["ann"], "cpu=16,memory=64Gi", "mem"),
        ("AllocTRES", ["cpu=2,node=1"], "cpu=16,memory=64Gi", ""),
        ("AllocTRES", ["cpu=2,node=1"], "cpu=16,gpu=4", "gres/gpu"),  # by default, Slurm does not record GPUs
        ("AllocTRES", ["cpu=2,node=1", "cpu=2,node=1,gres/gpu=1"], "cpu=16,gpu=4", ""),
        ("AllocTRES", ["", "cpu=2,node=1,gres/gpu=1"], "cpu=16,gpu=4", "gres/gpu"),
        ("AllocTRES|ReqTRES", ["cpu=2,node=1|cpu=2,node=1,gres/gpu=4"], "cpu=16,gpu=4", "gres/gpu"),
        ("AllocTRES", ["cpu=2,node=1,gres/gpumem=0"], "cpu=16,gpu=4", "gres/gpu"),
        ("AllocGRES", [""], "cpu=16,gpu=4", ""),
        ("AllocGRES", ["gpu:1"], "cpu=16,gpu=4,memory=64Gi", "mem"),
        ("ReqMem", ["0n"], "cpu=16,memory=64Gi", "mem"),  # all memory of the node
        ("ReqMem", [""], "cpu=16,memory=64Gi", "mem"),
    ],
)
def test_a_log_must_state_requests_for_what_the_nodes_limit(tmp_path, column, cells, resources, unknown):
    rows = "".join(f"{job}|{NINE}|{NINE}|{TEN}|2|{cell}\n" for job, cell in enumerate(cells, 1))
    (file := tmp_path / "sacct.txt").write_text(f"JobID|Submit|Start|End|NCPUS|{column}\n{rows}")
    for command in (gp.simulate_cluster, gp.schedule):
        assert command(file, nodes=f"1:{resources}").exit_status == (3 if unknown else 0)
        if unknown:
            assert command(file, nodes=f"1:{resources}", columns={"ignore": unknown}).exit_status == 0


def test_memory_that_stands_for_no_limit_needs_no_request():
    cluster = cluster_of(["1:cpu=16"])
    (node,) = cluster.nodes
    cluster = replace(cluster, nodes=(replace(node, capacity=gp.Resources(AMPLE)),))
    text = f"JobID|Submit|Start|End|NCPUS\n1|{NINE}|{NINE}|{TEN}|2\n"
    assert not parse_trace("trace", text, cluster, 10, None, {}).caveats


@pytest.mark.parametrize(
    ("column", "cells", "policy", "status"),
    [
        ("Suspended", ("00:00:00", "00:10:00"), None, 3),
        ("Suspended", ("00:00:00", "00:00:00"), None, 0),
        ("Priority", (1, 900), "volcano", 3),
        ("QOS", ("low", "high"), "kueue", 3),
        ("QOS", ("low", "low"), "volcano", 0),
        ("Priority", (1, 900), "easy", 0),
        ("Priority", (1, 900), None, 0),
    ],
)
def test_suspensions_and_priorities_are_doubts_where_they_can_change_a_replay(tmp_path, column, cells, policy, status):
    rows = "".join(f"{job}|{NINE}|{NINE}|{TEN}|{cell}|cpu=16,node=1\n" for job, cell in enumerate(cells, 1))
    (file := tmp_path / "sacct.txt").write_text(f"JobID|Submit|Start|End|{column}|AllocTRES\n{rows}")
    assert gp.simulate_cluster(file, policy, nodes="1:cpu=16").exit_status == status
    assert gp.simulate_cluster(file, policy, nodes="1:cpu=16", columns={"ignore": column}).exit_status == 0
    assert gp.schedule(file, nodes="1:cpu=16").exit_status == 0


def test_a_comparison_over_time_is_unknown_if_any_policy_follows_priorities(tmp_path):
    rows = "".join(f"{job}|{NINE}|{NINE}|{TEN}|{job}|cpu=16,node=1\n" for job in (1, 2))
    (file := tmp_path / "sacct.txt").write_text(f"JobID|Submit|Start|End|Priority|AllocTRES\n{rows}")
    assert gp.compare_over_time(file, ["easy", "first-fit"], nodes="1:cpu=16").exit_status == 0
    assert gp.compare_over_time(file, ["easy", "volcano"], nodes="1:cpu=16").exit_status == 3


def swf(job, submit, run, status, more="", preceding=-1):
    return f"{job} {submit} 0 {run} 4 -1 -1 4 -1 -1 {status} 1 1 -1 1 -1 {preceding} -1{more}\n"


@pytest.mark.parametrize(("preceding", "seconds", "status"), [(-1, 7, 0), (0, 7, 0), (1, 7, 3), (1.0, 7, 3), (1, 0, 0)])
def test_a_replay_is_unknown_if_an_swf_job_waits_for_another(tmp_path, preceding, seconds, status):
    (file := tmp_path / "log.swf").write_text(swf(1, 0, 100, 1) + swf(2, 5, seconds, 1, preceding=preceding))
    assert gp.simulate_cluster(file, nodes="1:cpu=16").exit_status == status
    assert gp.simulate_cluster(file, nodes="1:cpu=16", columns={"ignore": "PrecedingJob"}).exit_status == 0


@pytest.mark.parametrize("summary", ["", swf(1, 0, 1000, 1)])
def test_an_swf_job_runs_for_all_its_parts(summary):
    trace = read(summary + swf(1, 0, 100, 2) + swf(2, 5, 7, 1) + swf(1, -1, 900, 3))
    assert [job.durations for job in trace.workload.jobs] == [(1_000_000,), (7000,)]


@pytest.mark.parametrize("columns", [{}, {"arrival": "2:s", "duration": "4:s", "total_cpus": "5"}])
def test_swf_may_have_more_fields(columns):
    nodes = ",".join("7" * 30)
    (job,) = read("; a comment, too\n" + swf(1, 0, 60, 1, f" {{{nodes}}} short"), **columns).workload.jobs
    assert (job.durations, pods(job)) == ((60_000,), [(4, {"vcore": 1000})])


@pytest.mark.parametrize(
    ("policy", "strict"),
    [("easy", True), ("first-fit", True), *((name, False) for name in ("yunikorn-current", "volcano", "kueue"))],
)
def test_a_job_that_can_never_fit_blocks_no_other(tmp_path, policy, strict):
    (file := tmp_path / "jobs.csv").write_text("name,arrival_s,duration_s,members,cpus\nwide,0,9,3,3\nsmall,1,9,2,4\n")
    result = gp.simulate_cluster(file, policy, nodes="2:cpu=5", strict=strict)
    assert [job.started for job in result.run.jobs] == [None, 1000]
    assert any("wide" in warning for warning in result.warnings)


@pytest.mark.parametrize(
    "row",
    [
        f"7|gpu|{NINE}|{NINE}|{TEN}|01:00:00|02:00:00|cpu=4,gres/gpu=1",
        f"alice|7_1|{NINE}|3600|cpu=4",
        "7            train        gpu       lab          4  COMPLETED      0:0",
    ],
)
def test_the_error_for_a_missing_header_says_how_to_get_one(row, tmp_path):
    (tmp_path / "jobs.txt").write_text(f"{row}\n{row}\n")
    with pytest.raises(InputError, match="--noheader"):
        gp.simulate_cluster(tmp_path / "jobs.txt", nodes=NODES)
