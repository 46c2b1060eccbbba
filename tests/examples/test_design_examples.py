"""The examples give the results in their READMEs, and a copied design works by itself."""

import json
import runpy
import subprocess
import sys

import pytest
from hypothesis import find

import gangproof
from gangproof.cli import run
from model.language.storage.digest import digest
from reference.strategies.contended import contended_clusters
from specs.registry import SOURCE_DESIGNS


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


@pytest.mark.extended(cases=2)
@pytest.mark.parametrize("name", ["reservation", *(f"{name}:design" for name in SOURCE_DESIGNS)])
def test_a_copied_design_is_the_bundled_one(name, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    assert run(["example", name]) == 0
    copy = gangproof.machine(f"{name.replace(':', '-')}/design.py")
    assert digest(copy) == digest(gangproof.machine(name))
    assert run(["example", name]) == 2


@pytest.mark.slow
def test_the_copied_tests_notice_a_wrong_design_and_a_wrong_scheduler(tmp_path, monkeypatch):
    folder = gangproof.example("reservation", tmp_path / "copy")
    design = folder / "design.py"
    design.write_text(design.read_text().replace("gang_size[a] <= quota,", "gang_size[a] <= quota + 1,"))
    tests = runpy.run_path(str(folder / "test_design.py"))
    with pytest.raises(AssertionError, match="quota_never_exceeded"):
        tests["test_the_design_holds_at_drawn_sizes"]()

    compare = tests["test_greedy_against_the_optimum"].hypothesis.inner_test
    cluster = find(contended_clusters(), lambda _: True)
    compare(cluster)
    monkeypatch.setitem(compare.__globals__, "greedy", lambda cluster: {})
    with pytest.raises(AssertionError):
        compare(cluster)


@pytest.mark.slow
def test_the_copied_tests_pass_in_a_new_process(tmp_path):
    folder = gangproof.example("reservation", tmp_path / "copy")
    subprocess.run([sys.executable, "-m", "pytest"], cwd=folder, check=True)
