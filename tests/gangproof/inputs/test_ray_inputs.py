"""Every command reads Ray's files in the same way, whether they are named or in a folder."""

import zipfile

import pytest

import gangproof
from reference.errors import InputError
from tests.helpers.gangproof.ray_status import ray_status
from tests.helpers.gangproof.review_objects import node, written

CLUSTER = """\
max_workers: 2
head_node_type: head
available_node_types:
  head: {resources: {CPU: 1}, max_workers: 0}
  worker: {resources: {CPU: 2}, max_workers: 2}
"""
STATUS = ray_status({"aa01": "head"}, 1, "CPU", "{'CPU': 2.0} * 2 (STRICT_SPREAD)")


@pytest.fixture
def folder(tmp_path):
    (path := tmp_path / "ray").mkdir()
    (path / "cluster.yaml").write_text(CLUSTER)
    (path / "status.txt").write_text(STATUS)
    (path / "values.yaml").write_text("image: ray\n")
    (path / "notes.txt").write_text("Ask the platform team.\n")
    return path


@pytest.mark.parametrize("form", ["files", "folder", "folder with nodes", "archive"])
def test_a_cluster_and_its_status_are_one_input(form, folder):
    paths = [folder / "cluster.yaml", folder / "status.txt"] if form == "files" else [folder]
    if form == "folder with nodes":
        written(folder / "nodes.json", [node(4)])
    if form == "archive":
        with zipfile.ZipFile(folder.with_suffix(".zip"), "w") as archive:
            for file in folder.iterdir():
                archive.write(file, file.name)
        paths = [folder.with_suffix(".zip")]
    reviewed, explained = gangproof.review_cluster(*paths), gangproof.explain_pending(paths)
    assert reviewed.changes is None
    assert reviewed.review.placed.launched == dict(explained.to_launch) == {"worker": 2}
    assert gangproof.schedule(paths).reply.to_launch == {"worker": 2}
    for warnings in (reviewed.review.subject.warnings, explained.warnings, gangproof.lint(*paths).warnings):
        assert ("values.yaml" in str(warnings)) == (form != "files")


@pytest.mark.parametrize("name", ["cluster.yaml", "status.txt"])
def test_two_versions_of_one_part_are_compared(name, folder):
    (copy := folder.with_name(name)).write_text((folder / name).read_text())
    assert gangproof.review_cluster(folder / name, copy).changes is not None


def test_a_reader_of_kubernetes_names_the_output_that_it_skips(folder):
    written(folder / "nodes.txt", [node(4)])
    loaded = gangproof.load(folder)
    assert "status.txt" in {word.rstrip(",") for each in loaded.warnings for word in each.message.split()}
    assert "notes.txt" not in str(loaded.warnings)
    assert len(loaded.cluster.nodes) == 1


def test_a_local_cluster_is_read_once_all_its_machines_run(folder):
    (folder / "cluster.yaml").write_text("provider: {type: local, head_ip: head, worker_ips: []}\n")
    assert [gang.outlook.value for gang in gangproof.explain_pending(folder).pending] == ["never"]
    (folder / "cluster.yaml").write_text("provider: {type: local, head_ip: head, worker_ips: [unused]}\n")
    with pytest.raises(InputError, match="only 1 of these 2 machines"):
        gangproof.explain_pending(folder)


@pytest.mark.parametrize("machines", [("8.0 CPU", "2.0 CPU"), ("2.0 CPU", "8.0 CPU"), ("8.0 CPU", "1.0 GPU")])
@pytest.mark.parametrize(("bundles", "outlook"), [(1, "wait"), (2, "never")])
def test_the_machines_of_a_local_cluster_may_differ(machines, bundles, outlook, folder):
    status = STATUS.partition("Node: ")[0].replace("1 head", "2 local.cluster.node")
    status = status.replace("2.0} * 2", f"6.0}} * {bundles}")
    for number, total in enumerate(machines):
        status += f"Node: n{number} (local.cluster.node)\n Usage:\n  {total.split()[0]}/{total}\n Activity:\n"
    (folder / "status.txt").write_text(status)
    (folder / "cluster.yaml").write_text("provider: {type: local, head_ip: head, worker_ips: [worker]}\n")
    assert [gang.outlook.value for gang in gangproof.explain_pending(folder).pending] == [outlook]
