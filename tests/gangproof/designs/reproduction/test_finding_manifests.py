"""The manifests of the findings are readable, and `review` reports the faults that the cluster model covers."""

import re
import shutil

import pytest

import gangproof
from bench.live import findings, record
from bench.live.score import ask_about

FOLDERS = {folder.name: (system, folder) for system in record.SYSTEMS for folder in findings.folders(system)}
START = "every_gang_can_start"
# Seen on complete systems. The other faults need a deletion or a refused request, or end when other work finishes.
SHOWN = {
    "mixed_pods_under_one_role": (START, {"default/mixed", "default/spread"}),
    "gang_beyond_deserved_starves": (START, {"default/a", "default/b"}),
    "evicted_task_comes_back": (START, {"default/large", "default/small"}),
    "half_gangs_wait_for_the_timeout": ("no_deadlock", {"j", "k"}),
    "preemptor_does_not_go_first": (START, {"default/large", "default/other", "default/small"}),
    "three_workloads_in_a_ring": (START, {"default/large", "default/other", "default/small"}),
}


def reviewed(folder, question):
    (check,) = (each for each in ask_about("review", folder)["checks"] if each["question"] == question)
    return check["verdict"], set(check["gangs"])


@pytest.mark.parametrize("name", FOLDERS)
def test_the_commands_of_a_page_apply_its_files_in_order(name):
    _, folder = FOLDERS[name]
    applied = [file for step in findings.steps(folder) for file in re.findall(r"-f (\S+\.yaml)", step.command)]
    assert list(dict.fromkeys(applied)) == sorted(file.name for file in folder.glob("*.yaml"))


@pytest.mark.parametrize("name", FOLDERS)
def test_a_folder_is_read_as_a_cluster_of_its_system(name):
    system, folder = FOLDERS[name]
    cluster = gangproof.load(folder).cluster
    assert cluster.system == system
    assert cluster.nodes
    assert cluster.applications


@pytest.mark.extended(cases=2)
@pytest.mark.parametrize("name", SHOWN)
def test_review_shows_the_fault(name):
    question, gangs = SHOWN[name]
    assert reviewed(FOLDERS[name][1], question) == ("violated", gangs)


def test_a_reclaimed_pod_does_not_come_back_under_proportion(tmp_path):
    folder = shutil.copytree(FOLDERS["evicted_task_comes_back"][1], tmp_path / "cluster")
    config = folder / "00-config.yaml"
    config.write_text(config.read_text().replace("capacity", "proportion"))
    assert reviewed(folder, START) == ("holds", set())
