"""Volumes and DRA devices under every scheduler, in manifests and in snapshots."""

import json

import pytest
import yaml

import gangproof
from gangproof.cli import run
from gangproof.review.snapshots.anonymize import anonymize
from gangproof.review.snapshots.redact import redact, redacting
from reference.manifests import load, to_native
from reference.parsing.pruning import REMOVED
from tests.helpers.gangproof.claim_objects import (
    DISK,
    DRA,
    FROM_TEMPLATE,
    HOST,
    MANY,
    STORAGE,
    ZONE,
    allocated_claim,
    bound,
    claim,
    claim_spec,
    claim_template,
    csi_node,
    device_class,
    device_request,
    device_slice,
    ephemeral,
    machine,
    mounting,
    storage_class,
    stored,
    volume,
)
from tests.helpers.gangproof.review_objects import (
    as_snapshot,
    obj,
    pod,
    queue,
    spec,
    volcano_job,
    written,
    yunikorn_conf,
)

KUEUE = "kueue.x-k8s.io/v1beta2"
SYSTEMS = ("kubernetes", "volcano", "kueue", "yunikorn")
NODES = [machine("n1", "a"), machine("n2", "b")]
STATIC = storage_class(provisioner="kubernetes.io/no-provisioner")
NFS = {"nfs": {"server": "files", "path": "/"}}
ATTACHING = obj(STORAGE, "CSIDriver", DISK, spec={})
GPUS = [device_class(), device_slice("n1", 4), device_slice("n2", 4)]


def kueue_queues(*flavors, **quotas):
    amounts = [{"name": name, "nominalQuota": n} for name, n in {"cpu": 99, **quotas}.items()]
    flavors = flavors or [obj(KUEUE, "ResourceFlavor", "any")]
    group = {
        "coveredResources": ["cpu", *quotas],
        "flavors": [{"name": f["metadata"]["name"], "resources": amounts} for f in flavors],
    }
    queues = obj(KUEUE, "ClusterQueue", "cq", spec={"namespaceSelector": {}, "resourceGroups": [group]})
    return [*flavors, queues, obj(KUEUE, "LocalQueue", "lq", spec={"clusterQueue": "cq"})]


def job(count, labels=None, metadata=None, name="g", **more):
    template = {"metadata": metadata or {}, "spec": spec(restartPolicy="Never") | more}
    sizes = {"parallelism": count, "completions": count, "completionMode": "Indexed"}
    return obj("batch/v1", "Job", name, {"labels": labels or {}}, spec={**sizes, "template": template})


def queued(count, **more):
    return job(count, {"kueue.x-k8s.io/queue-name": "lq"}, **more)


def gang(system, count, **more):
    """A gang of pods with one CPU each, and its queue."""
    if system == "volcano":
        return [queue("a"), volcano_job("g", count, **more)]
    if system == "kueue":
        return [*kueue_queues(), queued(count, **more)]
    if system == "yunikorn":
        labels = {"labels": {"applicationId": "g", "queue": "root.a"}}
        return [yunikorn_conf(a=99), job(count, metadata=labels, schedulerName="yunikorn", **more)]
    group = obj("scheduling.k8s.io/v1beta1", "PodGroup", "g", spec={"schedulingPolicy": {"gang": {"minCount": count}}})
    return [group, job(count, schedulingGroup={"podGroupName": "g"}, **more)]


@pytest.fixture
def answer(tmp_path):
    """Return "starts" or the worst outlook. The same objects in an anonymized snapshot must give the same."""

    def outlook(objects, is_snapshot):
        file = written(tmp_path / "cluster.json", objects)
        report = gangproof.explain_pending(as_snapshot(file) if is_snapshot else file)
        assert report.pending or report.starting
        return min((each.outlook.value for each in report.pending), default="starts")

    def both(*objects, is_snapshot=False):
        flat = [each for item in objects for each in (item if isinstance(item, list) else [item])]
        found = outlook(flat, is_snapshot)
        assert outlook(anonymize({"all": list(filter(None, map(redact, flat)))})["all"], is_snapshot) == found
        return found

    return both


def holder(node, **more):
    return pod(f"holder-{node}", "ReplicaSet", nodeName=node, **more)


ALONE = {"app": "g"}
RESERVED = {"name": "data", "namespace": "default"}
MANUAL = storage_class(mode="Immediate", provisioner="kubernetes.io/no-provisioner")
NO_DRIVER = [csi_node(name, driver="other") for name in ("n1", "n2")]
VOLUMES = {
    "a reserved volume": (1, mounting("data"), [claim(), MANUAL, stored(volume("v", claimRef=RESERVED))], "starts"),
    "a reserved volume with other modes": (
        1,
        mounting("data"),
        [claim(mode=MANY), MANUAL, stored(volume("v", claimRef=RESERVED))],
        "external",
    ),
    "a late reserved volume with other modes": (
        1,
        mounting("data"),
        [claim(mode=MANY), storage_class(), volume("v", claimRef=RESERVED)],
        "unknown",
    ),
    "a volume of an earlier claim": (
        1,
        mounting("data"),
        [claim(), MANUAL, stored(volume("v", claimRef=RESERVED | {"uid": "old"}))],
        "external",
    ),
    "a new claim without its driver": (1, mounting("data"), [claim(), storage_class(), NO_DRIVER], "unknown"),
    "a bound claim without its driver": (1, mounting("data"), [bound(), NO_DRIVER], "unknown"),
    "a provisioner that needs no driver": (
        1,
        mounting("data"),
        [claim(), storage_class(provisioner="example.com/nfs"), NO_DRIVER],
        "starts",
    ),
    "a bound disk": (1, mounting("data"), [bound(), csi_node("n1", 25), csi_node("n2", 25)], "starts"),
    "a zone with room": (4, mounting("data"), bound(zones="b", mode=MANY), "starts"),
    "a zone without nodes": (1, mounting("data"), bound(zones="c"), "never"),
    "a disk on the only node of its zone": (4, mounting("data"), bound(zones="b"), "starts"),
    "a new claim": (1, mounting("data"), [claim(), storage_class()], "starts"),
    "the default class": (1, mounting("data"), [claim(of_class=None), storage_class(is_default=True)], "starts"),
    "no default class": (1, mounting("data"), [claim(of_class=None), storage_class()], "unknown"),
    "a class of other zones": (1, mounting("data"), [claim(), storage_class(zones="c")], "never"),
    "a class that is not in the input": (1, mounting("data"), [claim()], "unknown"),
    "a class that does not exist": (1, mounting("data"), [claim(), stored(storage_class("other"))], "external"),
    "a disk in any zone": (1, mounting("data"), [claim(), storage_class(mode="Immediate")], "unknown"),
    "a disk in one zone": (1, mounting("data"), [claim(), storage_class(mode="Immediate", zones="a")], "starts"),
    "new shared files": (8, mounting("data"), [claim(mode=MANY), storage_class(mode="Immediate")], "starts"),
    "shared files on block storage": (
        1,
        mounting("data"),
        [claim(mode=MANY), storage_class(provisioner="ebs.csi.aws.com")],
        "unknown",
    ),
    "a static volume": (1, mounting("data"), [claim(), volume("v", source=NFS)], "starts"),
    "a static volume out of reach": (1, mounting("data"), [claim(), STATIC, volume("v", "c")], "never"),
    "a static volume that is too small": (
        1,
        mounting("data"),
        [claim(), STATIC, stored(volume("v", size=1))],
        "external",
    ),
    "two claims for one volume": (1, mounting("data"), [claim(), claim("other"), volume("v")], "unknown"),
    "ephemeral volumes": (8, ephemeral(), [storage_class()], "starts"),
    "a claim that is not in the input": (1, mounting("data"), [], "unknown"),
    "a scheduler may part the pods of a disk": (2, mounting("data"), [ATTACHING, bound()], "unknown"),
    "nothing attaches NFS": (8, mounting("data"), bound(source=NFS), "starts"),
    "a driver that does not attach": (
        8,
        mounting("data"),
        [bound(), obj(STORAGE, "CSIDriver", DISK, spec={"attachRequired": False})],
        "starts",
    ),
    "a node without the driver": (
        1,
        mounting("data"),
        [bound(), csi_node("n1"), csi_node("n2", driver="other")],
        "unknown",
    ),
    "attachments up to the limit": (4, ephemeral(), [storage_class(), csi_node("n1", 2), csi_node("n2", 2)], "starts"),
    "a service has the last attachment": (
        1,
        mounting("data"),
        [bound(zones="a"), bound("old"), holder("n1", **mounting("old")), csi_node("n1", 1)],
        "never",
    ),
    "a service has the disk and its node": (
        1,
        mounting("data"),
        [ATTACHING, bound(), holder("n1", overhead={"cpu": "3"}, **mounting("data"))],
        "never",
    ),
    "a full storage quota": (
        1,
        mounting("data"),
        [claim(), storage_class(), obj("v1", "ResourceQuota", "q", spec={"hard": {"requests.storage": "9Gi"}})],
        "unknown",
    ),
}
GANGS = {
    "a zone that is too small": (5, mounting("data"), bound(zones="b", mode=MANY), "never"),
    "a disk for more pods than a node holds": (5, mounting("data"), [ATTACHING, bound()], "never"),
    "a driver that may not attach": (5, mounting("data"), bound(), "unknown"),
    "a provisioner that may not attach": (
        5,
        mounting("data"),
        [claim(), storage_class(provisioner="example.com/nfs")],
        "unknown",
    ),
    "ephemeral volumes in one zone": (5, ephemeral(), [storage_class(zones="a")], "never"),
    "attachments above the limit": (5, ephemeral(), [storage_class(), csi_node("n1", 2), csi_node("n2", 2)], "never"),
}
ONLY_IN_SNAPSHOTS = (
    "a volume of an earlier claim",
    "a class that does not exist",
    "a reserved volume with other modes",
    "a static volume that is too small",
)
"""Another list may have left out the class or a volume that fits."""


def flat(objects):
    return [each for item in objects for each in (item if isinstance(item, list) else [item])]


@pytest.mark.extended(cases=40)
@pytest.mark.parametrize(
    ("system", "case"), [(s, c) for s in SYSTEMS for c in (*VOLUMES, *GANGS) if s != "yunikorn" or c in VOLUMES]
)
def test_volumes(system, case, answer):
    count, mounts, objects, expected = (VOLUMES | GANGS)[case]
    assert (
        answer(NODES, flat(objects), gang(system, count, **mounts), is_snapshot=case in ONLY_IN_SNAPSHOTS) == expected
    )


@pytest.mark.parametrize(
    ("objects", "expected"), [(bound(mode=MANY), "starts"), ([csi_node("n1", 1), storage_class()], "unknown")]
)
def test_a_gang_with_placeholders(objects, expected, answer):
    groups = json.dumps([{"name": "w", "minMember": 2, "minResource": {"cpu": "1"}}])
    notes = {"yunikorn.apache.org/task-groups": groups, "yunikorn.apache.org/task-group-name": "w"}
    metadata = {"labels": {"applicationId": "g", "queue": "root.a"}, "annotations": notes}
    mounts = mounting("data") if expected == "starts" else ephemeral()
    assert (
        answer(NODES, objects, yunikorn_conf(a=9), job(2, metadata=metadata, schedulerName="yunikorn", **mounts))
        == expected
    )


def test_pods_that_keep_together_may_share_a_disk(answer):
    term = {"topologyKey": HOST, "labelSelector": {"matchLabels": ALONE}}
    affinity = {"podAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}
    assert answer(NODES, bound(), job(2, metadata={"labels": ALONE}, affinity=affinity, **mounting("data"))) == "starts"


def test_the_solver_puts_the_pods_of_a_disk_on_one_node(tmp_path):
    nodes = [machine("n1", cpu=2), machine("n2", cpu=3), machine("n3", cpu=2)]
    for each in nodes:
        del each["metadata"]["labels"]
    path = written(tmp_path / "c.json", [nodes, ATTACHING, bound(), gang("volcano", 3, **mounting("data"))])
    assert [(each.node, each.count) for each in gangproof.place(path).placement.assignments] == [("n2", 3)]


@pytest.mark.parametrize("is_doubted", [True, False])
def test_pods_that_wait_for_a_disk_may_hold_the_room_of_others(is_doubted, tmp_path):
    nodes = [machine(f"n{i}", cpu=4) for i in range(2 if is_doubted else 3)]
    objects = [nodes, ATTACHING, bound(), gang("volcano", 5, **mounting("data")), volcano_job("other", 4)]
    pending = {
        each.gang: each.outlook.value
        for each in gangproof.explain_pending(written(tmp_path / "c.json", objects)).pending
    }
    assert pending == {"default/g": "never"} | ({"default/other": "unknown"} if is_doubted else {})


@pytest.mark.parametrize(
    ("system", "expected"), [("volcano", "unknown"), ("kubernetes", "unknown"), ("kueue", "starts")]
)
def test_a_gang_scheduler_offers_one_node_until_a_shared_claim_is_bound(system, expected, answer):
    assert answer(NODES, claim(mode=MANY), storage_class(), gang(system, 8, **mounting("data"))) == expected


@pytest.mark.parametrize(("zones", "expected"), [("a", "starts"), ("b", "never")])
def test_kueue_takes_the_first_flavor_wherever_the_volume_is(zones, expected, answer):
    flavors = [obj(KUEUE, "ResourceFlavor", zone, spec={"nodeLabels": {ZONE: zone}}) for zone in "ab"]
    assert answer(NODES, bound(zones=zones), kueue_queues(*flavors), queued(1, **mounting("data"))) == expected


@pytest.mark.parametrize(("count", "expected"), [(4, "starts"), (5, "never")])
def test_a_workload_without_its_job(count, expected, answer):
    pod_set = {"name": "main", "count": count, "template": {"spec": spec(**mounting("data"))}}
    workload = obj(KUEUE, "Workload", "w", spec={"queueName": "lq", "podSets": [pod_set]})
    assert answer(NODES, bound(zones="a", mode=MANY), kueue_queues(), workload) == expected


def test_a_manifest_does_not_undo_a_binding(answer):
    assert answer(NODES, bound(zones="c"), claim(), storage_class(), job(1, **mounting("data"))) == "never"


@pytest.mark.parametrize(
    ("kept", "expected"), [({}, "starts"), ({0: "c", 1: "c"}, "never"), ({0: "c"}, "unknown"), ({7: "c"}, "starts")]
)
def test_a_stateful_set_gets_its_old_claims_back(kept, expected, answer):
    templates = [{"metadata": {"name": "data"}, "spec": claim_spec()}]
    own = {
        "replicas": 2,
        "podManagementPolicy": "Parallel",
        "volumeClaimTemplates": templates,
        "template": {"spec": spec()},
    }
    old = flat(bound(f"data-db-{i}", zones) for i, zones in kept.items())
    assert answer(NODES, storage_class(), old, obj("apps/v1", "StatefulSet", "db", spec=own)) == expected


@pytest.mark.parametrize(
    ("stated", "expected"),
    [({"volumeClaimName": "data"}, "never"), ({"volumeClaim": claim_spec(MANY)}, "starts"), (None, "unknown")],
)
def test_the_volumes_of_a_volcano_job(stated, expected, answer):
    *others, own = gang("volcano", 5)
    own["spec"]["volumes"] = [stated] if stated else REMOVED
    assert answer(NODES, ATTACHING, bound(), storage_class(mode="Immediate"), others, own) == expected


def test_spark_mounts_a_volume_only_where_it_is_asked_to(tmp_path):
    options = {"claimName": "OnDemand", "storageClass": "disk", "sizeLimit": "1Gi"}
    conf = {f"spark.kubernetes.executor.volumes.persistentVolumeClaim.d.options.{k}": v for k, v in options.items()}
    own = {"driver": {"volumeMounts": [{"name": "data"}]}, "executor": {"instances": 2}, "sparkConf": conf}
    app = obj("sparkoperator.k8s.io/v1beta2", "SparkApplication", "s", spec=own | mounting("data"))
    cluster = load(
        written(tmp_path / "c.json", [NODES, bound(zones="a"), storage_class(zones="b"), redact(app)])
    ).cluster
    groups = [group for each in cluster.gangs().values() for group in each.definition.task_groups]
    found = {
        (g.neighbours.label_map["spark-role"], n.name) for g in groups for n in cluster.nodes if n.admits(g.constraints)
    }
    assert found == {("driver", "n1"), ("executor", "n2")}


@pytest.mark.parametrize(("sizes", "expected"), [([20], "starts"), ([15], "unknown"), ([5], "never"), ([], "unknown")])
def test_published_capacity(sizes, expected, answer):
    driver = obj(STORAGE, "CSIDriver", DISK, spec={"storageCapacity": True})
    segment = {"storageClassName": "disk", "nodeTopology": {"matchLabels": {ZONE: "a"}}}
    published = [obj(STORAGE, "CSIStorageCapacity", "c", capacity=f"{size}Gi", **segment) for size in sizes]
    assert answer(NODES, driver, storage_class(), published, job(2, **ephemeral())) == expected


def test_the_reason_names_the_missing_claim_and_what_to_add(tmp_path):
    [found] = gangproof.explain_pending(written(tmp_path / "c.json", [NODES, job(1, **mounting("data"))])).pending
    assert all(each in found.reason for each in ("default/data", "kubectl get pvc"))
    assert "starts now" in found.advice


@pytest.mark.parametrize(("mounts", "expected"), [(mounting("data"), ["unknown"]), ({}, [])])
def test_a_snapshot_that_may_not_list_csi_nodes(mounts, expected, tmp_path):
    metadata = {"gangproof.dev/not-collected": {"csinodes.storage.k8s.io": "Forbidden"}}
    (path := tmp_path / "c.json").write_text(
        json.dumps({"kind": "List", "metadata": metadata, "items": [*NODES, *bound(), job(1, **mounts)]})
    )
    assert [each.outlook.value for each in gangproof.explain_pending(path).pending] == expected


@pytest.mark.parametrize("stated", [{"resourceClaims": [REMOVED]}, {"volumes": [{"name": "v", "ephemeral": REMOVED}]}])
def test_what_an_older_snapshot_has_removed_is_unknown(stated, answer):
    assert answer(NODES, GPUS, job(1, **stated)) == "unknown"


def kueue_configuration(release="", *classes, name="example.com/gpu"):
    mappings = [{"name": name, "deviceClassNames": list(classes)}] if classes else []
    own = {
        "apiVersion": "config.kueue.x-k8s.io/v1beta2",
        "kind": "Configuration",
        "resources": {"deviceClassMappings": mappings},
    }
    labels = {"app.kubernetes.io/name": "kueue", "app.kubernetes.io/version": release} if release else {}
    return obj(
        "v1",
        "ConfigMap",
        "kueue-manager-config",
        {"labels": labels},
        data={"controller_manager_config.yaml": yaml.safe_dump(own)},
    )


def using(name):
    return {"resourceClaims": [{"name": "gpu", "resourceClaimName": name}]}


def selecting(*models, expression="device.attributes['gpu.example.com'].model.startsWith('h')", **more):
    slices = [device_slice(f"n{i}", len(own.split())) for i, own in enumerate(models, 1)]
    for each, own in zip(slices, models, strict=True):
        for device, model in zip(each["spec"]["devices"], own.split(), strict=True):
            device["attributes"] = {"model": {"string": model}, "serial": {"string": "hunter2"}}
    return [device_class(), *slices, claim_template(selectors=[{"cel": {"expression": expression}}], **more)]


def taint_rule(effect="NoSchedule", **selector):
    return obj(DRA, "DeviceTaintRule", "r", spec={"deviceSelector": selector, "taint": {"key": "k", "effect": effect}})


SELECTORS = [{"cel": {"expression": "device.capacity['gpu.example.com'].memory > quantity('1Gi')"}}]
DEVICES = {
    "they fit": (2, [*GPUS, claim_template(4)], "starts"),
    "the default count is 1": (8, [*GPUS, claim_template()], "starts"),
    "too many in all": (3, [*GPUS, claim_template(3)], "never"),
    "too many for a node": (1, [*GPUS, claim_template(5)], "never"),
    "all of a node": (3, [*GPUS, claim_template(allocationMode="All")], "never"),
    "a service has some": (
        2,
        [*GPUS, claim_template(4), allocated_claim("c", "n1", 1), holder("n1", **using("c"))],
        "never",
    ),
    "a service leaves enough": (
        2,
        [*GPUS, claim_template(3), allocated_claim("c", "n1", 1), holder("n1", **using("c"))],
        "starts",
    ),
    "a job has some": (
        2,
        [
            *GPUS,
            claim_template(4),
            allocated_claim("c", "n1", 1),
            pod("p", "Job", nodeName="n1", restartPolicy="Never", **using("c")),
        ],
        "wait",
    ),
    "a claim without a pod has some": (2, [*GPUS, claim_template(4), allocated_claim("c", "n1", 1)], "unknown"),
    "the claim of a running pod is missing": (2, [*GPUS, claim_template(4), holder("n1", **using("c"))], "unknown"),
    "selectors": (1, [*GPUS, claim_template(selectors=SELECTORS)], "unknown"),
    "selectors only narrow the choice": (1, [*GPUS, claim_template(5, selectors=SELECTORS)], "never"),
    "the selector of the class": (1, [device_class(expression="true"), *GPUS[1:], claim_template()], "starts"),
    "a class whose selector fails": (1, [device_class(expression="f()"), *GPUS[1:], claim_template()], "unknown"),
    "a selection of nodes": (2, selecting("h100 h100", "a100 a100"), "starts"),
    "too few selected nodes": (3, selecting("h100 h100", "a100 a100"), "never"),
    "a selection on each node": (2, selecting("h100 a100", "a100 h200"), "starts"),
    "too few selected devices": (3, selecting("h100 a100", "a100 h200"), "never"),
    "all selected devices": (2, selecting("h100 a100", "h200", allocationMode="All"), "starts"),
    "an empty selection": (1, selecting("a100", "a100"), "never"),
    "another claim may take a selected device": (
        2,
        [
            *selecting("h100 a100", "a100 h200"),
            obj(DRA, "ResourceClaim", "c", spec=device_request()),
            pod("p", **using("c")),
        ],
        "unknown",
    ),
    "the largest claim": (1, [GPUS[0], device_slice("n1", 40), claim_template(32)], "starts"),
    "a claim above the limit": (1, [GPUS[0], device_slice("n1", 40), claim_template(33)], "external"),
    "all of too many": (1, [GPUS[0], device_slice("n1", 40), claim_template(allocationMode="All")], "external"),
    "a taint rule": (2, [*GPUS, claim_template(4), taint_rule(pool="n1")], "unknown"),
    "a taint rule for all devices": (2, [*GPUS, claim_template(4), taint_rule()], "unknown"),
    "a taint rule for another driver": (2, [*GPUS, claim_template(4), taint_rule(driver="nic.example.com")], "starts"),
    "a taint rule without an effect": (2, [*GPUS, claim_template(4), taint_rule("None")], "starts"),
    "no template": (1, GPUS, "unknown"),
    "no class": (1, [*GPUS[1:], claim_template()], "unknown"),
    "no slices": (1, [GPUS[0], claim_template()], "unknown"),
    "a quota": (
        2,
        [
            *GPUS,
            claim_template(),
            obj("v1", "ResourceQuota", "q", spec={"hard": {"gpu.example.com.deviceclass.resource.k8s.io/devices": 1}}),
        ],
        "unknown",
    ),
}


@pytest.mark.extended(cases=29)
@pytest.mark.parametrize("case", DEVICES)
@pytest.mark.parametrize("system", SYSTEMS[:3])
def test_devices(system, case, answer):
    count, objects, expected = DEVICES[case]
    settings = [kueue_configuration("v0.17.0")] * (system == "kueue")
    assert answer(NODES, objects, settings, gang(system, count, **FROM_TEMPLATE)) == expected


@pytest.mark.parametrize(
    ("test", "expected"),
    [("model == 'h100' // hunter2", "starts"), ("exists(name, name.startsWith('ser'))", "unknown")],
)
def test_a_snapshot_keeps_only_the_attributes_that_selectors_name(test, expected, answer):
    objects = selecting("h100", "a100", expression=f"device.attributes['gpu.example.com'].{test}")
    assert answer(NODES, objects, job(1, **FROM_TEMPLATE)) == "starts"
    with redacting() as add:
        kept = list(map(add, objects))
    assert "hunter2" not in json.dumps(kept)
    assert "h100" not in json.dumps(anonymize({"all": kept}))
    assert answer(NODES, kept, job(1, **FROM_TEMPLATE)) == expected


@pytest.mark.parametrize("expression", ["has({}.serial)", "'serial' in {}", "{}.?serial.hasValue()", "{}.serial != ''"])
def test_a_new_selector_may_need_what_a_snapshot_has_dropped(expression, tmp_path):
    *objects, template = selecting("h100", expression=expression.format("device.attributes['gpu.example.com']"))
    with redacting() as add:
        items = [add(stored(each)) for each in (*NODES, *objects)]
    metadata = {"gangproof.dev/taken-at": "2026-01-01T00:00:00Z"}
    (path := tmp_path / "c.json").write_text(json.dumps({"kind": "List", "metadata": metadata, "items": items}))
    new = written(tmp_path / "new.json", [template, job(1, **FROM_TEMPLATE)])
    assert [each.outlook.value for each in gangproof.explain_pending([path, new]).pending] == ["unknown"]


def test_yunikorn_allocates_no_devices(answer):
    assert answer(NODES, GPUS, claim_template(), gang("yunikorn", 1, **FROM_TEMPLATE)) == "unknown"


@pytest.mark.parametrize(
    ("configuration", "quota", "expected"),
    [
        (kueue_configuration("v0.18.3", "gpu.example.com"), 8, "starts"),
        (kueue_configuration("v0.18.3", "gpu.example.com"), 7, "never"),
        (kueue_configuration("", "gpu.example.com"), 7, "never"),
        (kueue_configuration("v0.18.3", "other.example.com"), 8, "external"),
        (kueue_configuration("v0.18.3"), 8, "external"),
        (kueue_configuration("v0.17.0", "gpu.example.com"), 0, "starts"),
        (kueue_configuration(), 8, "unknown"),
    ],
)
def test_kueue_charges_the_devices_of_mapped_classes(configuration, quota, expected, answer):
    queues = kueue_queues(**{"example.com/gpu": quota})
    assert answer(NODES, GPUS, claim_template(4), configuration, queues, queued(2, **FROM_TEMPLATE)) == expected


@pytest.mark.parametrize(("count", "expected"), [(3, "starts"), (4, "never")])
def test_claims_and_the_extended_resource_take_the_same_devices(count, expected, answer):
    objects = [device_class(extendedResourceName="example.com/gpu"), *GPUS[1:], claim_template(count)]
    running = holder("n1", containers=[{"name": "c", "resources": {"limits": {"example.com/gpu": 1}}}])
    assert answer(NODES, objects, running, gang("kubernetes", 2, **FROM_TEMPLATE)) == expected


@pytest.mark.parametrize("resource", ["example.com/gpu", "deviceclass.resource.kubernetes.io/gpu.example.com"])
@pytest.mark.parametrize(("expression", "expected"), [(None, "starts"), ("true", "starts"), ("f()", "unknown")])
def test_a_class_as_an_extended_resource(resource, expression, expected, answer):
    own = device_class(expression=expression, extendedResourceName="example.com/gpu")
    containers = [{"name": "c", "resources": {"limits": {resource: 4}}}]
    assert answer(NODES, own, GPUS[1:], gang("kubernetes", 2, containers=containers)) == expected


@pytest.mark.parametrize(
    ("switch", "tag", "expected"),
    [
        (True, "latest", "starts"),
        (False, "latest", "unknown"),
        (False, "v1.14.2", "unknown"),
        (False, "v1.15.0", "starts"),
    ],
)
def test_volcano_has_a_switch_for_devices(switch, tag, expected, answer):
    plugins = [
        {"name": "gang"},
        {"name": "predicates", "arguments": {"predicate.DynamicResourceAllocationEnable": switch}},
    ]
    data = {"volcano-scheduler.conf": yaml.safe_dump({"actions": "enqueue, allocate", "tiers": [{"plugins": plugins}]})}
    settings = obj("v1", "ConfigMap", "volcano-scheduler-configmap", data=data)
    scheduler = holder(NODES[0]["metadata"]["name"])
    scheduler["spec"]["containers"] = [{"name": "c", "image": f"volcanosh/vc-scheduler:{tag}"}]
    assert answer(NODES, GPUS, claim_template(), settings, scheduler, gang("volcano", 2, **FROM_TEMPLATE)) == expected


@pytest.mark.parametrize(("zones", "expected"), [("ab", "starts"), ("b", "unknown")])
def test_kueue_chooses_a_domain_wherever_the_volume_is(zones, expected, answer):
    topology = obj(KUEUE, "Topology", "t", spec={"levels": [{"nodeLabel": HOST}]})
    flavor = obj(KUEUE, "ResourceFlavor", "f", spec={"topologyName": "t", "nodeLabels": {"pool": "p"}})
    nodes = [machine("n1", "a", pool="p"), machine("n2", "b", cpu=8, pool="p")]
    found = answer(nodes, bound(zones=zones), topology, kueue_queues(flavor), queued(1, **mounting("data")))
    assert found == expected


def test_the_scheduler_does_not_count_a_static_volume_before_it_is_bound(answer):
    running = [*bound("old"), holder("n1", **mounting("old")), csi_node("n1", 1)]
    assert answer(NODES, running, STATIC, volume("v", "a"), claim(), job(1, **mounting("data"))) == "unknown"


def test_no_pod_is_evicted_for_a_device(answer):
    running = [allocated_claim("c", "n1", 4), holder("n1", **using("c"))]
    assert answer(NODES[0], GPUS[:2], claim_template(), running, job(1, priority=9, **FROM_TEMPLATE)) == "unknown"


def test_a_copy_of_a_node_has_its_devices(tmp_path, capsys):
    path = written(tmp_path / "c.json", [NODES, GPUS, claim_template(4), gang("volcano", 3, **FROM_TEMPLATE)])
    assert run(["what-if", str(path), "--gang", "g", "--add-nodes", "1", "n1", "--json"]) == 0
    assert [len(each["nodes"]) for each in json.loads(capsys.readouterr().out)["gangs"]] == [3]


@pytest.mark.extended(cases=2)
@pytest.mark.parametrize("system", SYSTEMS)
def test_every_command_takes_claims(system, tmp_path, capsys):
    objects = [NODES, GPUS, claim_template(), storage_class(), bound(zones="ab"), csi_node("n1", 3), csi_node("n2", 3)]
    if system == "kueue":
        objects += [kueue_configuration("v0.18.3", "gpu.example.com"), *kueue_queues(**{"example.com/gpu": 8})]
    mounts = {"volumes": [*mounting("data")["volumes"], *ephemeral()["volumes"]], **FROM_TEMPLATE}
    own = gang(system, 2, **mounts)
    path = written(tmp_path / "c.json", [*objects, own[-1:] if system == "kueue" else own])
    cluster = load(path).cluster
    (native := tmp_path / "native.json").write_text(json.dumps(to_native(cluster)))
    assert load(native).cluster == cluster
    for command in (["schedule"], ["compare"], ["simulate"], ["what-if", "--gang", "g"], ["lint"]):
        assert run([*command, str(path), "--json"]) in (0, 1, 3), capsys.readouterr().err
    assert run(["review", str(path), "-o", str(tmp_path / "report.html")]) in (1, 3)
