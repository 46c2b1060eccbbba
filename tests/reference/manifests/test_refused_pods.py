"""The API server accepts a Job, but may refuse its pods for their PriorityClass or for Pod Security."""

import itertools
import json
import os
import subprocess

import pytest

import gangproof
from bench.peers.kubernetes.control_plane import ControlPlane, find_program
from gangproof.review.snapshots.anonymize import anonymize
from gangproof.review.snapshots.redact import redact
from tests.helpers.gangproof.review_objects import obj, written

NODE = obj("v1", "Node", "node", status={"allocatable": {"cpu": "8", "pods": "9"}})
HARDENED_POD = {"runAsNonRoot": True, "seccompProfile": {"type": "RuntimeDefault"}}
HARDENED_CONTAINER = {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}}
LEVELS = ("privileged", "baseline", "restricted")


def hardened(of_pod=None, of_container=None, ports=(), **fields):
    """The spec of a pod that the level `restricted` admits, with these changes."""
    context = HARDENED_CONTAINER | (of_container or {})
    container = {"name": "main", "image": "none", "ports": list(ports), "securityContext": context}
    return {"securityContext": HARDENED_POD | (of_pod or {}), "containers": [container], **fields}


def handled(**handlers):
    spec = hardened()
    return spec | {"containers": [spec["containers"][0] | handlers]}


def adding(capability):
    return {"capabilities": {"drop": ["ALL"], "add": [capability]}}


# By the strictest level that admits them.
SPECS = {
    "restricted": [
        hardened(),
        handled(livenessProbe={"tcpSocket": {"port": 80}}),
        hardened(hostNetwork=False, volumes=[{"name": "scratch", "emptyDir": {}, "hostPath": None}]),
        hardened(of_container=adding("NET_BIND_SERVICE"), ports=[{"containerPort": 80}]),
        hardened(of_pod={"runAsNonRoot": None, "seccompProfile": None}, of_container=HARDENED_POD),
    ],
    "baseline": [
        {"containers": [{"name": "main", "image": "none"}]},
        hardened(initContainers=[{"name": "first", "image": "none"}]),
        hardened(of_container=adding("CHOWN")),
        hardened(of_container={"capabilities": {}}),
        hardened(of_container={"runAsNonRoot": False}),
        hardened(of_pod={"runAsNonRoot": False}, of_container={"runAsNonRoot": True}),
        hardened(of_pod={"runAsUser": 0}),
        hardened(of_pod={"seccompProfile": None}),
        hardened(volumes=[{"name": "data", "nfs": {"server": "nas", "path": "/"}}]),
    ],
    "privileged": [
        hardened(hostNetwork=True),
        hardened(hostIPC=True),
        hardened(hostPID=True),
        hardened(of_container=adding("IPC_LOCK")),
        hardened(of_container={"privileged": True, "allowPrivilegeEscalation": True}),
        hardened(of_container={"seccompProfile": {"type": "Unconfined"}}),
        hardened(of_pod={"appArmorProfile": {"type": "Unconfined"}}),
        hardened(of_pod={"sysctls": [{"name": "kernel.msgmax", "value": "1"}]}),
        hardened(ports=[{"containerPort": 80, "hostPort": 80}]),
        hardened(volumes=[{"name": "data", "hostPath": {"path": "/data"}}]),
        handled(livenessProbe={"tcpSocket": {"host": "db", "port": 80}}),
        handled(lifecycle={"preStop": {"httpGet": {"host": "db", "port": 80}}}),
    ],
}
CASES = [
    (level, spec, LEVELS.index(level) <= LEVELS.index(strictest))
    for level, strictest in itertools.product(LEVELS, SPECS)
    for spec in SPECS[strictest]
]


def namespace(level):
    return obj("v1", "Namespace", level, {"labels": {"pod-security.kubernetes.io/enforce": level}})


def job(spec, **metadata):
    return obj("batch/v1", "Job", "train", metadata, spec={"template": {"spec": {"restartPolicy": "Never", **spec}}})


def doubts(folder, *objects):
    return gangproof.schedule(written(folder / "cluster.json", [NODE, *objects]), "kubernetes").doubts


@pytest.mark.parametrize(("level", "spec", "is_admitted"), CASES)
def test_only_a_pod_that_breaks_its_level_is_in_doubt(tmp_path, level, spec, is_admitted):
    assert bool(doubts(tmp_path, namespace(level), job(spec, namespace=level))) != is_admitted


@pytest.mark.parametrize(("strictest", "is_in_doubt"), [("restricted", False), ("baseline", True)])
def test_the_empty_status_of_a_dry_run_changes_nothing(tmp_path, strictest, is_in_doubt):
    pod = obj("v1", "Pod", "pod", {"namespace": "restricted"}, spec=SPECS[strictest][0], status={})
    assert bool(doubts(tmp_path, namespace("restricted"), pod)) == is_in_doubt


def test_a_pod_from_a_dry_run_has_yet_to_pass_a_limit_range(tmp_path):
    limits = obj("v1", "LimitRange", "limits", spec={"limits": [{"type": "Container", "max": {"cpu": "1"}}]})
    container = {"name": "main", "image": "none", "resources": {"limits": {"cpu": "2"}}}
    pod = obj("v1", "Pod", "pod", spec={"containers": [container]}, status={})
    result = gangproof.schedule(written(tmp_path / "cluster.json", [NODE, limits, pod]), "kubernetes")
    assert "LimitRange" in result.placement.pending["default/pod"]


@pytest.mark.parametrize("level", ["baseline", "restricted"])
def test_an_anonymized_namespace_keeps_its_level(tmp_path, level):
    (hidden,) = anonymize({"namespaces": [namespace(level)]})["namespaces"]
    assert doubts(tmp_path, hidden, job(hardened(hostNetwork=True), namespace=hidden["metadata"]["name"]))


@pytest.mark.parametrize("level", LEVELS[1:])
@pytest.mark.parametrize("strictest", LEVELS)
@pytest.mark.parametrize("source", ["dump", "snapshot", "anonymized"])
def test_the_pods_that_a_live_job_has_yet_to_create_are_judged(tmp_path, level, strictest, source):
    # Of each kind, a spec that a snapshot shows nothing of.
    spec = SPECS[strictest][3 if strictest == "privileged" else 0]
    objects = [NODE, namespace(level), job(spec, namespace=level, uid="1")]
    if source == "dump":
        found = doubts(tmp_path, *objects[1:])
    else:
        found = gangproof.schedule(snapshot_of(tmp_path, objects, hidden=source == "anonymized"), "kubernetes").doubts
    assert bool(found) == (LEVELS.index(level) > LEVELS.index(strictest))


def snapshot_of(folder, objects, *, hidden):
    kept = [redact(each) for each in objects]
    items = anonymize({"objects": kept})["objects"] if hidden else kept
    metadata = {"gangproof.dev/taken-at": "2026-01-01T00:00:00Z"}
    (file := folder / "snapshot.json").write_text(json.dumps({"kind": "List", "metadata": metadata, "items": items}))
    return file


@pytest.mark.parametrize(
    ("profile", "is_in_doubt"), [("unconfined", True), ("runtime/default", False), ("localhost/a", False)]
)
def test_the_annotation_of_app_armor_counts(tmp_path, profile, is_in_doubt):
    manifest = job(hardened(), namespace="baseline")
    annotations = {"container.apparmor.security.beta.kubernetes.io/main": profile}
    manifest["spec"]["template"]["metadata"] = {"annotations": annotations}
    assert bool(doubts(tmp_path, namespace("baseline"), manifest)) == is_in_doubt


@pytest.mark.parametrize(
    ("objects", "exempt", "is_in_doubt"),
    [([], [], True), ([], ["privileged"], False), ([namespace("privileged")], [], False)],
)
def test_the_default_of_the_api_server_applies_without_a_label(tmp_path, objects, exempt, is_in_doubt):
    settings = {
        "kind": "PodSecurityConfiguration",
        "defaults": {"enforce": "baseline"},
        "exemptions": {"namespaces": exempt},
    }
    plugins = [{"name": "PodSecurity", "configuration": settings}]
    server = tmp_path / "admission.json"
    server.write_text(
        json.dumps({"apiVersion": "apiserver.config.k8s.io/v1", "kind": "AdmissionConfiguration", "plugins": plugins})
    )
    cluster = written(
        tmp_path / "cluster.json", [NODE, *objects, job(hardened(hostNetwork=True), namespace="privileged")]
    )
    assert bool(gangproof.schedule([cluster, server], "kubernetes").doubts) == is_in_doubt


@pytest.mark.parametrize(("defined", "is_in_doubt"), [((), True), (("low",), True), (("low", "high"), False)])
def test_a_new_job_needs_its_priority_class(tmp_path, defined, is_in_doubt):
    classes = [obj("scheduling.k8s.io/v1", "PriorityClass", name, value=1) for name in defined]
    assert bool(doubts(tmp_path, *classes, job(hardened(priorityClassName="high")))) == is_in_doubt


def test_a_built_in_priority_class_needs_no_object(tmp_path):
    assert not doubts(tmp_path, job(hardened(priorityClassName="system-cluster-critical")))


@pytest.mark.slow
@pytest.mark.skipif(not os.environ.get("GANGPROOF_KUBERNETES_BIN"), reason="run `make test-external ONLY=snapshot`")
def test_a_real_server_refuses_the_same_pods():
    with ControlPlane(gangs=False) as plane:

        def is_created(manifest, *options):
            command = [find_program("kubectl"), f"--kubeconfig={plane.kubeconfig()}", "create", "-f", "-", *options]
            environment = {"HOME": str(plane.directory)}
            done = subprocess.run(command, input=json.dumps(manifest), text=True, env=environment, capture_output=True)
            assert done.returncode == 0 or "PodSecurity" in done.stderr or "PriorityClass" in done.stderr, done.stderr
            return done.returncode == 0

        for level in LEVELS:
            assert is_created(namespace(level))
        for level, spec, is_admitted in [*CASES, ("privileged", hardened(priorityClassName="high"), False)]:
            pod = obj("v1", "Pod", "pod", {"namespace": level}, spec=spec)
            assert is_created(pod, "--dry-run=server") == is_admitted, (level, spec)
        assert is_created(job(hardened(hostNetwork=True, priorityClassName="high"), namespace="restricted"))
