"""The warnings about a cluster have a code and a place, in Python and in JSON."""

import json
import pickle

import yaml

import gangproof
from reference.errors import InputCode


def test_each_warning_has_its_code_and_place(tmp_path) -> None:
    node = {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n"}, "status": {"allocatable": {"cpu": 1}}}
    spec = {"nodeName": "gone", "containers": [{"name": "c"}]}
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "p"}, "spec": spec}
    path = tmp_path / "cluster.json"
    path.write_text(f"[{json.dumps(node)},\n{json.dumps(pod)}]")
    result = gangproof.schedule(path)
    answer = gangproof.to_json(result)
    [fault] = [entry for entry in answer["diagnostics"] if entry["code"] == InputCode.CLUSTER_FAULT]
    assert (fault["file"], fault["line"]) == (str(path), 2)
    assert [entry["code"] for entry in answer["diagnostics"]] == [warning.code for warning in result.warnings]
    assert yaml.safe_load(yaml.safe_dump(list(result.warnings))) == answer["warnings"]
    assert [warning.place for warning in pickle.loads(pickle.dumps(result.warnings))] == [
        warning.place for warning in result.warnings
    ]
