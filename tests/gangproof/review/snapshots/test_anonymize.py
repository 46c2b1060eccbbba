"""`--anonymize` changes the names and nothing else."""

import copy
import json
import re
from typing import Any

import pytest
import yaml
from hypothesis import given
from hypothesis import strategies as st

from gangproof.review.snapshots import Snapshot
from gangproof.review.snapshots.redact import redact
from reference.cluster import Cluster
from tests.helpers.gangproof.live_objects import make
from tests.helpers.gangproof.sample_clusters import ROOT, read, samples


def anonymized(objects: list[dict[str, Any]]) -> list[dict[str, Any]]:
    return Snapshot({"all": list(filter(None, map(redact, objects)))}).anonymized().objects["all"]


def outline(cluster: Cluster) -> list[Any]:
    """Describe a cluster by positions in the order of names."""
    queues, nodes = [each.name for each in cluster.queues], sorted(cluster.nodes, key=lambda node: node.name)
    gangs = [
        (
            (each.state, each.minimum, each.lifetime, each.hold and each.hold.code, each.definition.submitted),
            (each.definition.priority, each.definition.queue in queues and queues.index(each.definition.queue)),
            [
                (group.min_member, sorted(group.pod_resource.values()), [n.admits(group.constraints) for n in nodes])
                for group in each.definition.task_groups
            ],
        )
        for _, each in sorted(cluster.gangs().items())
    ]
    return [gangs, [sorted(each.maximum.values()) for each in cluster.queues], len(cluster.caveats)]


@pytest.mark.extended
def test_the_cluster_is_the_same_but_for_its_names() -> None:
    for name, (objects, system) in samples().items():
        assert outline(read(anonymized(objects), system)) == outline(read(objects, system)), name


def test_no_name_survives() -> None:
    text = json.dumps(anonymized(samples()["every kind for kueue"][0]))
    names = "acme billing payroll finance alice analysts quants zurich cruncher gold blue ledger urgent 7700 20-30 fpga"
    assert re.findall(names.replace(" ", "|"), text, re.IGNORECASE) == []


def with_private_types(objects: list[dict[str, Any]]) -> list[dict[str, Any]]:
    objects = copy.deepcopy(objects)
    by_name = {each["metadata"]["name"]: each for each in objects if each["kind"] != "CSINode"}
    pod, node = by_name["billing-0"], by_name["ip-10-20-30-40.acme.internal"]
    pod["status"]["conditions"] += [{"type": "target-health.elbv2.k8s.aws/k8s-acmens-acmesvc-1f", "status": "True"}]
    pod["metadata"]["ownerReferences"][0]["apiVersion"] = "ml.acmecorp.com/v1"
    node["status"]["conditions"] = [{"type": "AcmeDiskProblem", "status": "False", "reason": "AcmeDiskIsFine"}]
    node["status"]["allocatable"]["acmetoken"] = "1"
    node["metadata"]["labels"]["feature.node.kubernetes.io/acme-driver"] = "true"
    by_name["portal"]["spec"]["template"] = {
        "spec": {"containers": [{"resources": {"limits": {"deviceclass.resource.kubernetes.io/acmeclass": "1"}}}]}
    }
    by_name["accelerator"]["metadata"]["name"] = "acmeclass"
    by_name["bundle"]["spec"]["components"][2]["template"]["apiVersion"] = "ml.acmecorp.com/v1"
    keys = (
        "acmegold.storageclass.storage.k8s.io/requests.storage acmeclass.deviceclass.resource.k8s.io/devices "
        "count/acmetrainers.ml.acmecorp.com count/workloads.acmecorp.com count/podgroups.scheduling.volcano.sh "
        "count/workloads.kueue.x-k8s.io count/jobs.batch services services.nodeports count/configmaps secrets"
    )
    del by_name["budget"]["spec"]["scopeSelector"]  # with a scope, it would count only pods
    by_name["budget"]["spec"]["hard"] |= dict.fromkeys(keys.split(), "1")
    by_name["budget"]["status"]["used"] |= dict.fromkeys(keys.split(), "1")
    for name, old, new in (
        ("yunikorn-configs", "queues.yaml", "acme.yaml"),
        ("scheduler-config", "config.yaml", "acme.yaml"),
        ("volcano-scheduler-configmap", "volcano-scheduler.conf", "volcano-scheduler-acme.conf"),
    ):
        by_name[name]["data"][new] = by_name[name]["data"].pop(old)
    by_name["yunikorn-configs"]["data"]["service.policyGroup"] = "acme"
    kueue, key = by_name["kueue-manager-config"]["data"], "controller_manager_config.yaml"
    kueue[key] = kueue[key].replace("[batch/job]", "[batch/job], externalFrameworks: [Sweep.v1.ml.acmecorp.com]")
    kueue[key] = kueue[key].replace("[acme.example/]", "[acme.example, ephemeral-]")
    return objects


@pytest.mark.extended(cases=2)
@pytest.mark.parametrize("name", [name for name in samples() if name.startswith("every kind")])
def test_no_name_survives_in_a_type_a_group_or_a_key(name: str) -> None:
    objects, system = with_private_types(samples()[name][0]), samples()[name][1]
    new = anonymized(objects)
    assert re.findall(r".{20}acme.{20}", json.dumps(new), re.IGNORECASE) == []
    expected = read(objects, system)
    assert name.endswith("yunikorn") or "object count" in {each.subject for each in expected.caveats}
    assert outline(read(new, system)) == outline(expected)


def with_unknown_keys(value: Any, parent: str = "") -> Any:
    """Add a private key to every mapping, also within the YAML and JSON of configurations and annotations."""
    if isinstance(value, list):
        return [with_unknown_keys(element) for element in value]
    if isinstance(value, str) and parent.endswith((".yaml", ".conf", "/task-groups", "/user.info")):
        return json.dumps(with_unknown_keys(yaml.safe_load(value)))
    if not isinstance(value, dict) or parent == "featureGates":  # Kueue starts only with its own gates
        return value
    planted = {key: with_unknown_keys(member, key) for key, member in value.items()}
    if parent == "annotations":
        planted["yunikorn.apache.org/schedulingPolicyParameters"] = "gangSchedulingStyle=Hard acme.key=acme"
    is_of_job_plugins = parent == "plugins" and all(isinstance(member, list) for member in value.values())
    return planted if is_of_job_plugins else planted | {"acme.key": ""}


@pytest.mark.parametrize("name", [name for name in samples() if name.startswith("every kind")])
def test_no_unknown_key_survives(name: str) -> None:
    text = json.dumps(anonymized(with_unknown_keys(samples()[name][0])))
    assert re.findall(r".{40}acme.{20}", text) == []
    assert "gangSchedulingStyle=Hard" in text


def test_the_keys_that_yunikorn_accepts_keep_their_names() -> None:
    """YuniKorn refuses a file with any other key, and so does the reader."""
    limits = [{"limit": "for acme", "users": ["alice"], "maxapplications": 1}]
    queues = {"checksum": "a1", "partitions": [{"name": "default", "queues": [{"name": "root", "limits": limits}]}]}
    config = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "yunikorn-configs"}}
    [new] = anonymized([config | {"data": {"queues.yaml": json.dumps(queues)}}])
    assert {"checksum", "limit"} <= set(re.findall(r"\w+", new["data"]["queues.yaml"]))


def test_every_condition_that_a_reader_looks_for_keeps_its_type() -> None:
    source = "".join(file.read_text() for file in (ROOT / "reference/manifests").rglob("*.py"))
    calls = re.findall(r'condition(?:\(|, \()((?:"\w+",? ?)+)\)', source)
    types = sorted(set(re.findall(r"\w+", " ".join(calls))))
    assert {"Finished", "FailureTarget"} <= set(types)
    [pod] = anonymized([make("v1", "Pod", "p", "ml", status={"conditions": [{"type": each} for each in types]})])
    assert [each["type"] for each in pod["status"]["conditions"]] == types


words = st.sampled_from(["master", "mast", "masters", "default", "0", "12", "1a"]) | st.text(
    "amz09", min_size=1, max_size=4
)


@pytest.mark.slow
@given(st.sets(st.lists(words, min_size=1, max_size=3).map("-".join), max_size=8))
def test_names_stay_distinct_and_in_order(names: set[str]) -> None:
    new = [each["metadata"]["name"] for each in anonymized([make("v1", "Node", name) for name in sorted(names)])]
    assert new == sorted(set(new))


def test_a_name_that_yaml_reads_as_a_number_is_replaced_like_any_other() -> None:
    account, user = 731905524816, 48151623
    limits = [{"users": [user], "maxapplications": 1_000_000}]
    root = {"name": "root", "queues": [{"name": account, "limits": limits}, {"name": 7}]}
    queues = yaml.safe_dump({"partitions": [{"name": "default", "queues": [root]}]})
    config = make("v1", "ConfigMap", "yunikorn-configs", "yunikorn", data={"queues.yaml": queues})
    new_config, namespace = anonymized([config, make("v1", "Namespace", str(account))])
    text = new_config["data"]["queues.yaml"]
    assert re.findall(f"{account}|{user}", text) == []
    of_account, short = yaml.safe_load(text)["partitions"][0]["queues"][0]["queues"]
    assert of_account["name"] == namespace["metadata"]["name"]
    assert of_account["limits"][0]["maxapplications"] == 1_000_000
    assert short["name"] == 7


@pytest.mark.parametrize("prefix", ["nvidia.com/gpu", "networking.gke.io", "aws.amazon", "rdma/hca", "rdma/h", "vpc."])
def test_kueue_excludes_the_same_resources(prefix: str) -> None:
    resources = (
        *("nvidia.com/gpu", "nvidia.com/gpumem", "nvidia.com/mlnxnics", "networking.gke.io.networks/gvnic-1"),
        *("aws.amazon.com/neuron", "rdma/hca_shared", "rdma/ib", "vpc.amazonaws.com/efa", "memory"),
    )
    stated = {"apiVersion": "config.kueue.x-k8s.io/v1beta2", "resources": {"excludeResourcePrefixes": [prefix]}}
    key = "controller_manager_config.yaml"
    config = make("v1", "ConfigMap", "kueue-manager-config", "kueue-system", data={key: yaml.safe_dump(stated)})
    node = make("v1", "Node", "n", status={"allocatable": dict.fromkeys(resources, "1")})
    new_config, new_node = anonymized([config, node])
    prefixes = tuple(yaml.safe_load(new_config["data"][key])["resources"]["excludeResourcePrefixes"])
    is_excluded = [name.startswith(prefixes) for name in new_node["status"]["allocatable"]]
    assert is_excluded == [name.startswith(prefix) for name in resources]
