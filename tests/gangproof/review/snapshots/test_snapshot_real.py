"""`gangproof snapshot` with the real kubectl and a real API server on loopback: `make test-external ONLY=snapshot`."""

import json
import os
import subprocess
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from bench.peers.kubernetes.control_plane import ControlPlane, find_program
from gangproof.cli import run
from reference.cluster import GangState
from reference.manifests import load
from tests.helpers.gangproof.live_objects import live_objects, make

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(not os.environ.get("GANGPROOF_KUBERNETES_BIN"), reason="run `make test-external ONLY=snapshot`"),
]
RBAC = "rbac.authorization.k8s.io"


def kubectl(plane: ControlPlane, *arguments: str, items: list[Any] | None = None) -> bytes:
    given = json.dumps({"apiVersion": "v1", "kind": "List", "items": items}).encode()
    command = ["kubectl", f"--kubeconfig={plane.kubeconfig()}", *arguments]
    return subprocess.run(command, input=given, stdout=subprocess.PIPE, check=True).stdout


def definition(obj: dict[str, Any]) -> dict[str, Any]:
    (group, version), plural = obj["apiVersion"].split("/"), obj["kind"].lower() + "s"
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    spec = {
        "group": group,
        "scope": "Namespaced" if "namespace" in obj["metadata"] else "Cluster",
        "names": {"plural": plural, "kind": obj["kind"]},
        "versions": [{"name": version, "served": True, "storage": True, "schema": schema}],
    }
    return make("apiextensions.k8s.io/v1", "CustomResourceDefinition", f"{plural}.{group}", spec=spec)


def may_list(user: str, resources: list[str], namespace: str | None = None) -> list[dict[str, Any]]:
    kind, rule = "Role" if namespace else "ClusterRole", {"apiGroups": ["*"], "resources": resources, "verbs": ["list"]}
    binding = {"roleRef": {"apiGroup": RBAC, "kind": kind, "name": user}, "subjects": [{"kind": "User", "name": user}]}
    return [
        make(f"{RBAC}/v1", kind, user, namespace, rules=[rule]),
        make(f"{RBAC}/v1", f"{kind}Binding", user, namespace, **binding),
    ]


@pytest.fixture(scope="module")
def plane() -> Iterator[ControlPlane]:
    users = ["lister", "limited", "nobody"]
    with ControlPlane(gangs=False, rbac=True, users=users) as plane, pytest.MonkeyPatch.context() as patch:
        program = find_program("kubectl")
        assert program, "kubectl is missing"
        patch.setenv("PATH", str(Path(program).parent), prepend=os.pathsep)
        patch.setenv("HOME", str(plane.directory))  # for kubectl's cache
        create = ("create", "--validate=false", "-f", "-")
        kubectl(plane, *create, items=[definition(each) for each in live_objects() if "/" in each["apiVersion"]])
        kubectl(plane, "wait", "--for=condition=Established", "crd", "--all")
        roles = may_list("lister", ["*"]) + may_list("limited", ["nodes", "pods", "podgroups"])
        kubectl(plane, *create, items=live_objects() + roles + may_list("limited", ["configmaps"], "volcano-system"))
        yield plane


def snapshot(plane: ControlPlane, user: str, file: Path, context: str = "peer") -> int:
    return run(["snapshot", "-o", str(file), "--kubeconfig", str(plane.kubeconfig(user)), "--context", context])


def test_the_list_verb_is_enough_for_a_review(plane: ControlPlane, tmp_path: Path) -> None:
    file, page = tmp_path / "snapshot.json", tmp_path / "report.html"
    assert snapshot(plane, "lister", file) == 0
    assert "CANARY" not in file.read_text()
    cluster = load(file).cluster
    states = {name: gang.state for name, gang in cluster.gangs().items()}
    assert states == {"ml/half": GangState.PARTLY_PLACED, "ml/big": GangState.WAITING}
    for form in ("json", "yaml"):
        whole = tmp_path / f"whole.{form}"
        resources = "pods,nodes,namespaces,configmaps,priorityclasses,jobs.batch.volcano.sh,queues,podgroups"
        whole.write_bytes(kubectl(plane, "get", resources, "-A", "--show-managed-fields", "-o", form))
        assert "CANARY" in whole.read_text()
        assert load(whole).cluster == replace(cluster, taken_at=None)
    assert run(["review", str(file), "-o", str(page)]) in (0, 1)
    assert "ml/half" in page.read_text()


def test_denials_are_reported(plane: ControlPlane, tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    file = tmp_path / "snapshot.json"
    assert snapshot(plane, "nobody", file) == 2
    assert "pods is forbidden" in capsys.readouterr().err
    assert snapshot(plane, "lister", file, context="other") == 2
    assert "other" in capsys.readouterr().err
    assert snapshot(plane, "limited", file) == 0
    assert "queues.scheduling.volcano.sh" in capsys.readouterr().err
    assert "volcano-scheduler.conf" in file.read_text()
    assert run(["schedule", str(file), "--json"]) == 3  # the unlisted queues and quotas may stop the gang
    assert "queues.scheduling.volcano.sh (Forbidden)" in capsys.readouterr().out


@pytest.mark.parametrize("form", ["json", "yaml"])
def test_cluster_info_dump(form: str, plane: ControlPlane, tmp_path: Path) -> None:
    dump = ("cluster-info", "dump", "--all-namespaces", "-o", form)
    (tmp_path / "dump").write_bytes(kubectl(plane, *dump))
    kubectl(plane, *dump, f"--output-directory={tmp_path / 'folder'}")
    cluster = load(tmp_path / "dump").cluster
    assert cluster == load(tmp_path / "folder").cluster
    assert cluster.free(cluster.nodes[0])["vcore"] == 6000
    assert "cluster-info dump" in {each.subject for each in cluster.caveats}
