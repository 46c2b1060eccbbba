"""Earlier releases stored some facts only in a sentence. Reading their files recovers the values."""

import json

import pytest

from reference.cluster.reasons import CaveatCode
from reference.manifests import load


@pytest.fixture
def read_caveat(tmp_path):
    def read(subject, text):
        node = {"name": "n", "capacity": {"vcore": 1000}}
        stored = {"gangproof": "cluster/v1", "nodes": [node], "queues": {"name": "root"}}
        (tmp_path / "old.json").write_text(json.dumps(stored | {"caveats": [{"subject": subject, "text": text}]}))
        [caveat] = load(tmp_path / "old.json").cluster.caveats
        return caveat

    return read


def test_waiting_work_of_another_scheduler_gets_its_code(read_caveat) -> None:
    bound = "this answer is about volcano: the bound pods of kubernetes count as load"
    waiting = f"{bound}, and its waiting pods (2) are not placed"
    old, other = read_caveat("other schedulers", waiting), read_caveat("other schedulers", bound)
    assert (old.code, other.code) == (CaveatCode.WAITING_UNDER_OTHER_SCHEDULER, CaveatCode.OTHER)
    assert old.effects == other.effects


@pytest.mark.parametrize(
    ("listed", "names"), [("a", ("a",)), ("a, b.io and c", ("a", "b.io", "c")), ("a, b and 7 more", ())]
)
def test_admission_policies_get_their_names(listed, names, read_caveat) -> None:
    text = f"ValidatingAdmissionPolicy {listed} may apply to workloads, and are not evaluated"
    assert read_caveat("ValidatingAdmissionPolicy", text).names == names
