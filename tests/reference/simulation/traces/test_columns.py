"""Slurm's accounting, tables with a mapping of columns, and whole units. All rows are made up."""

import shlex

import pytest

from reference.errors import InputError
from tests.reference.simulation.traces.test_public_formats import HELIOS, SWF, jobs, read

SACCT = """\
JobID|JobName|Partition|State|Submit|Start|End|Elapsed|Timelimit|AllocTRES
1|"a, b|vcab|COMPLETED|2025-03-03T09:00:00|2025-03-03T09:00:05|2025-03-04T09:00:06|1-00:00:01|2-00:00:00|\
billing=9,cpu=8,gres/gpu:a100=4,gres/gpu=4,gres/gpumem=80G,mem=62.50G,node=2
1.batch|batch||COMPLETED|2025-03-03T09:00:05|2025-03-03T09:00:05|2025-03-04T09:00:06|1-00:00:01||cpu=4,node=1
2_1|c|x|TIMEOUT|2025-03-03T09:01:00|2025-03-03T09:01:00|2025-03-03T09:06:00|05:00|UNLIMITED|cpu=2,gres/gpu:t4=1,node=1
2_1|c|x|TIMEOUT|2025-03-03T09:01:00|2025-03-03T09:01:00|2025-03-03T09:06:00|05:00|UNLIMITED|cpu=2,gres/gpu:t4=1,node=1
3|d|x|CANCELLED by 7|2025-03-03T09:02:00|None|2025-03-03T09:03:00|00:00:00|Partition_Limit|
4|e|x|RUNNING|2025-03-03T09:02:00|2025-03-03T09:02:00|Unknown|00:09:00|01:00:00|cpu=1,node=1
"""


def mapping(text):
    return dict(each.split("=") for each in text.split(","))


@pytest.mark.parametrize("ending", ["\n", "|\n", "\r\n"])
def test_sacct_gives_the_jobs_that_have_ended(tmp_path, ending):
    trace = read(tmp_path, SACCT.replace("\n", ending))
    assert jobs(trace) == [("1", 0, 86_401_000, (2, 4000, 4000 // 2)), ("2_1", 60_000, 300_000, (1, 2000, 1000))]
    first, second = trace.workload.jobs
    assert (first.requested_ms, second.requested_ms, first.application.queue) == (172_800_000, None, "root.vcab")
    assert first.application.task_groups[0].min_resource["memory"] == 32_000 * 2**20
    *skipped, queue, types, partitions = trace.warnings
    assert "partitions x," in partitions.message
    assert [each.place.line for each in skipped] == [3, 5, 6, 7]
    assert " x" in queue.message
    assert "a100, t4" in types.message


def test_the_raw_columns_of_sacct_are_seconds_and_minutes(tmp_path):
    trace = read(tmp_path, "JobIDRaw|Submit|ElapsedRaw|TimelimitRaw|NCPUS|NNodes\n1|2025-03-03T09:00:00|90|2|6|3\n")
    assert (jobs(trace), trace.workload.jobs[0].requested_ms) == ([("1", 0, 90_000, (3, 2000, 0))], 120_000)


@pytest.mark.parametrize(
    "text", ["JobID|State|AllocCPUS\n1|FAILED|2\n", "JobID  State \n------ ----- \n1      FAIL+ \n"]
)
def test_other_output_of_sacct_gets_the_right_command(tmp_path, text):
    with pytest.raises(InputError, match="--parsable2"):
        read(tmp_path, text)


def test_swf_has_estimates(tmp_path):
    found = read(tmp_path, SWF.replace("4  200", "4   -1")).workload.jobs
    assert [job.requested_ms for job in found] == [1_200_000, None]


def test_a_mapping_reads_helios_as_its_own_reader_does(tmp_path):
    columns = "name=job_id,arrival=submit_time,start=start_time,end=end_time,queue=vc,"
    columns += "members=node_num,total_gpus=gpu_num,total_cpus=cpu_num"
    assert read(tmp_path, HELIOS, columns=mapping(columns)).workload == read(tmp_path, HELIOS).workload


@pytest.mark.parametrize(
    ("text", "columns"),
    [
        ("At,Run time,N\n5,1.5,2\n65,60,0.5\n", "arrival=at:s,duration=run time:min,gpus=n"),
        ("a;r;n\n0;0,025;200\n1;1;50\n", "arrival=a:min,duration=r:h,gpus=n:percent"),
        (
            "a|r|n\n1/2/24 9:00|0:01:30|2\n1/2/24 9:01|0 days 01:00:00|.5\n",
            "arrival=a:%d/%m/%y %H:%M,duration=r,gpus=n",
        ),
        ("1700000000000000000,9e7,2000\n1700000060000000000,36e8,500\n", "arrival=1:ns,duration=2:us,gpus=3:milli"),
        ("name,arrival_s,duration_s,gpus\na,0,90,2\nb,60.0,3600,0.5\n", None),
    ],
)
def test_units_give_the_same_jobs(tmp_path, text, columns):
    found = jobs(read(tmp_path, text, columns=columns and mapping(columns)))
    assert [job[1:] for job in found] == [(0, 90_000, (1, 0, 2000)), (60_000, 3_600_000, (1, 0, 500))]


def test_totals_without_members_give_a_pod_for_each_gpu_or_cpu(tmp_path):
    columns = mapping("arrival=a:s,duration=r:s,total_gpus=g,total_cpus=c")
    found = jobs(read(tmp_path, "a,r,g,c\n0,1,16,32\n0,1,0,3\n", columns=columns))
    assert [job[3:] for job in found] == [((16, 2000, 1000),), ((3, 1000, 0),)]


@pytest.mark.parametrize(
    ("text", "columns", "error"),
    [
        ('a,r,n\n0,1,1\n0,"1,500",1\n', "arrival=a:s,duration=r:s,gpus=n", "trace:3: .*thousands"),
        ("a;r;n\n0;1;1\n0;1.500;1\n", "arrival=a:s,duration=r:s,gpus=n", "trace:3: .*thousands"),
        ("a,r,n\n1/2/24,1,1\n13/2/24,1,1\n", "arrival=a:%m/%d/%y,duration=r:s,gpus=n", "trace:3: .*format"),
        ("a,r,n\n20240101,1,1\n", "arrival=a,duration=r:s,gpus=n", "no unit"),
        ("a,r,n\n0,1,1\n", "arrival=a:s,duration=r,gpus=n", "no unit"),
        ("a,r,n\n0,1,1\n", "arrival=a:s,duration=r:s,memory=n", "GiB"),
        ("a,r,n\n0,1,1\n", "arrival=a:s,duration=r:s,gpus=n,members=m", "'m'"),
        ("a,r,n\n0,1,1\n", "arrival=a:s,end=r:s,gpus=n", "start and end"),
    ],
)
def test_nothing_is_guessed(tmp_path, text, columns, error):
    with pytest.raises(InputError, match=error):
        read(tmp_path, text, columns=mapping(columns))


@pytest.mark.parametrize(
    ("column", "value", "pods", "warnings"),
    [("nvidia.com/gpu", 4, (1, 0, 4), 1), ("nvidia.com/gpu", 250, (1, 0, 250), 0), ("cpu", 8, (1, 8, 0), 1),
     ("cpu", 100, (1, 100, 0), 0), ("cpus", 8, (1, 8000, 0), 0), ("cpu,cpus", "500,9", (1, 9000, 0), 1)],
)  # fmt: skip
def test_base_units_keep_their_meaning_and_tiny_amounts_get_a_warning(tmp_path, column, value, pods, warnings):
    trace = read(tmp_path, f"name,arrival_ms,duration_ms,{column}\na,0,1,{value}\n")
    assert (jobs(trace)[0][3], len(trace.warnings)) == (pods, warnings)


@pytest.mark.parametrize("date", ["2026/03/02 09", "2 Mar 2026 09", "02.03.2026 09", "March 2, 2026 9"])
def test_a_date_with_one_reading_needs_no_format(tmp_path, date):
    text = f"a;r;n\n2026-03-02 08:59:00;1 500;1\n{date}:00:00;1\u202f500,250;1\n"
    found = jobs(read(tmp_path, text, columns=mapping("arrival=a,duration=r:s,gpus=n")))
    assert [job[1:3] for job in found] == [(0, 1_500_000), (60_000, 1_500_250)]


@pytest.mark.parametrize("rest", ["2026", "2026 09:00:00", "26 9:00 PM"])
def test_both_columns_that_an_ambiguous_date_suggests_work(tmp_path, rest):
    text = f"a,r,n\n02/03/{rest},1,1\n03/03/{rest},1,1\n"
    with pytest.raises(InputError) as refused:
        read(tmp_path, text, columns=mapping("arrival=a,duration=r:s,gpus=n"))
    choices = [word for word in shlex.split(str(refused.value)) if word.startswith("arrival=")]
    traces = [read(tmp_path, text, columns=mapping(f"{choice},duration=r:s,gpus=n")) for choice in choices]
    assert [jobs(trace)[1][1] // 86_400_000 for trace in traces] == [1, 28]


def test_one_ambiguous_date_costs_only_its_row(tmp_path):
    text = "a,r,n\n2026-03-02,1,1\n02/03/2026,1,1\n"
    trace = read(tmp_path, text, columns=mapping("arrival=a,duration=r:s,gpus=n"))
    assert (len(jobs(trace)), len(trace.warnings)) == (1, 1)
