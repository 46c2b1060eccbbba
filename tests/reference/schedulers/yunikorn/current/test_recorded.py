"""Replays runs of the real YuniKorn core on generated clusters (bench/README.md)."""

import json

import pytest

from bench.peers.yunikorn.agreement import checksum, differences, load_objects, outcome
from bench.peers.yunikorn.clusters import Json, generate
from reference.cluster import Reason, ReasonCode
from reference.cluster.fewer_features import reduce_to
from reference.schedulers import schedule
from reference.validate import validate
from tests.helpers.paths import ROOT
from tests.helpers.reference.all_policies import SUPPORTED_FEATURES

RECORDS = list(map(json.loads, (ROOT / "tests/data/recorded/yunikorn.jsonl").read_text().splitlines()))


@pytest.mark.extended(cases=15)
@pytest.mark.parametrize("record", RECORDS, ids=lambda record: str(record["seed"]))
def test_the_prediction_is_a_real_outcome(record: Json) -> None:
    assert checksum(record["seed"]) == record["checksum"], "the generator has changed since the recording"
    cluster = load_objects(generate(record["seed"]))
    for policy in ("yunikorn", "yunikorn-current"):
        known, _ = reduce_to(cluster, SUPPORTED_FEATURES[policy], policy)
        placement = schedule(known, policy).placement
        assert validate(known, placement) == []
        assert ReasonCode.OTHER not in {Reason.of(why).code for why in placement.pending.values()}
    assert differences(outcome(cluster, placement), record["outcomes"]) == []
