"""The commands of `check --manifests` on a real API server: `make test-external`. kubectl validates strictly.

PodGroups need `make peer-kubernetes`. Volcano needs GANGPROOF_VOLCANO_CRDS, a file or folder with its CRDs.
"""

import json
import os
import shlex
import subprocess

import pytest
import yaml

import gangproof
from bench.peers.kubernetes.control_plane import BUILT, ControlPlane, find_program
from model.language import any_

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(not os.environ.get("GANGPROOF_KUBERNETES_BIN"), reason="run `make test-external ONLY=snapshot`"),
]
CRDS = os.environ.get("GANGPROOF_VOLCANO_CRDS")


def kubectl(plane, *arguments, cwd=None):
    command = [find_program("kubectl"), f"--kubeconfig={plane.kubeconfig()}", *arguments]
    environment = {"HOME": str(plane.directory)}
    return subprocess.run(command, cwd=cwd, env=environment, stdout=subprocess.PIPE, check=True).stdout


@pytest.fixture(scope="module")
def plane():
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("GANGPROOF_KUBERNETES_BIN", str(BUILT), prepend=os.pathsep)
        version = subprocess.check_output([find_program("kube-apiserver"), "--version"], text=True)
        with ControlPlane(gangs=int(version.split(".")[1]) >= 37) as plane:
            for name in ("yunikorn", "volcano-system"):
                kubectl(plane, "create", "namespace", name)
            if CRDS:
                kubectl(plane, "create", "-f", CRDS)
                kubectl(plane, "wait", "--for=condition=Established", "crd", "--all", "--timeout=200s")
            yield plane


def apply(plane, found):
    files = [found.directory / name for name in found.files]
    written = [obj for file in files for obj in yaml.safe_load_all(file.read_text()) if "metadata" in obj]
    if missing := {obj["apiVersion"] for obj in written} - set(kubectl(plane, "api-versions").decode().split()):
        pytest.skip(f"the server lacks {missing}")
    for command in found.commands:
        if command.startswith("kubectl "):
            kubectl(plane, *shlex.split(command)[1:], cwd=found.directory)
    everything = found.directory.parent / "all.yaml"
    everything.write_text(yaml.safe_dump_all(obj for obj in written if obj["kind"] != "Namespace"))
    stored = found.directory.parent / "stored.json"
    stored.write_bytes(kubectl(plane, "get", "-f", everything, "-o", "json"))
    kubectl(plane, "delete", "-f", everything, "--wait=false")
    for obj in json.loads(stored.read_text())["items"]:
        if obj["metadata"].get("finalizers"):  # no controller runs that would remove them
            name = f"{obj['kind']}.{obj['apiVersion'].partition('/')[0]}/{obj['metadata']['name']}"
            kubectl(plane, "patch", name, "-n=counterexample", "--type=merge", '-p={"metadata": {"finalizers": null}}')

    def summary(path):
        cluster = gangproof.load(path).cluster
        nodes = {each.name: (each.capacity, each.schedulable) for each in cluster.nodes}
        return nodes, {name: (gang.minimum, gang.definition.priority) for name, gang in cluster.gangs().items()}

    assert summary(stored) == summary(found.directory)


@pytest.mark.parametrize(
    "words",
    [
        "yunikorn queues=two_leaves",
        "volcano edition=current capacity=3 namespaces=1 size=2",
        "volcano_reclaim preempt=true queues=1 jobs=2 nodes=4 minimum=2",
        "predicate_cache edition=current annotation=one_role workload=daemonset jobs=1",
        "predicate_cache edition=current annotation=one_role workload=tfjob jobs=1",
        "kubernetes pods=2 nodes=2 misfits=0 cycle=pod_by_pod",
        "kubernetes requests=1,1,2 min_count=3 groups=1 nodes=2 capacity=2 misfits=0",
    ],
)
def test_the_server_stores_the_same_cluster(words, plane, tmp_path):
    spec, *parameters = words.split()
    values = dict(each.split("=") for each in parameters)
    apply(plane, gangproof.check(spec, manifests=tmp_path / "new", **values).manifests)


def test_pod_groups_with_priorities(plane, tmp_path):
    new = gangproof.vary("kubernetes", pods=1, min_count=1, nodes=1, misfits=0, failures=0)

    @new.always
    def nobody_is_evicted():
        return ~any_(new.state.disrupted[g] for g in new.state.PodGroup)

    apply(plane, gangproof.check(new, manifests=tmp_path / "new").manifests)
