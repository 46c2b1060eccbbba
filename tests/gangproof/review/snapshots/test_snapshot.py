"""`gangproof snapshot` with a fake kubectl."""

import base64
import gzip
import json
import os
import re
import time
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

import gangproof
from gangproof.cli import run
from gangproof.review.snapshots import take_snapshot
from gangproof.review.snapshots.messages import _PHRASES
from gangproof.review.snapshots.redact import redact, redacting
from reference.errors import InputError
from reference.manifests import load
from reference.manifests.fields import ANNOTATIONS
from reference.manifests.workloads import ADAPTERS
from reference.parsing.commands import Command, recognised
from reference.parsing.pruning import prune
from reference.parsing.roots import yaml_fields
from tests.helpers.gangproof.live_objects import CONFIGURATION, live_objects, make, template
from tests.helpers.gangproof.policy_objects import policy
from tests.helpers.gangproof.review_objects import queue, volcano_job, written

KUBECTL = """#!/bin/sh
cd "$(dirname "$0")"
echo "$*" >> calls
[ "$1" = get ] && shift
[ -f "$1.out" ] && cat "$1.out"
[ ! -f "$1.err" ] || { cat "$1.err" >&2; exit 1; }
"""
FORBIDDEN = 'Error from server (Forbidden): it is forbidden: User "CANARY" cannot list it\n'


@pytest.fixture
def server(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The directory of a fake kubectl, which prints RESOURCE.out and fails with RESOURCE.err."""
    listed: dict[str, list[Any]] = {}
    rows = set()
    for obj in [*live_objects(), make("example.test/v1", "Sweep", "s", "ml")]:
        plural = obj["kind"].lower() + "s"
        listed.setdefault(f"{plural}.{obj['apiVersion'].rpartition('/')[0]}".rstrip("."), []).append(obj)
        rows.add(f"{plural}  {'po,p' if plural == 'pods' else ''}  {obj['apiVersion']}  true  {obj['kind']}\n")
    for resource, items in listed.items():
        (tmp_path / f"{resource}.out").write_text(json.dumps({"kind": "List", "items": items}))
    (tmp_path / "api-resources.out").write_text("".join(rows))
    (tmp_path / "kubectl").write_text(KUBECTL)
    (tmp_path / "kubectl").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=os.pathsep)
    return tmp_path


def test_a_snapshot_has_no_secret_and_loads_as_the_same_cluster(server: Path) -> None:
    file, whole = server / "snapshot.json", server / "whole.json"
    assert run(["snapshot", "-o", str(file), "--context", "a;b"]) == 0
    assert "CANARY" not in file.read_text()
    whole.write_text(json.dumps(live_objects()))
    cluster = load(file).cluster
    assert abs(cluster.taken_at - time.time_ns() // 1000) < 600 * 10**6
    assert replace(cluster, taken_at=None) == load(whole).cluster
    assert set(load(file).cluster.gangs()) == {"ml/half", "ml/big"}
    calls = [line.split() for line in (server / "calls").read_text().splitlines()]
    assert {(call[0], call[-1]) for call in calls} == {("api-resources", "--context=a;b"), ("get", "--context=a;b")}
    assert not any("secrets" in call for call in calls)


def test_the_context_is_recorded_unless_anonymized(server: Path) -> None:
    (server / "config.out").write_text("CANARY\n")
    taken = take_snapshot()
    (server / "snapshot.json").write_text("".join(taken.lines()))
    assert load(server / "snapshot.json").cluster.kubectl_context == "CANARY"
    assert "CANARY" not in "".join(taken.anonymized().lines())


def test_a_job_keeps_the_disruption_mode_of_its_pod_group() -> None:
    scheduling = {"schedulingPolicy": {"gang": {}}, "disruptionMode": {"all": {}}}
    kept = redact(make("batch/v1", "Job", "j", spec={"scheduling": scheduling}))
    assert kept["spec"]["scheduling"] == scheduling


def test_volumes_and_the_autoscaler_keep_only_what_is_read() -> None:
    affinity = {"required": {"nodeSelectorTerms": [{"matchExpressions": [{"key": "zone", "operator": "Exists"}]}]}}
    spec = {"nodeAffinity": affinity, "csi": {"volumeAttributes": {"key": "CANARY"}}, "mountOptions": ["CANARY"]}
    kept = [
        redact(make("v1", "PersistentVolume", "v", spec=spec)),
        redact(make("storage.k8s.io/v1", "StorageClass", "s", parameters={"key": "CANARY"})),
        redact(make("v1", "ConfigMap", "cluster-autoscaler-status", "kube-system", data={"status": "CANARY"})),
    ]
    assert all(kept)
    assert "CANARY" not in json.dumps(kept)
    assert kept[0]["spec"] == {"nodeAffinity": affinity, "csi": {}}


@pytest.mark.extended
def test_a_registered_kind_is_collected(server: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    assert "sweeps.example.test" not in take_snapshot().objects
    monkeypatch.setitem(ADAPTERS, ("example.test", "Sweep"), lambda obj, index: [])
    assert len(take_snapshot().objects["sweeps.example.test"]) == 1


def test_a_denied_resource_becomes_a_caveat(server: Path, capsys: pytest.CaptureFixture[str]) -> None:
    (server / "queues.scheduling.volcano.sh.err").write_text(FORBIDDEN)
    assert run(["snapshot", "-o", "-"]) == 0
    out, err = capsys.readouterr()
    assert "RBAC denied listing queues.scheduling.volcano.sh" in err
    assert "CANARY" not in out
    (server / "s.json").write_text(out)
    [caveat] = [each for each in load(server / "s.json").cluster.caveats if each.subject == "snapshot"]
    assert "queues.scheduling.volcano.sh (Forbidden)" in caveat.text


POLICIES = "validatingadmissionpolicies.admissionregistration.k8s.io"
BINDINGS = "validatingadmissionpolicybindings.admissionregistration.k8s.io"


@pytest.mark.parametrize(
    ("listed", "denied", "starts"),
    [
        ([], [], True),
        ([POLICIES], [], True),
        ([POLICIES, BINDINGS], [], False),
        ([], [POLICIES, BINDINGS], True),
        ([POLICIES], [BINDINGS], True),
        ([BINDINGS], [POLICIES], True),
        ([], [BINDINGS], True),
    ],
)
def test_only_a_listed_policy_with_a_binding_puts_a_new_job_in_doubt(
    listed: list[str], denied: list[str], starts: bool, server: Path
) -> None:
    for resource, obj in zip((POLICIES, BINDINGS), policy("pods"), strict=True):
        with (server / "api-resources.out").open("a") as rows:
            rows.write(f"{resource.partition('.')[0]}    {obj['apiVersion']}  false  {obj['kind']}\n")
        (server / f"{resource}.out").write_text(json.dumps({"kind": "List", "items": [obj] * (resource in listed)}))
    for resource in denied:
        (server / f"{resource}.err").write_text(FORBIDDEN)
    assert [each.resource for each in gangproof.snapshot(server / "s.json").missing] == denied
    job = written(server / "job.json", [queue("a"), volcano_job("new", 1)])
    assert ("default/new" in gangproof.explain_pending([server / "s.json", job]).starting) is starts


@pytest.mark.parametrize("resource", ["pods", "nodes", "api-resources"])
def test_no_file_without_nodes_and_pods(resource: str, server: Path, capsys: pytest.CaptureFixture[str]) -> None:
    (server / f"{resource}.out").unlink()
    (server / f"{resource}.err").write_text(FORBIDDEN)
    assert run(["snapshot", "-o", str(server / "s.json")]) == 2
    assert "Forbidden" in capsys.readouterr().err
    assert not (server / "s.json").exists()


def test_failed_discovery_matters_only_for_groups_that_are_read(server: Path) -> None:
    (server / "api-resources.err").write_text("error: incomplete: metrics.k8s.io/v1beta1: stale, policy/v1: stale\n")
    assert [each.resource for each in take_snapshot().missing] == ["PodDisruptionBudget.policy"]


def test_kubectl_that_hangs_or_is_missing(server: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (server / "kubectl").write_text("#!/bin/sh\nexec sleep 60\n")
    with pytest.raises(InputError, match="--timeout"):
        take_snapshot(timeout=0.05)
    monkeypatch.setenv("PATH", str(server / "nowhere"))
    with pytest.raises(InputError, match="not on the PATH"):
        take_snapshot()


def test_annotations_that_cause_a_caveat_are_kept() -> None:
    pod = make("v1", "Pod", "p", metadata={"annotations": dict.fromkeys(ANNOTATIONS, "1")})
    assert redact(pod)["metadata"]["annotations"].keys() == ANNOTATIONS.keys()


SPARK = {
    "type": "Python",
    "arguments": ["CANARY"],
    "hadoopConf": {"fs.s3a.secret.key": "CANARY"},
    "sparkConf": {"spark.executorEnv.KEY": "CANARY", "spark.executor.pyspark.memory": "1g"},
    "driver": {"cores": 1, "memory": "1g", "envVars": {"KEY": "CANARY"}, "javaOptions": "-Dkey=CANARY"},
    "executor": {"instances": 2, "cores": 1, "memory": "1g", "labels": {"env": "prod"}},
}
RAY = {
    "entrypoint": "run CANARY",
    "runtimeEnvYAML": "env_vars: {KEY: CANARY}",
    "metadata": {"token": "CANARY"},
    "rayClusterSpec": {"headGroupSpec": {"rayStartParams": {"redis-password": "CANARY"}, "template": template("x")}},
}


@pytest.mark.parametrize(
    "workload",
    [
        make("sparkoperator.k8s.io/v1beta2", "SparkApplication", "x", "ml", spec=SPARK),
        make("ray.io/v1", "RayJob", "x", "ml", spec=RAY, status={"message": "last log lines: CANARY"}),
        make("batch/v1", "CronJob", "x", "ml", spec={"jobTemplate": {"spec": {"template": template("x")}}}),
    ],
    ids=lambda workload: workload["kind"],
)
def test_redaction_keeps_the_pods_of_a_workload(workload: dict[str, Any], tmp_path: Path) -> None:
    whole, redacted = tmp_path / "whole.json", tmp_path / "redacted.json"
    whole.write_text(json.dumps(workload))
    redacted.write_text(json.dumps(redact(workload)))
    assert "CANARY" not in redacted.read_text()
    expected = load(whole, require_nodes=False).cluster
    assert expected.gangs()
    assert load(redacted, require_nodes=False).cluster == expected


def config_map(key: str, text: str) -> dict[str, Any]:
    return make("v1", "ConfigMap", "c", "ml", metadata={"uid": "1"}, data={key: text})


def test_only_a_configuration_makes_a_config_map_relevant() -> None:
    helm_values = (
        "password: LEAK\nconfig: |\n  apiVersion: config.kueue.x-k8s.io/v1beta2\n  kind: KubeSchedulerConfiguration"
    )
    assert redact(config_map("values.yaml", helm_values)) is None
    assert redact(config_map("c.yaml", "actions: [start, deallocate]\nsecret: LEAK")) is None
    assert redact(config_map("volcano-scheduler.conf", CONFIGURATION))["data"] == {
        "volcano-scheduler.conf": CONFIGURATION
    }


@pytest.mark.parametrize(
    "text",
    [
        'tiers:\n- plugins:\n  - <<: {name: extender, arguments: {extender.urlPrefix: "http://u:LEAK@h"}}\n'
        "    arguments: {}\n",
        "<<: [{actions: allocate}, {actions: LEAK}]\n",
        "actions: allocate\nargs: LEAK\nargs: ''\n",
        "actions: &LEAK allocate\n",
        "actions: allocate # LEAK\n",
        "%TAG !e! tag:LEAK,2000:\n---\nactions: allocate\n",
        "actions: allocate\n--- &LEAK\n",
    ],
)
def test_text_that_parsing_loses_is_not_kept(text: str) -> None:
    kept = redact(config_map("volcano-scheduler.conf", text))["data"]["volcano-scheduler.conf"]
    assert "LEAK" not in kept
    assert yaml_fields(kept, "")[0].value == yaml_fields(text, "")[0].value


@pytest.mark.parametrize(
    ("key", "text"),
    [
        ("volcano-scheduler.conf", "tiers: [{plugins: [{name: gang, arguments: {token:LEAK, b:LEAK}}]}]"),
        ("volcano-scheduler.conf", "actions: allocate\nhttps://user:LEAK@host: x"),
        ("run.sh", 'curl -u admin:LEAK -H "Accept: text/yaml"\nkind: KubeSchedulerConfiguration'),
    ],
)
def test_a_key_that_is_no_name_of_a_setting_is_not_kept(key: str, text: str) -> None:
    kept = redact(config_map(key, text))
    assert "LEAK" not in kept["data"][key]
    assert redact(kept) == kept


def test_only_the_numbers_that_a_plugin_reads_are_kept() -> None:
    text = "tiers: [{plugins: [{name: binpack, arguments: {pin: 4711, code: '4712', binpack.weight: 13}}]}]"
    kept = redact(config_map("volcano-scheduler.conf", text))["data"]["volcano-scheduler.conf"]
    assert ("471" in kept, "13" in kept) == (False, True)


@pytest.mark.parametrize(
    "text", ["queues: [{name: LEAK, partitions: 3}]", "partitions: [{name: LEAK}]", "partitions: 3", "partitions: ["]
)
def test_the_queues_of_another_program_are_left_out(text: str) -> None:
    assert redact(config_map("queues.yaml", text)) is None
    assert redact(config_map("queues.yaml", "partitions: [{name: default, queues: [{name: root}]}]")) is not None


def kept_message(message: str) -> str:
    pod = make("v1", "Pod", "p", "ml", status={"conditions": [{"type": "PodScheduled", "message": message}]})
    hard = dict.fromkeys(("requests.cpu", "memory", "nvidia.com/gpu"), "1")
    with redacting() as add:
        kept = add(pod)
        add(make("v1", "ResourceQuota", "budget", "ml", spec={"hard": hard}))
        add(make("v1", "Node", "gpu-1", spec={"taints": [{"key": "node-role.kubernetes.io/control-plane"}]}))
    return kept["status"]["conditions"][0]["message"]


@pytest.mark.parametrize(
    "address",
    [
        'Post "ext.corp/filter?token=LEAK"',
        'Post "ext.corp/LEAK"',
        'parse "u:two LEAK words@ext.corp"',
        '"u:LEAK@ext.corp:8888"',
        '"u:LEAK and more@ext.corp"',
        "https://u:it's'LEAK@ext.corp",
        "ext.corp/hooks/LEAK",
        "ext.corp?LEAK",
        "key=LEAK",
        "Authorization: Bearer LEAK",
        '{"token": "LEAK"}',
        "the password is LEAK",
        "the password is budget",
        "the PIN is 1234",
    ],
)
def test_a_message_loses_addresses_and_credentials(address: str) -> None:
    kept = kept_message(f"extender failed: {address} was refused")
    assert kept == "extender failed: <removed>"
    assert kept_message(kept) == kept


@pytest.mark.extended
@given(st.lists(st.sampled_from(_PHRASES), max_size=3), st.from_regex(r"[a-z]{0,4}leak[a-z0-9]{0,4}", fullmatch=True))
def test_a_word_survives_in_no_part_of_a_message(phrases: list[str], secret: str) -> None:
    for name in (secret, f"gpu-1/{secret}", f"memory={secret}"):
        known = [each.replace("#", "2").replace("@", name) for each in phrases]
        kept = kept_message(f" {secret} ".join(["", *known, ""]))
        assert "leak" not in kept
        assert all(each.replace(name, "<removed>") in kept for each in known)


@pytest.mark.parametrize(
    "message",
    [
        "0/3 nodes are available: 1 node(s) had untolerated taint {node-role.kubernetes.io/control-plane: }, "
        "2 Insufficient nvidia.com/gpu. preemption: 0/3 nodes are available: 3 No preemption victims found.",
        "exceeded quota: budget, requested: requests.cpu=500m,nvidia.com/gpu=2, used: memory=1.5Gi",
        "pod group is not ready, 2/3 tasks in gang unschedulable; request > maximum capacity (3 > 2)",
        "Pod ml/p can possibly be assigned to gpu-1, once minAvailable is satisfied",
    ],
)
def test_an_ordinary_message_is_kept(message: str) -> None:
    assert kept_message(message) == message


def test_a_compressed_configuration_is_reduced_too() -> None:
    text = b"# LEAK\npartitions: [{name: default, queues: [{name: root, properties: {token: LEAK}}]}]"
    packed = config_map("queues.yaml.gz", base64.b64encode(gzip.compress(text)).decode())
    kept = gzip.decompress(base64.b64decode(redact(packed)["data"]["queues.yaml.gz"]))
    assert b"root" in kept
    assert b"LEAK" not in kept


def test_an_invalid_configuration_is_left_out_with_a_caveat(server: Path, capsys: pytest.CaptureFixture[str]) -> None:
    listed = {"kind": "List", "items": [config_map("volcano-scheduler.conf", "password: CANARY: [")]}
    (server / "configmaps.out").write_text(json.dumps(listed))
    assert run(["snapshot", "-o", str(server / "s.json")]) == 0
    assert "CANARY" not in (server / "s.json").read_text() + str(capsys.readouterr())
    assert "snapshot" in {each.subject for each in load(server / "s.json").cluster.caveats}


def test_only_the_image_of_a_scheduler_is_kept_and_without_its_registry() -> None:
    images = ["private.example.test/mirror/vc-scheduler:v1.13.0@sha256:ab", "apache/yunikorn:scheduler-1.7.0", "app:1"]
    pod = redact(make("v1", "Pod", "p", spec={"containers": [{"image": each} for each in images]}))
    assert pod["spec"]["containers"] == [{"image": "vc-scheduler:v1.13.0"}, {"image": "yunikorn:scheduler-1.7.0"}, {}]


@pytest.mark.extended
def test_a_sign_in_prompt_is_shown_while_kubectl_waits(server: Path, capsys: pytest.CaptureFixture[str]) -> None:
    (server / "kubectl").write_text("#!/bin/sh\necho 'Enter the code ABCD' >&2\nexec sleep 60\n")
    with pytest.raises(InputError, match="its message above"):
        take_snapshot(timeout=1)
    assert "Enter the code ABCD" in capsys.readouterr().err


def test_anonymize_from_the_command_line(server: Path) -> None:
    assert run(["snapshot", "-o", str(server / "s.json"), "--anonymize"]) == 0
    assert not re.search("half|big|team|prod", (server / "s.json").read_text())
    assert len(load(server / "s.json").cluster.gangs()) == 2


@pytest.mark.parametrize(
    ("script", "kinds"),
    [
        ("login hunter2 && tail -f /dev/null", [Command.ENDLESS]),
        ("mpiexec train --token hunter2", [Command.FIXED_LAUNCH]),
        ("horovodrun --host-discovery-script hunter2", [Command.ELASTIC_LAUNCH, Command.FIXED_LAUNCH]),
        ("train --token hunter2; sleep 5", []),
    ],
)
def test_a_command_is_recognised_after_its_text_is_removed(script: str, kinds: list[Command]) -> None:
    pod = {"kind": "Pod", "spec": {"containers": [{"name": "main", "command": ["sh", "-c"], "args": [script]}]}}
    pod["status"] = {"phase": "Pending"}
    assert recognised(pod["spec"]["containers"][0]) == kinds
    for reduced in (redact(pod), prune(pod)):
        assert "hunter2" not in json.dumps(reduced)
        assert recognised(reduced["spec"]["containers"][0]) == kinds
