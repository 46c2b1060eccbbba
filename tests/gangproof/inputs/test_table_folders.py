"""A folder of tables stands for its table of jobs and its table of nodes."""

import pytest

import gangproof
from reference.errors import InputError

JOBS = "name,members,gpus,arrival_s,duration_s\na,2,4,0,10\nb,1,8,0,10\n"
NODES = "name,gpus\nn1,8\n"


def folder_with(path, **tables):
    for name, text in tables.items():
        (path / f"{name}.csv").write_text(text)
    return path


@pytest.mark.extended
@pytest.mark.parametrize("name", ["busy-cluster", "job-table"])
def test_a_copied_example_is_its_two_tables(name, tmp_path):
    folder = gangproof.example(name, tmp_path / "copy")
    named = gangproof.schedule(folder / "jobs.csv", nodes=folder / "nodes.csv")
    assert named.placement.admitted
    assert gangproof.schedule(folder).placement == named.placement
    assert gangproof.load(folder).cluster == named.snapshot


def test_given_nodes_replace_those_of_the_folder(tmp_path):
    folder = folder_with(tmp_path, waiting=JOBS, GPU_Nodes=NODES)
    assert gangproof.schedule(folder, "first-fit").placement.admitted == ("a",)
    assert gangproof.schedule(folder, "first-fit", nodes="2:gpu=8").placement.admitted == ("a", "b")


def test_a_simulation_takes_the_jobs_as_its_trace(tmp_path):
    run = gangproof.simulate_cluster(folder_with(tmp_path, jobs=JOBS, nodes=NODES), "first-fit").run
    assert [job.started for job in run.jobs] == [0, 10_000]


@pytest.mark.parametrize("names", [("a", "b"), ("nodes",), ("jobs", "nodes", "more_nodes"), ("a", "b", "nodes")])
def test_a_folder_whose_tables_are_unclear_is_refused(names, tmp_path):
    with pytest.raises(InputError, match=r"cannot tell which table.*--nodes"):
        gangproof.schedule(folder_with(tmp_path, **dict.fromkeys(names, JOBS)))
