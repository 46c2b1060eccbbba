"""A private word does not survive `--anonymize`, in whichever string or key of a snapshot it is."""

import base64
import json
import re
from collections.abc import Callable, Iterator
from typing import Any

import pytest
import yaml

import gangproof
from gangproof.review.snapshots import Snapshot, public
from gangproof.review.snapshots.redact import redact
from gangproof.review.snapshots.snapshot_ray import RaySnapshot
from tests.helpers.gangproof.live_objects import make
from tests.helpers.gangproof.public_texts import public_texts
from tests.helpers.gangproof.sample_clusters import samples

WORD = "quokka"
PLANTINGS: dict[str, Callable[[str], str]] = {
    "instead": lambda text: WORD,
    "before": lambda text: f"{WORD}.{text}",
    "after": lambda text: f"{text}-{WORD}",
    "joined": lambda text: f"{WORD.title()}{text}",
    "within": lambda text: re.sub("[/.=:_]", rf"\g<0>{WORD}\g<0>", text),
    "last name": lambda text: f"{text.rpartition('/')[0]}/{WORD}",
}
EMBEDDED = (".yaml", ".conf", "/task-groups", "/user.info", "/namespace.quota")


def planted(value: Any, plant: Callable[[str], str], *, in_values: bool, key: str = "") -> Any:
    """Add a changed copy of each key, or change each value. The keys that choose a rule also stay as they are."""
    if isinstance(value, list):
        return [planted(element, plant, in_values=in_values, key=key) for element in value]
    if isinstance(value, dict):
        members = {name: planted(member, plant, in_values=in_values, key=name) for name, member in value.items()}
        for name in ("apiVersion", "kind"):
            if name in value and key in ("", "template"):
                members[name] = value[name]
        return members if in_values else {plant(name): member for name, member in value.items()} | members
    if isinstance(value, str) and key.endswith(EMBEDDED):
        return json.dumps(planted(yaml.safe_load(value), plant, in_values=in_values))
    return plant(str(value)) if in_values else value


def anonymized(objects: list[dict[str, Any]]) -> Snapshot:
    return Snapshot({"all": list(filter(None, map(redact, objects)))}).anonymized()


def leaks(snapshot: Snapshot | RaySnapshot) -> list[str]:
    return re.findall(f".{{0,60}}{WORD}.{{0,30}}", "".join(snapshot.lines()), re.IGNORECASE)


def with_rare_places() -> Iterator[dict[str, Any]]:
    """Yield an object of each kind, and those with text in places that the samples lack."""
    yield from samples()["every kind for kueue"][0]
    yield from samples()["live"][0]
    labels = dict.fromkeys([*public.label_keys(), *public.KEY_PREFIXES], "x")
    annotations = {"volcano.sh/oversubscription-cpu": "1"}
    amounts = ("hugepages-2Mi", "nvidia.com/mig-1g.5gb", "count/jobs.batch", "a.storageclass.storage.k8s.io/requests.b")
    node = make("v1", "Node", "n", status={"allocatable": dict.fromkeys(amounts, "1")})
    yield node | {"metadata": {"name": "n", "labels": labels, "annotations": annotations}}
    settings = ("executor.podTemplateFile", "driver.annotation.volcano.sh/oversubscription-cpu", "driver.label.queue")
    conf = {f"spark.kubernetes.{setting}": "x" for setting in settings}
    yield make("sparkoperator.k8s.io/v1beta2", "SparkApplication", "s", "ml", spec={"sparkConf": conf})
    yield make(f"{WORD}.x-k8s.io/{WORD}", f"{WORD.title()}Job", "j", "ml")
    wrapped = {"apiVersion": "example.com/v1", "kind": "Sweep", "spec": {WORD: {"spec": {}}}}
    component = {"podSets": [{"path": f"template.spec.{WORD}"}], "template": wrapped}
    yield make("workload.codeflare.dev/v1beta2", "AppWrapper", "w", "ml", spec={"components": [component]})


@pytest.mark.extended(cases=6)
@pytest.mark.parametrize("in_values", [False, True], ids=["keys", "values"])
@pytest.mark.parametrize("where", PLANTINGS)
def test_no_planted_word_survives(where: str, in_values: bool) -> None:
    objects = list(with_rare_places())
    changed = [planted(obj, PLANTINGS[where], in_values=in_values) for obj in objects]
    for old, new in zip(objects, changed, strict=True):
        if old["kind"] == "ConfigMap":  # or it would be dropped whole
            new["metadata"]["name"] = old["metadata"]["name"]
    assert json.dumps(changed).lower().count(WORD) > len(objects)
    snapshot = anonymized(changed)
    assert len(snapshot.objects["all"]) > 0.9 * len(objects)
    assert leaks(snapshot) == []


def test_the_parts_that_a_reader_looks_for_stay() -> None:
    labels = {f"{WORD}.tree.hnc.x-k8s.io/depth": "0", "kubernetes.io/hostname": "a", f"cloud.google.com/gke-{WORD}": ""}
    owner = {"apiVersion": f"{WORD}.io/v1", "kind": f"{WORD.title()}Job", "name": "a"}
    pod = make("v1", "Pod", "p", "ml", status={"phase": "Failed", "reason": WORD})
    pod["metadata"] |= {"labels": labels, "ownerReferences": [owner]}
    [new] = anonymized([pod]).objects["all"]
    patterns = (r"\w+\.\w+\.\w+\.x-k8s\.io/\w+", r"kubernetes\.io/hostname", r"cloud\.google\.com/gke-\w+")
    assert all(map(re.fullmatch, patterns, new["metadata"]["labels"], strict=True))
    assert new["metadata"]["ownerReferences"][0]["kind"].endswith("Job")
    assert new["status"]["phase"] == "Failed"
    assert WORD not in json.dumps(new).lower()


@pytest.mark.extended
def test_every_literal_of_a_reader_is_public() -> None:
    missing = set(json.loads(public_texts())) - set(json.loads(public.LITERALS_FILE.read_text()))
    assert not missing, "run: make generated ONLY=public_texts"


NODE_ID, HOLDER, WAITER = "ab" * 28, "c1" * 18, "d2" * 18


def ray_request(resources: dict[str, int], **labels: str) -> dict[str, Any]:
    rules = [{"label_key": k, "operator": "LABEL_OPERATOR_IN", "label_values": [v]} for k, v in labels.items()]
    return {"resources_bundle": resources, "label_selectors": [{"label_constraints": rules}]}


def ray_state() -> dict[str, Any]:
    """A detached actor holds one of two GPUs. Of the demand, some fits, some may wait, and some can never start."""
    size = {"CPU": 4, "GPU": 2, "licence": 1, "accelerator_type:H100": 1}
    head = {"node:__internal_head__": 1, "node:10.1.2.3": 1}
    labels = {"site": "zurich", "ray.io/node-id": NODE_ID}
    in_group = {f"licence_group_{HOLDER}": 1, f"licence_group_0_{HOLDER}": 1}
    nodes = [
        {"instance_id": "i-1", "ray_node_type_name": "boss", "status": "RUNNING", "total_resources": head},
        {
            "node_id": base64.b64encode(bytes.fromhex(NODE_ID)).decode(),
            "instance_id": "i-2",
            "ray_node_type_name": "cruncher",
            "status": "RUNNING",
            "total_resources": size | in_group,
            "available_resources": {"CPU": 4, "GPU": 1},
            "labels": labels,
            "dynamic_labels": {f"_PG_{HOLDER}": ""},
        },
    ]
    tasks = [
        ray_request({"CPU": 1}, site="zurich"),
        ray_request({"CPU": 2}, site="geneva"),
        ray_request({"CPU": 1}, **{"ray.io/node-id": NODE_ID}),
        ray_request({f"licence_group_{HOLDER}": 1}),
        ray_request({"node:10.9.9.9": 1}),
    ]
    gang = {"details": f"{WAITER}:STRICT_PACK|PENDING", "requests": [ray_request({"GPU": 2})]}
    types = {"boss": {"resources": {}}, "cruncher": {"resources": size, "max_workers": 1, "labels": {"site": "zurich"}}}
    actor = {"actor_id": "e3" * 16, "state": "ALIVE", "is_detached": True, "name": "ledger", "node_id": NODE_ID}
    return {
        "gangproof_ray_snapshot": 1,
        "taken_at": "2026-03-01T10:00:00+00:00",
        "ray_version": "2.59.0",
        "cluster": {"max_workers": 1, "head_node_type": "boss", "available_node_types": types},
        "status": {
            "cluster_resource_state": {
                "node_states": nodes,
                "pending_resource_requests": [{"request": task, "count": "1"} for task in tasks],
                "pending_gang_resource_requests": [gang],
            },
            "autoscaling_state": {"pending_instances": []},
        },
        "placement_groups": [{"placement_group_id": WAITER, "name": "payroll", "state": "PENDING"}],
        "actors": [actor | {"required_resources": {"GPU": 1}}],
    }


@pytest.mark.parametrize("in_values", [False, True], ids=["keys", "values"])
@pytest.mark.parametrize("where", PLANTINGS)
def test_no_planted_word_survives_in_a_snapshot_of_ray(where: str, in_values: bool) -> None:
    content = planted(ray_state(), PLANTINGS[where], in_values=in_values)
    assert leaks(RaySnapshot(content, ""))
    assert leaks(RaySnapshot(content, "").anonymized()) == []


@pytest.mark.extended
def test_an_anonymized_snapshot_of_ray_has_the_same_outlooks(tmp_path) -> None:
    def outlooks(snapshot: RaySnapshot) -> list[tuple[str, str]]:
        (file := tmp_path / "ray.json").write_text("".join(snapshot.lines()))
        pending = gangproof.explain_pending(file).pending
        return sorted((gang.outlook.value, gang.reason.code.value) for gang in pending)

    snapshot = RaySnapshot(ray_state(), "")
    anonymous = snapshot.anonymized()
    assert not re.search(r"zurich|licence|payroll|ledger|cruncher|H100|10\.1\.2", "".join(anonymous.lines()))
    assert len({outlook for outlook, _ in outlooks(snapshot)}) == 3
    assert outlooks(anonymous) == outlooks(snapshot)
