"""The examples of Ray's choice of a node type and of the predicate cache give the results in their READMEs."""

from __future__ import annotations

import json

import pytest

import gangproof
from gangproof.cli import run


@pytest.fixture
def answer(capsys):
    def ask(*arguments):
        assert run([*map(str, arguments), "--json"]) == 0
        return json.loads(capsys.readouterr().out)

    return ask


def test_ray_prefers_idle_gpus_to_an_unused_tpu(answer, tmp_path):
    folder = gangproof.example("ray-node-types", tmp_path / "copy")
    assert answer("schedule", folder)["to_launch"] == {"six-gpus": 1}
    types = folder / "cluster.yaml"
    types.write_text(types.read_text().replace(", TPU: 1", ""))
    assert answer("schedule", folder)["to_launch"] == {"two-gpus-one-tpu": 1}


def test_the_predicate_cache_blocks_only_the_gang_with_one_role(answer, tmp_path):
    folder = gangproof.example("predicate-cache", tmp_path / "copy")
    cached = answer("explain-pending", folder)
    assert cached["admitted"] == ["ml/two-roles"]
    assert [(p["gang"], p["code"], p["outlook"]) for p in cached["pending"]] == [
        ("ml/one-role", "predicate_cache", "never")
    ]
    uncached = answer("schedule", folder, "--option", "predicate_error_cache=false")
    assert sorted(uncached["admitted"]) == ["ml/one-role", "ml/two-roles"]
