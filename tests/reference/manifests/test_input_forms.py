"""Input as people have it: pipes, encodings, dumps, GitOps folders and spreadsheets."""

import bz2
import gzip
import io
import json
import lzma
import os
import pickle
import sys
from collections.abc import Callable
from pathlib import Path

import pytest
import yaml

from gangproof.cli import run
from reference.cluster import Resources
from reference.manifests import ManifestError, load
from reference.parsing import compression
from reference.parsing.files import read_text, read_with_encoding
from reference.parsing.pipes import pipes_read_once
from reference.simulation.traces.read import read_trace
from tests.helpers.reference.objects import gang, node

Write = Callable[..., Path]
OBJECTS = [node("né"), gang()]
LISTS = [{"kind": "NodeList", "items": OBJECTS[:1]}, {"kind": "PodList", "items": OBJECTS[1:]}]
JSON = json.dumps({"kind": "List", "items": OBJECTS}, indent=2, ensure_ascii=False)
YAML = yaml.safe_dump_all(OBJECTS, allow_unicode=True)
LOG = b'\n==== START logs for container c of pod a/b ====\n{"a": \xff\n}==== END logs for container c of pod a/b ====\n'
FORMS = {
    "PowerShell JSON": JSON.replace("\n", "\r\n").encode("utf-16"),
    "big-endian YAML": ("\ufeff" + YAML).encode("utf-16-be"),
    "UTF-32": YAML.encode("utf-32"),
    "Windows-1252 YAML": YAML.encode("cp1252"),
    "Windows-1252 JSON": JSON.encode("cp1252"),
    "gzip": gzip.compress(YAML.encode()),
    "bzip2": bz2.compress(YAML.encode()),
    "xz": lzma.compress(JSON.encode("utf-16")),
    "JSON lines": "\n".join(map(json.dumps, OBJECTS)).encode(),
    "JSON array": json.dumps(OBJECTS).encode(),
    "concatenated": "".join("\ufeff" + json.dumps(each, indent=4, ensure_ascii=False) for each in LISTS).encode(),
    "kubectl's warnings": ("Warning: v1 Endpoints is deprecated\n" + JSON).encode(),
    "appended Lists": "".join(
        yaml.safe_dump({"apiVersion": "v1", "items": [each], "kind": "List"}) + 'metadata:\n  resourceVersion: ""\n'
        for each in OBJECTS
    ).encode(),
    "joined Windows files": "---\n".join("\ufeff" + yaml.safe_dump(each) for each in OBJECTS).encode(),
    "helm --dry-run": ("NAME: x\nLAST DEPLOYED: today\nMANIFEST:\n---\n{}\n---\n" + YAML).encode(),
    "items alone": json.dumps({"items": OBJECTS}).encode(),
    "JSON with logs": b"".join(json.dumps(each, indent=4).encode() + LOG * 2 for each in LISTS),
    "YAML with logs": b"---\n".join(yaml.safe_dump(each).encode() + LOG * 2 for each in LISTS),
}


def give(monkeypatch: pytest.MonkeyPatch, data: bytes) -> None:
    monkeypatch.setattr(sys, "stdin", io.TextIOWrapper(io.BytesIO(data)))


@pytest.mark.parametrize("form", FORMS)
def test_every_form_gives_the_same_cluster(form: str, write: Write, monkeypatch: pytest.MonkeyPatch) -> None:
    give(monkeypatch, FORMS[form])
    assert load("-").cluster == load(write("dump", FORMS[form])).cluster == load(write("c.json", JSON)).cluster


def test_lines_count_from_the_start_of_a_dump(write: Write) -> None:
    first = json.dumps(LISTS[0]).encode()
    for rest, line in ((LOG + b'{\n"kind": 3}', 6), (LOG + b'{\n"kind": }', 6), (LOG[:60], 2)):
        with pytest.raises(ManifestError) as caught:
            load(write("dump.json", first + rest))
        assert caught.value.line == line


def test_a_pipe_is_read_once() -> None:
    reading, writing = os.pipe()
    with os.fdopen(writing, "wb") as stream:
        stream.write(YAML.encode())
    with os.fdopen(reading), pipes_read_once():
        assert load(f"/dev/fd/{reading}") == load(f"/dev/fd/{reading}")


RAY = "head_node_type: h\navailable_node_types:\n  h: {resources: {CPU: 1}, max_workers: 0}\n"


@pytest.mark.parametrize(("command", "text"), [("schedule", YAML), ("lint", YAML), ("lint", RAY)])
def test_commands_read_standard_input(command: str, text: str, monkeypatch: pytest.MonkeyPatch) -> None:
    give(monkeypatch, text.encode())
    assert run([command, "-"]) == 0


def test_streams_are_bounded(write: Write, monkeypatch: pytest.MonkeyPatch) -> None:
    give(monkeypatch, bytes(100))
    with pytest.raises(ManifestError, match="is binary"):
        load("-")
    monkeypatch.setattr(compression, "FREE_BYTES", 0)
    with pytest.raises(ManifestError, match="is larger than"):
        load(write("bomb.yaml.gz", gzip.compress(b"#" * 2**22)))


def test_a_gitops_folder(write: Write, tmp_path: Path) -> None:
    expected = load(write("base/cluster.yaml", YAML)).cluster
    write("chart/Chart.yaml", "name: web\n")
    write("chart/values.yaml", "kind: Deployment\n")
    template = write("chart/templates/a.yaml", "kind: Service\nmetadata:\n  name: {{ .Values.name }}\n")
    write("chart/templates/more/b.yaml", 'kind: Service\nmetadata:\n  name: "{{ .Values.name }}"\n')
    write("ansible/play.yaml", "{% if x %}\na: 1\n{% endif %}\n")
    write("disabled.yaml", "# kind: Job\n")
    result = load(tmp_path)
    assert result.cluster == expected
    assert [Path(each).name for each in result.sources] == ["cluster.yaml"]
    assert any("2 Helm templates" in each.message for each in result.warnings)
    with pytest.raises(ManifestError, match=r"a\.yaml:3:.*template"):
        load([tmp_path, template])

    write("a-prod/kustomization.yaml", "patches:\n- path: p/node.yaml\npatchesStrategicMerge: [pod.yaml]\n")
    write("a-prod/p/node.yaml", node("né", cpu="1"))
    write("a-prod/pod.yaml", "kind: Pod\nmetadata: {name: job-0}\n")
    write("mkdocs.yml", "key: !ENV KEY\n")
    patched = load(tmp_path).cluster
    assert (patched.nodes, patched.applications) == (expected.nodes, expected.applications)
    assert any("2 kustomize patches" in each.text for each in patched.caveats)
    assert any("mkdocs.yml" in each.text for each in patched.caveats)


def test_a_truncated_dump_in_a_folder_is_an_error(write: Write, tmp_path: Path) -> None:
    write("nodes.json", node())
    write("pods.json", json.dumps(LISTS[1])[:-9])
    with pytest.raises(ManifestError, match=r"pods\.json:1"):
        load(tmp_path)


@pytest.mark.parametrize(
    "text",
    [
        *(
            f"kind: Secret\nstringData:\n  key: {value}\n"
            for value in ("!CANARY", "*CANARY", "!!int CANARY", '"CANARY')
        ),
        "password=CANARY\n",
        "kind: Pod\nmetadata: {name: p}\nspec: |\n  env:\n  - value: CANARY\n",
    ],
)
def test_errors_do_not_echo_secrets(text: str, write: Write) -> None:
    with pytest.raises(ManifestError) as caught:
        load(write("x.yaml", text))
    assert "CANARY" not in str(caught.value)
    assert caught.value.line


def test_a_result_can_be_pickled(write: Write) -> None:
    result = load(write("c.yaml", YAML + "# padding\n" * 500))
    assert result.places
    assert pickle.loads(pickle.dumps(result)) == result


@pytest.mark.parametrize(
    "name", ["José", "Größe-€", "a\u2019s", "ñ", "ÀÉÎÕÜ÷§¶", "x" * 9000 + "é"], ids=lambda name: name[:9]
)
@pytest.mark.parametrize("encoding", ["cp1252", "utf-16", "utf-8-sig", "utf-8"])
def test_a_table_keeps_its_accents(name: str, encoding: str, write: Write) -> None:
    text = f"name;gpus\r\n{name};1\r\n"
    assert read_text(write("jobs.csv", text.encode(encoding))) == text.replace("\r", "")


@pytest.mark.parametrize("compress", [gzip.compress, bz2.compress, lzma.compress])
def test_damaged_compression_is_bad_input(compress: Callable[[bytes], bytes], write: Write) -> None:
    data = compress(YAML.encode())
    for damaged in (data[:-9], data[:30] + bytes(20) + data[50:]):
        with pytest.raises(ManifestError, match="cannot be read"):
            load(write("dump", damaged))


def test_tables_from_a_spreadsheet(write: Write) -> None:
    nodes = write("nodes.csv", "Nodes, March\n\n;SN;CPU milli;memory_mib;gpu;rack\n0;n;4e+03;8;2;a\n")
    pods = write("pods.csv", "name,cpu_milli,memory_mib,num_gpu\np,1000,1,2\n")
    cluster = load([nodes, pods]).cluster
    assert cluster.nodes[0].capacity == Resources(vcore=4000, memory=8 << 20, gpu=2000)
    assert cluster.applications[0].task_groups[0].min_resource == Resources(vcore=1000, memory=1 << 20, gpu=2000)
    trace = read_trace(write("t.csv", "Jobs\nid,name,arrival_ms,duration_ms,GPU,owner,\n7,j,0,5,1000,ann,\n"), cluster)
    assert trace.workload.jobs[0].application.task_groups[0].min_resource == Resources(gpu=1000)
    assert (trace.warnings, trace.caveats) == ((), ())


def test_joined_tables_repeat_their_header(write: Write) -> None:
    text = "".join(f"sn,cpu_milli,memory_mib,gpu\n{name},1000,1024,0\n" for name in "ab")
    assert [each.name for each in load(write("nodes.csv", text)).cluster.nodes] == ["a", "b"]


LATE_FRACTION = pytest.param("a: b\n" * 900 + "½\n", id="late fraction")


@pytest.mark.parametrize("encoding", ["cp1252", "utf-16", "utf-32", "utf-8-sig", "utf-8"])
@pytest.mark.parametrize("text", ["°,gpu\n", "price: €5\n", "# coding: cp1252\nname: müller\n", LATE_FRACTION])
def test_text_that_looks_like_noise_keeps_its_characters(text: str, encoding: str, tmp_path) -> None:
    (tmp_path / "input").write_bytes(text.encode(encoding))
    data, assumed = read_with_encoding(tmp_path / "input")
    assert (data.decode(), bool(assumed)) == (text, encoding == "cp1252")
