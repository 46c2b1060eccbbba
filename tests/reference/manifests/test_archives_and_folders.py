"""Archives, exports of other tools, and folders that also hold other files."""

import gzip
import io
import json
import random
import tarfile
import tracemalloc
import zipfile
from pathlib import Path

import pytest

from reference.manifests import ManifestError, load
from reference.parsing import compression
from tests.helpers.reference.objects import node

POD = {"metadata": {"name": "p"}, "spec": {"containers": [{"resources": {"requests": {"cpu": "1"}}}]}}
FILES = {
    "bundle/nodes.json": json.dumps(node()).encode(),
    "bundle/pods/default.json.gz": gzip.compress(json.dumps({"kind": "Pod", **POD}).encode()),
    "bundle/chart/Chart.yaml": b"name: web\n",
    "bundle/chart/templates/a.yaml": b'kind: Node\nmetadata: {name: "{{ .Values.name }}"}\n',
    "bundle/pods/default.log": b"\0",
    "bundle/._nodes.json": b"\0",
}
FORMATS = ["zip", "tar", "tar:gz", "tar:bz2", "tar:xz"]


def packed(form: str, files: dict[str, bytes]) -> bytes:
    data = io.BytesIO()
    if form == "zip":
        with zipfile.ZipFile(data, "w", zipfile.ZIP_DEFLATED) as archive:
            for name, content in files.items():
                archive.writestr(name, content)
    else:
        with tarfile.open(fileobj=data, mode="w:" + form[4:]) as archive:
            for name, content in files.items():
                entry = tarfile.TarInfo(f"./{name}")
                entry.size = len(content)
                archive.addfile(entry, io.BytesIO(content))
    return data.getvalue()


@pytest.mark.parametrize("form", FORMATS)
def test_an_archive_is_read_like_its_folder(form, write, tmp_path: Path) -> None:
    for name, content in FILES.items():
        write(name, content)
    expected = load(tmp_path / "bundle").cluster
    assert expected.applications
    assert load(write("snapshot.gzip", packed(form, FILES))).cluster == expected


@pytest.mark.parametrize("form", FORMATS[:2])
def test_a_very_deep_path_is_refused(form, write) -> None:
    nodes = FILES["bundle/nodes.json"]
    assert load(write("long", packed(form, {("a" * 300 + "/") * 10 + "nodes.json": nodes}))).cluster.nodes
    with pytest.raises(ManifestError, match="folders"):
        load(write("deep", packed(form, {"a/" * 12_000 + "nodes.json": nodes})))


@pytest.mark.parametrize("form", FORMATS)
def test_an_error_names_the_member_and_its_line(form, write) -> None:
    with pytest.raises(ManifestError) as caught:
        load(write("dump", packed(form, {"a/nodes.yaml": b"kind: Node\nmetadata: 3\n"})))
    assert (Path(caught.value.file).parts[-3:], caught.value.line) == (("dump", "a", "nodes.yaml"), 2)


@pytest.mark.parametrize("form", FORMATS)
def test_a_truncated_archive_is_refused(form, write) -> None:
    data = packed(form, FILES)
    with pytest.raises(ManifestError):
        load(write("dump", data[: 1024 if form == "tar" else len(data) - 30]))


@pytest.mark.extended
@pytest.mark.parametrize("form", ["gzip", "zip", "tar:gz", "nested"])
def test_content_past_the_limit_is_refused_in_bounded_memory(form, write, monkeypatch) -> None:
    monkeypatch.setattr(compression, "FREE_BYTES", 2**20)
    content = b"#" * 2**25
    if form == "nested":
        data = packed("zip", {f"{i}.yaml.gz": gzip.compress(content[: 2**20]) for i in range(32)})
    else:
        data = gzip.compress(content) if form == "gzip" else packed(form, {"a.yaml": content})
    file = write("bomb", data)
    tracemalloc.start()
    try:
        with pytest.raises(ManifestError, match="larger than"):
            load(file)
        assert tracemalloc.get_traced_memory()[1] < 2**23
    finally:
        tracemalloc.stop()


def test_compressed_members_get_no_allowance_from_the_rest_of_an_archive(write, monkeypatch) -> None:
    monkeypatch.setattr(compression, "FREE_BYTES", 2**20)
    members = {f"{i}.yaml.gz": gzip.compress(b"#" * 2**20) for i in range(3)}
    with pytest.raises(ManifestError, match="larger than"):
        load(write("bomb", packed("zip", {**members, "padding.bin": random.Random(0).randbytes(2**16)})))


def test_the_exports_of_other_tools(write) -> None:
    nodes = [{key: value for key, value in node().items() if key != "kind"}]
    strategy = {"name": "NodeResourcesFit", "args": {"scoringStrategy": {"type": "MostAllocated"}}}
    pod = {**POD, "spec": {**POD["spec"], "schedulerName": "default-scheduler", "priorityClassName": "high"}}
    export = {
        "pods": [pod],
        "nodes": nodes,
        "pvs": None,
        "priorityClasses": [{"metadata": {"name": "high"}, "value": 7}],
    }
    cluster = load(
        write("export.yml", export | {"schedulerConfig": {"profiles": [{"pluginConfig": [strategy]}]}})
    ).cluster
    assert [(each.name, each.priority) for each in cluster.applications] == [("default/p", 7)]
    assert cluster.settings.kubernetes.profile.strategy.value == "MostAllocated"
    queues = [{"metadata": {"name": "team"}, "spec": {}}]
    kai = {"config": {}, "rawObjects": {"pods": None, "nodes": nodes, "queues": queues}}
    assert load(write("kai.zip", packed("zip", {"snapshot.json": json.dumps(kai).encode()}))).cluster.system == "kai"


JOB = "kind: Job\nmetadata: {name: j}\nspec:\n  parallelism: %s\n  template: {spec: {containers: []}}\n"
VARIABLES = ["${N}", "$(N)", "<GPU COUNT>", "'{{ n }}'", "{{ n }}", "{n}", "__N__", "%N%", "@N@", "NUM_NODES", "1${N}"]


@pytest.mark.parametrize(
    "text",
    [
        *(JOB % each for each in VARIABLES),
        JOB % "1\n${MORE}",
        JOB % "1\n  <% if x %>",
        "apiVersion: v1\nkind: Node\nmetadata: {name: n2}\nstatus: {allocatable: {cpu: <CPUS>}}\n",
        "- hosts: all\n  vars: {a: !vault x}\n  definition:\n    kind: Job\n",
    ],
)
def test_a_template_in_a_folder_is_skipped_with_a_caveat(text, write, tmp_path: Path) -> None:
    write("nodes.json", node())
    file = write("example.yaml", text)
    cluster = load(tmp_path).cluster
    assert (len(cluster.nodes), cluster.applications, len(cluster.caveats)) == (1, (), 1)
    with pytest.raises(ManifestError):
        load([tmp_path / "nodes.json", file])


@pytest.mark.parametrize(
    ("name", "content"),
    [
        ("stack.yaml", b'Resources:\n  A: !Sub "partition: a"\n'),
        ("slurm.yaml", b"partitions: [{name: debug, nodes: 4}]\n"),
        ("prices.yaml", b"tiers: [free, pro]\n"),
        ("schema.json", b'{"kind": {"type": "string"}}'),
        ("costs.csv", "région,coût\n".encode("latin-1")),
    ],
)
def test_a_file_of_another_tool_changes_nothing(name, content, write, tmp_path: Path) -> None:
    expected = load(write("nodes.json", node())).cluster
    write(name, content)
    assert load(tmp_path).cluster == expected


def test_any_number_of_templates_is_skipped(write, tmp_path: Path) -> None:
    write("nodes.json", node())
    for i in range(35):
        write(f"{i}.yaml", JOB.replace("name: j", f"name: j{i}") % "<N>")
    assert len(load(tmp_path).cluster.caveats) == 35


def test_only_a_skipped_kind_that_can_matter_is_reported(load_objects) -> None:
    daemons = {"apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": {"name": "d", "uid": "1"}, "spec": POD["spec"]}
    owned = {
        "kind": "Pod",
        **POD,
        "metadata": {"name": "p", "ownerReferences": [{"kind": "DaemonSet", "name": "d", "uid": "1"}]},
    }
    service = {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "s"}}
    assert "unsupported" not in str(load_objects(node(), daemons, owned, service).warnings)
    assert "unsupported kind DaemonSet" in str(load_objects(node(), daemons).warnings)
