"""Each search that uses worker processes gives the same answer with two as with none, with its counts and examples."""

import os
import re

import pytest

import gangproof
from gangproof.runtime.parallel import is_worker
from model.parameters.draws.search import DrawnSearch
from reference.framework import get_policy
from tests.helpers.gangproof.configurations import FLAWED, SOUND, saved
from tests.helpers.notebooks.shell import IMPORTS, kernel
from tests.helpers.paths import ROOT
from tests.helpers.workers import two_workers

pytestmark = pytest.mark.extended

POOL = """
from model.language import *

class Job(Sort):
    pass

def pool(jobs: int = 3, size: int | tuple[int, ...] = 1, quota: int = 2):
    if max(size if isinstance(size, tuple) else [size]) > quota:
        raise ValueError("a job exceeds the quota")
    m = Machine("pool")
    m.sort(Job, jobs)
    needs = m.constant("needs", Job, size)
    runs = m.variable("runs", Job, bool, init=False)

    def used():
        return sum_(ite(runs[j], needs[j], 0) for j in Job)

    @m.action
    def start(j: Job):
        require(~runs[j], fits=used() + needs[j] <= quota + SLACK)
        runs[j] = True

    @m.action
    def stop(j: Job):
        require(runs[j])
        runs[j] = False

    @m.always
    def within_quota():
        return used() <= quota

    return m
"""
RIGHT = POOL.replace("SLACK", "0")
WRONG = POOL.replace("SLACK", "(1 if jobs > 3 else 0)")
JOBS, NODES = (ROOT / "examples" / "busy-cluster" / name for name in ("jobs.csv", "nodes.csv"))


@pytest.fixture(autouse=True)
def early_batches(monkeypatch):
    monkeypatch.setattr("model.parameters.draws.campaign._DRAWS_BEFORE_BATCHES", 4)


def without_times(value):
    if isinstance(value, dict):
        return {key: without_times(each) for key, each in value.items() if not re.search("second", key)}
    return list(map(without_times, value)) if isinstance(value, list) else value


def same_answer(search):
    """Return the answer with workers."""
    alone = search()
    with two_workers() as delivered:
        shared = search()
    assert without_times(gangproof.to_json(shared)) == without_times(gangproof.to_json(alone))
    assert any(delivered)
    return shared


def written(folder, **texts):
    for name, text in texts.items():
        (folder / f"{name}.py").write_text(text)
    return [str(folder / f"{name}.py") for name in texts]


@pytest.mark.extended(only=["wrong"])
@pytest.mark.parametrize(("text", "status"), [(RIGHT, 0), (WRONG, 1)], ids=["right", "wrong"])
def test_the_draws_of_a_spec_in_a_notebook(text, status):
    with kernel() as notebook:
        notebook.run_all({"imports": IMPORTS, "spec": text})
        result = same_answer(lambda: notebook.run("check", "gangproof.check(pool, draws=8)"))
    assert result.exit_status == status
    assert status or result.draws.screened


def test_a_fault_is_found_although_it_kills_the_worker(tmp_path, monkeypatch):
    (spec,) = written(tmp_path, spec=WRONG)
    faultless = DrawnSearch.faultless

    def deadly(search, point, names):
        if (found := faultless(search, point, names)) is None:
            (tmp_path / "died").touch()
            os._exit(0)
        return found

    monkeypatch.setattr(DrawnSearch, "faultless", deadly)
    with two_workers():
        assert gangproof.check(spec, draws=8).exit_status == 1
    assert (tmp_path / "died").exists()


def test_the_draws_of_a_change(tmp_path):
    old, new = written(tmp_path, old=WRONG, new=RIGHT)
    result = same_answer(lambda: gangproof.diff(old, new, draws=8))
    assert result.draws.screened


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("objects", [SOUND["pod groups"], FLAWED["volcano weights"][1]], ids=["sound", "flawed"])
def test_the_workloads_of_a_review(objects, tmp_path):
    file = saved(tmp_path, objects)
    same_answer(lambda: gangproof.review_cluster(file, draws=8, time_limit=600))


def test_the_samples_of_a_ranking_never_run_a_users_policy_in_a_worker(tmp_path):
    def mine(cluster):
        if is_worker():
            (tmp_path / str(os.getpid())).touch()
        return get_policy("first-fit").schedule(cluster)

    result = same_answer(lambda: gangproof.rank(JOBS, [mine, "kubernetes", "volcano"], nodes=NODES, samples=4))
    assert (result.samples, list(tmp_path.iterdir())) == (4, [])
    assert not any(policy.failure for policy in result.policies)
