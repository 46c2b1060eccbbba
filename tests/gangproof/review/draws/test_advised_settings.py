"""An advised setting keeps ordinary work running, states its price, and has a patch."""

import subprocess

import pytest

import gangproof
from gangproof.analysis.editing.source import Source
from gangproof.review.draws.drawing import Drawer
from gangproof.review.draws.judge import Judge
from gangproof.review.draws.ordinary import OrdinaryWork
from tests.helpers.gangproof import configurations as made
from tests.helpers.gangproof.configurations import SOUND, saved

pytestmark = pytest.mark.extended


def effect(tmp_path, before, after, jobs=()):
    """Return what ordinary work, or else ``jobs``, loses by a change of the configuration."""
    old, new = (Judge(Source.read([str(saved(tmp_path, objects))])) for objects in (before, after))
    own, changed = (Source.read([str(saved(tmp_path, [*objects, *jobs]))]).cluster for objects in (before, after))
    return OrdinaryWork(own, old, Drawer(old, seed=0)).effect(new, changed if jobs else None)


@pytest.mark.extended
def test_a_limit_that_one_service_uses_up_is_not_advised(tmp_path):
    result = gangproof.review_cluster(saved(tmp_path, made.shared_parent()), draws=4, fixes=tmp_path / "fixes")
    search = result.draws.breaking.settings
    assert search.found is None
    assert [bool(tried.stopped) for tried in search.refuted if "maxapplications" in tried.changes[0]] == [True]
    assert "placeholderTimeoutInSeconds" in search.workaround
    assert not list((tmp_path / "fixes").glob("*.diff"))


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("name", ["kueue by host", "volcano capacity", "pod groups"])
def test_all_ordinary_work_starts_and_no_change_costs_nothing(name, tmp_path):
    found = effect(tmp_path, SOUND[name], SOUND[name])
    queues = 1 if name == "pod groups" else 2
    assert (found.stopped, found.waits.workloads, found.waits.after) == ((), 6 * queues, found.waits.before)


def test_a_quota_that_shuts_out_the_largest_gang_is_not_safe(tmp_path):
    before, after = ([*made.kueue_teams(quota), *made.gpu_nodes(4)] for quota in (16, 12))
    assert len(effect(tmp_path, before, after).stopped) == 2


def test_the_price_is_the_wait_of_the_users_own_jobs(tmp_path):
    """Two jobs of 10 minutes run together under a quota of 8, and in turn under one of 4."""
    before, after = ([*made.kueue_teams(quota), *made.gpu_nodes()] for quota in (8, 4))
    judge = Judge(Source.read([str(saved(tmp_path, after))]))
    gang = Drawer(judge, seed=0).largest_gangs[0]
    waits = effect(tmp_path, before, after, judge.manifests((gang, gang))).waits
    assert (waits.is_own_work, waits.workloads, waits.before, waits.after) == (True, 2, 0, 300)


def test_a_job_of_the_user_that_no_longer_starts_is_named(tmp_path):
    before, after = ([*made.kueue_teams(quota), *made.gpu_nodes()] for quota in (8, 4))
    judge = Judge(Source.read([str(saved(tmp_path, before))]))
    jobs = judge.manifests((Drawer(judge, seed=0).largest_gangs[0],))
    assert effect(tmp_path, before, after, jobs).stopped[0] == "speech/sample-1"


def overruled_shares():
    """The gang plugin chooses the victims of reclaim before capacity is asked, so two queues reclaim in turn."""
    tiers = [["priority", "gang", "conformance"], ["predicates", "capacity", "nodeorder"]]
    actions = "enqueue, allocate, backfill, reclaim"
    conf = {"actions": actions, "tiers": [{"plugins": [{"name": name} for name in tier]} for tier in tiers]}
    shares = {"speech": {"cpu": 8, "memory": "32Gi"}, "vision": {"cpu": 24, "memory": "96Gi"}}
    _, *queues = made.volcano(**{name: {"deserved": share} for name, share in shares.items()})
    return [conf, *queues, *made.nodes()]


@pytest.mark.slow
@pytest.mark.parametrize("objects", [made.ring(), overruled_shares()], ids=["kueue", "volcano"])
def test_the_setting_against_an_eviction_loop_has_a_patch_that_ends_it(objects, tmp_path):
    file = saved(tmp_path, objects)
    result = gangproof.review_cluster(file, draws=16, fixes=tmp_path / "fixes", workload=tmp_path / "jobs")
    assert result.draws.breaking.flaw == "eviction_loop"
    base = result.draws.setting.instructions.base
    subprocess.run(["patch", "-p1", "-d", base, "-i", tmp_path / "fixes" / "setting.diff"], check=True)
    assert not gangproof.review_cluster(file, tmp_path / "jobs", check_time_limit=1).review.loops
