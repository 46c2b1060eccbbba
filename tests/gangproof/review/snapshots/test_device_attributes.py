"""A snapshot keeps what describes a kind of device, so that it serves the selectors of a new job."""

import json

import pytest

import gangproof
from gangproof.review.snapshots import Snapshot
from gangproof.review.snapshots.redact import redacting
from tests.helpers.gangproof import claim_objects as claims
from tests.helpers.gangproof.generated_clusters import TAKEN_AT, claiming, gang
from tests.helpers.gangproof.review_objects import written

KEPT = {
    "productName": {"string": "NVIDIA H100 80GB HBM3"},
    "architecture": {"string": "Hopper"},
    "profile": {"string": "1g.10gb"},
    "deviceID": {"string": "0x2330"},
    "cudaComputeCapability": {"version": "9.0.0"},
    "index": {"int": 3},
    "rdma": {"bool": True},
}
DROPPED = {
    "uuid": {"string": "GPU-CANARY"},
    "productSerial": {"string": "CANARY"},
    "boardID": {"string": "CANARY"},
    "note": {"string": "CANARY"},
    "resource.kubernetes.io/pciBusID": {"string": "CANARY"},
    "modelSource": {"string": "https://CANARY"},
    "unit": {"int": 1322621093},
}
OWN = "device.attributes['gpu.example.com']"


def objects():
    devices = claims.device_slice("n1", 1)
    devices["spec"]["devices"][0] |= {"attributes": KEPT | DROPPED, "capacity": {"memory": {"value": "80Gi"}}}
    return list(map(claims.stored, (claims.machine("n1"), claims.device_class(), devices)))


def snapshot():
    with redacting() as redact:
        kept = list(map(redact, objects()))
    return Snapshot({"all": kept}, (), TAKEN_AT)


def answer(taken, expression, folder, *more):
    (folder / "cluster.json").write_text("".join(taken.lines()))
    template, claim = claiming("cards", expression)
    job = written(folder / "job.json", [template, gang("kubernetes", "g", 1, **claim)])
    report = gangproof.explain_pending([folder / "cluster.json", *more, job])
    return "starts" if report.starting else f"{report.pending[0].outlook.value}: {report.pending[0].reason}"


def test_identifiers_lose_their_values_and_keep_their_names():
    (device,) = snapshot().objects["all"][-1]["spec"]["devices"]
    assert device["attributes"] == KEPT | {name: {} for name in DROPPED}
    assert "H100" not in json.dumps(snapshot().anonymized().objects)


@pytest.mark.parametrize(
    ("expression", "expected"),
    [
        (f"{OWN}.productName.matches('H100') && {OWN}.index > 0", "starts"),
        ("device.capacity['gpu.example.com'].memory.isGreaterThan(quantity('40Gi'))", "starts"),
        (f"has({OWN}.rdma)", "starts"),
        (f"has({OWN}.missing)", "never"),
        (f"{OWN}.architecture == 'Ampere'", "never"),
        (f"{OWN}.exists(name, {OWN}[name] == 'GPU-CANARY')", "unknown"),
    ],
)
def test_a_new_selector_is_answered(expression, expected, tmp_path):
    assert answer(snapshot(), expression, tmp_path).startswith(expected)


def test_a_reason_tells_a_dropped_attribute_from_a_misspelled_one(tmp_path):
    by_uuid = f"{OWN}.uuid == 'GPU-CANARY'"
    assert "snapshot" in answer(snapshot(), by_uuid, tmp_path)
    assert "snapshot" not in answer(snapshot(), f"{OWN}.prodcutName == 'x'", tmp_path)
    assert answer(snapshot(), by_uuid, tmp_path, written(tmp_path / "slices.json", objects()[-1:])) == "starts"
