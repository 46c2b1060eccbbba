"""The commands that a page prints, pasted into bash, on a real API server: `make test-external ONLY=snapshot`.

Each fix comes as commands for the cluster, and as a patch for the files. Both must lead to the same configuration.
"""

import base64
import html
import os
import re
import shutil
import subprocess
from pathlib import Path

import pytest
import yaml

import gangproof
from bench.peers.kubernetes.control_plane import ControlPlane, find_program
from tests.gangproof.designs.reproduction import test_manifests_real as real
from tests.helpers.gangproof.configurations import GPU, gpu_nodes, made
from tests.helpers.paths import ROOT

pytestmark = [*real.pytestmark, pytest.mark.timeout(900)]

FILE_OR_SCRIPT = re.compile(r'download="([^"]+)" href="data:[^,]*,([^"]*)"|<pre[^>]*>(\(\n.*?)</pre>', re.DOTALL)


@pytest.fixture(scope="module")
def plane():
    """Only Deployments have a controller, so that `kubectl rollout status` ends."""
    with ControlPlane(gangs=False) as plane:
        flags = "--secure-port=0", "--leader-elect=false", "--controllers=deployment,replicaset"
        plane.start("kube-controller-manager", f"--kubeconfig={plane.kubeconfig()}", *flags)
        for name in ("yunikorn", "ml"):
            real.kubectl(plane, "create", "namespace", name)
        real.kubectl(plane, "create", "deployment", "yunikorn-scheduler", "-n=yunikorn", "--image=none", "--replicas=0")
        yield plane


def stuck_gangs(folder):
    shutil.copytree(ROOT / "examples" / "stuck-gangs", folder)


def job_above_its_quota(folder):
    container = {"name": "main", "image": "none", "resources": {"limits": {GPU: "4"}}}
    pod = {"restartPolicy": "Never", "containers": [container]}
    job = made("batch/v1", "Job", "train", "ml", spec={"template": {"spec": pod}})
    quota = made("v1", "ResourceQuota", "gpus", "ml", spec={"hard": {f"requests.{GPU}": "2"}})
    folder.mkdir()
    (folder / "all.yaml").write_text(yaml.safe_dump_all([*gpu_nodes(), quota, job]))


def fixes_on(page):
    """Yield each script with the files that the page offers for it."""
    files = {}
    for name, content, script in FILE_OR_SCRIPT.findall(page):
        if script:
            yield html.unescape(script), files
            continue
        if name.endswith(".diff"):  # the next fix begins
            files = {}
        files[name] = base64.b64decode(content)


def objects_in(folder):
    return [obj for file in sorted(folder.glob("*.yaml")) for obj in yaml.safe_load_all(file.read_text()) if obj]


def setting(obj):
    return {key: yaml.safe_load(text) for key, text in obj["data"].items()} if "data" in obj else obj["spec"]


@pytest.mark.parametrize("write_input", [stuck_gangs, job_above_its_quota])
def test_the_commands_do_what_the_patch_does(plane, tmp_path, write_input):
    write_input(cluster := tmp_path / "cluster")
    gangproof.review_cluster(cluster, output=tmp_path / "page.html", fixes=tmp_path / "fixes")
    path = os.pathsep.join([str(Path(find_program("kubectl")).parent), os.environ["PATH"]])
    environment = {"PATH": path, "HOME": str(plane.directory), "KUBECONFIG": str(plane.kubeconfig())}
    changes = 0
    for number, (script, files) in enumerate(fixes_on((tmp_path / "page.html").read_text())):
        folder = shutil.copytree(cluster, tmp_path / f"fix-{number}")
        for name, content in files.items():
            (folder / name).write_bytes(content)
        real.kubectl(plane, "create", "-f", cluster)
        subprocess.run(["bash", "-c", script], cwd=folder, env=environment, check=True, timeout=120)

        (diff,) = (name for name in files if name.endswith(".diff"))
        subprocess.run(["patch", "-p1", "--binary", "-i", diff], cwd=folder, check=True)
        for obj in objects_in(folder):
            if obj["kind"] in ("ConfigMap", "ResourceQuota"):
                name, namespace = obj["metadata"]["name"], obj["metadata"]["namespace"]
                stored = yaml.safe_load(real.kubectl(plane, "get", obj["kind"], name, "-n", namespace, "-o=yaml"))
                assert setting(stored) == setting(obj), script
                changes += obj not in objects_in(cluster)
        real.kubectl(plane, "delete", "-f", cluster, "--ignore-not-found", "--force", "--grace-period=0")
    assert changes
