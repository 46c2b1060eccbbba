"""Random volumes and devices under the real kube-scheduler and its controllers.

Set GANGPROOF_KUBERNETES_BIN to a directory with etcd and the servers of Kubernetes 1.34 or later. They run in a network
namespace that has only loopback. No provisioner runs: a pod counts as placed once its new claim has a selected node.
"""

import json
import os
import sys
import time
from collections import Counter
from pathlib import Path
from random import Random

import pytest

import gangproof
from bench.live.client import Client, collection
from bench.live.record import require_isolation, run_isolated
from bench.peers.kubernetes.control_plane import ControlPlane, find_program
from gangproof.review.snapshots.redact import redact
from reference.cluster import Effect
from reference.manifests import load
from reference.manifests.core.storage import SELECTED_NODE
from tests.helpers.gangproof.claim_objects import (
    FROM_TEMPLATE,
    MANY,
    ONCE,
    STORAGE,
    ZONE,
    claim,
    claim_spec,
    claim_template,
    csi_node,
    device_class,
    device_slice,
    machine,
    mounting,
    storage_class,
    volume,
)
from tests.helpers.gangproof.review_objects import obj, pod, written
from tests.helpers.paths import ROOT

TRIALS = 150
PROGRAMS = ("etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler")
NAMESPACED = ("Pod", "PersistentVolumeClaim", "ResourceClaimTemplate", "ResourceClaim", "CSIStorageCapacity")
LATE = "WaitForFirstConsumer"
SELECTORS = (
    "device.attributes['DRIVER'].model.lowerAscii().matches('^h')",
    "cel.bind(own, device.attributes['DRIVER'], own.firmware.isLessThan(semver('1.10.0')))",
    "device.capacity['DRIVER'].memory.compareTo(quantity('80Gi')) < 0",
    "!has(device.attributes['other.example.com'].model)",
)
pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(
        not (os.environ.get("GANGPROOF_KUBERNETES_BIN") and all(map(find_program, PROGRAMS))),
        reason="needs the Kubernetes servers in GANGPROOF_KUBERNETES_BIN",
    ),
]


class Trial:
    """Three nodes with storage of their own, and a few equal pods that wait."""

    def __init__(self, number):
        self.rng, self.name = Random(number), f"t{number}"
        self.driver, self.pods = f"{self.name}.example.com", [f"p{i}" for i in range(self.rng.choice((1, 1, 2, 4)))]
        self.nodes = [f"{self.name}-n{i}" for i in range(3)]
        self.objects = [obj("v1", "Namespace", self.name)]
        for node in self.nodes:
            self.objects += [machine(node, self.rng.choice("ab"), cpu=8, trial=self.name)]
            self.objects += [csi_node(node, self.rng.choice((None, 1, 1, 2, 3)), self.driver)]
        self.specs = {name: {"volumes": []} for name in self.pods}
        self.kinds = self.rng.sample(
            (self.bound, self.shared, self.new, self.static, self.devices), self.rng.choice((1, 1, 2))
        )
        for add in self.kinds:
            add()
        for node in self.rng.sample(self.nodes, self.rng.randint(0, 3)):
            self.bind(f"old-{node}", "", ONCE)
            self.objects.append(pod(f"old-{node}", nodeName=node, **mounting(f"old-{node}")))
        self.objects += [pod(name, nodeSelector={"trial": self.name}, **own) for name, own in self.specs.items()]
        for each in self.objects:
            each["metadata"] |= {"namespace": self.name} if each["kind"] in NAMESPACED else {}
            for container in each.get("spec", {}).get("containers", ()):
                container["image"] = "none"

    def zones(self):
        return self.rng.choice(("", "a", "b", "ab", "c"))

    def disk(self, name, zones, mode=ONCE, of_class="", **more):
        source = {"csi": {"driver": self.driver, "volumeHandle": name}}
        self.objects.append(volume(f"{self.name}-{name}", zones, mode, of_class=of_class, source=source, **more))
        return self.objects[-1]

    def bind(self, name, zones, mode, *, by_label=False):
        own = self.disk(name, "" if by_label else zones, mode, of_class=f"{self.name}-manual")
        own["metadata"]["labels"] = {ZONE: "__".join(zones)} if by_label and zones else {}
        self.objects.append(claim(name, mode, of_class=f"{self.name}-manual", volumeName=f"{self.name}-{name}"))

    def mount(self, name, claim_name):
        self.specs[name]["volumes"] += mounting(claim_name)["volumes"]

    def bound(self):
        zones, by_label, mode = self.zones(), self.rng.random() < 0.4, self.rng.choice((ONCE, "ReadWriteOncePod"))
        for name in self.pods:
            self.bind(f"own-{name}", zones, mode, by_label=by_label)
            self.mount(name, f"own-{name}")

    def shared(self):
        self.bind("shared", self.zones(), MANY)
        for name in self.pods:
            self.mount(name, "shared")

    def new(self):
        of_class, is_ephemeral = f"{self.name}-new", self.rng.random() < 0.5
        self.objects.append(storage_class(of_class, zones=self.zones(), provisioner=self.driver))
        if self.rng.random() < 0.4:
            self.objects.append(obj(STORAGE, "CSIDriver", self.driver, spec={"storageCapacity": True}))
            for zone in "ab":
                own = {"nodeTopology": {"matchLabels": {ZONE: zone}}, "capacity": self.rng.choice(("5Gi", "99Gi"))}
                self.objects.append(obj(STORAGE, "CSIStorageCapacity", zone, storageClassName=of_class, **own))
        for name in self.pods:
            if is_ephemeral:
                template = {"volumeClaimTemplate": {"spec": claim_spec(of_class=of_class)}}
                self.specs[name]["volumes"].append({"name": "scratch", "ephemeral": template})
            else:
                self.objects.append(claim(f"new-{name}", of_class=of_class))
                self.mount(name, f"new-{name}")

    def static(self):
        of_class, mode = f"{self.name}-static", self.rng.choice((LATE, "Immediate"))
        self.objects.append(storage_class(of_class, mode, provisioner="kubernetes.io/no-provisioner"))
        zones = self.zones()
        for i in range(len(self.pods) + self.rng.randint(0, 2)):
            is_odd = self.rng.random() < 0.3
            more = (
                self.rng.choice(({"size": 5}, {"size": 20}, {"volumeMode": "Block"}, {"mode": MANY})) if is_odd else {}
            )
            self.disk(f"free-{i}", self.zones() if is_odd else zones, of_class=of_class, **more)
        for name in self.pods:
            self.objects.append(claim(f"static-{name}", of_class=of_class))
            self.mount(name, f"static-{name}")

    def devices(self):
        count, slices = (
            self.rng.randint(1, 3),
            [device_slice(n, self.rng.randint(1, 4), self.driver) for n in self.nodes[1:]],
        )
        rng = Random(self.name)
        for device in (device for each in slices for device in each["spec"]["devices"]):
            model, version = rng.choice(("a100", "H100")), rng.choice(("1.9.0", "1.10.0-rc.1", "1.10.0"))
            device["attributes"] = {"model": {"string": model}, "firmware": {"version": version}}
            device["capacity"] = {"memory": {"value": rng.choice(("40Gi", "80G", "81920Mi"))}}
        chosen = (each.replace("DRIVER", self.driver) for each in rng.sample(SELECTORS, rng.choice((0, 1, 1))))
        selectors = [{"cel": {"expression": each}} for each in chosen]
        self.objects += [
            device_class(self.driver),
            claim_template(count, name=self.driver, selectors=selectors),
            *slices,
        ]
        for own in self.specs.values():
            own |= FROM_TEMPLATE

    def owns(self, each):
        metadata = each["metadata"]
        return metadata.get("namespace", metadata["name"].replace(".", "-").partition("-")[0]) == self.name


def placed(client):
    """Return the node of each pod that the scheduler has tried, or "" if it has refused the pod."""
    claims = client.list(collection("v1", "PersistentVolumeClaim"))
    selected = {
        (e["metadata"]["namespace"], e["metadata"]["name"]): e["metadata"].get("annotations", {}).get(SELECTED_NODE)
        for e in claims
    }
    found = {}
    for each in client.list("/api/v1/pods"):
        space, name = each["metadata"]["namespace"], each["metadata"]["name"]
        node = (
            each["spec"].get("nodeName")
            or selected.get((space, f"new-{name}"))
            or selected.get((space, f"{name}-scratch"))
        )
        if node or any(
            c["reason"] in ("Unschedulable", "SchedulerError") for c in each["status"].get("conditions", ())
        ):
            found[f"{space}/{name}"] = node or ""
    return found


def shared_disk():
    """Two pods of one ReadWriteOnce claim, each of which fills a node."""
    requests = [{"name": "c", "image": "none", "resources": {"requests": {"cpu": "4"}}}]
    pods = [pod(name, containers=requests, nodeSelector={"trial": "once"}, **mounting("data")) for name in "ab"]
    own = [
        each | {"metadata": each["metadata"] | {"namespace": "default"}} for each in (claim(volumeName="once"), *pods)
    ]
    return [machine("once-1", trial="once"), machine("once-2", trial="once"), volume("once"), *own]


def refused_claims():
    """A volume that is reserved for a claim of another mode, and a claim for 33 devices."""
    near, driver = (
        {"nodeSelector": {"trial": "refused"}, "containers": [{"name": "c", "image": "none"}]},
        "many.example",
    )
    own = [claim("modes", MANY), pod("modes", **near, **mounting("modes"))]
    own += [claim_template(33, name=driver), pod("many", **near, **FROM_TEMPLATE)]
    for each in own:
        each["metadata"]["namespace"] = "default"
    reserved = volume("modes", claimRef={"name": "modes", "namespace": "default"})
    return [
        machine("refused", trial="refused"),
        reserved,
        device_class(driver),
        device_slice("refused", 40, driver),
        *own,
    ]


def record(output):
    require_isolation()
    objects = [*(each for number in range(TRIALS) for each in Trial(number).objects), *shared_disk(), *refused_claims()]
    with ControlPlane(gangs=False) as plane:
        client = Client(plane.kubeconfig())
        for each in objects:
            client.create(each)
        controllers = "persistentvolume-binder,ephemeral-volume,resourceclaim-controller"
        flags = ("--leader-elect=false", "--secure-port=0", "--kube-api-qps=500", "--pvclaimbinder-sync-period=2s")
        plane.start(
            "kube-controller-manager", f"--kubeconfig={plane.kubeconfig()}", f"--controllers={controllers}", *flags
        )
        kinds = {(each["apiVersion"], each["kind"]) for each in objects} | {("resource.k8s.io/v1", "ResourceClaim")}

        def listed():
            plane.check_running()
            return [
                {**e, "apiVersion": api, "kind": kind}
                for api, kind in sorted(kinds)
                for e in client.list(collection(api, kind))
            ]

        settled(
            listed,
            lambda found: any(
                each["status"]["phase"] == "Bound" for each in found if each["kind"] == "PersistentVolume"
            ),
        )
        snapshot, count = listed(), sum(each["kind"] == "Pod" for each in objects)
        plane.start_scheduler()
        settled(lambda: placed(client), lambda found: len(found) == count)
        Path(output).write_text(json.dumps({"snapshot": snapshot, "placed": placed(client)}))


def settled(read, is_complete):
    last, deadline = None, time.monotonic() + 300
    while (now := read()) != last or not is_complete(now):
        assert time.monotonic() < deadline, "the cluster does not come to rest"
        last = now
        time.sleep(6)


@pytest.fixture(scope="module")
def real(tmp_path_factory):
    output = tmp_path_factory.mktemp("real") / "recording.json"
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("PYTHONPATH", str(ROOT))
        assert run_isolated([[sys.executable, __file__, str(output)]])
    return json.loads(output.read_text())


@pytest.mark.parametrize("form", ["manifests", "snapshot"])
def test_the_same_pods_get_nodes(form, real, tmp_path):
    results, wrong = Counter(), []
    for trial in map(Trial, range(TRIALS)):
        objects = trial.objects if form == "manifests" else list(map(redact, filter(trial.owns, real["snapshot"])))
        cluster = load(written(tmp_path / "c.json", objects)).cluster
        nodes = {name: real["placed"][f"{trial.name}/{name}"] for name in trial.pods}
        count, predicted = sum(map(bool, nodes.values())), len(gangproof.schedule(cluster).placement.admitted)
        effects = Effect(0)
        for each in cluster.caveats:
            effects |= each.effects
        is_doubted = Effect.BLOCKS in effects if predicted > count else Effect.ADMITS in effects
        allowed = {
            (a.name, n.name)
            for a in cluster.applications
            for n in cluster.nodes
            if n.admits(a.task_groups[0].constraints)
        }
        strays = {(f"{trial.name}/{name}", node) for name, node in nodes.items() if node} - allowed
        if strays or (predicted != count and not is_doubted):
            wrong.append((trial.name, [each.__name__ for each in trial.kinds], predicted, count, strays))
        outcome = "none" if not count else "all" if count == len(nodes) else "some"
        results["unknown" if effects & (Effect.BLOCKS | Effect.ADMITS) else outcome] += 1
    print(form, dict(results))
    assert wrong == []
    assert min(results[each] for each in ("none", "some", "all")) >= 5
    assert results["unknown"] < TRIALS // 5


def test_the_scheduler_parts_the_pods_of_a_read_write_once_claim(real):
    assert {real["placed"][f"default/{name}"] for name in "ab"} == {"once-1", "once-2"}


def test_the_refused_claims_get_no_node(real):
    assert [real["placed"][f"default/{name}"] for name in ("modes", "many")] == ["", ""]


if __name__ == "__main__":
    record(sys.argv[1])
