"""The cause, the holders and the next step of a pending gang agree with its situation."""

import pytest

from gangproof.analysis.diagnosis import prospects
from gangproof.analysis.holders import Holders
from gangproof.analysis.verification.analysis import Analysis
from gangproof.cli import run
from reference.framework.reasons import reworded
from reference.manifests import load
from tests.helpers.gangproof.fix_objects import job, kueue_job, kueue_queues, node, saved, yunikorn_conf
from tests.helpers.paths import ROOT

USER_LIMITS = ROOT / "examples" / "user-limits"


@pytest.mark.extended
def test_only_the_limited_user_or_group_holds_a_limit():
    pending = prospects(load([USER_LIMITS]).cluster, "yunikorn-current").pending
    holders = {each.gang: [holder.workload for holder in each.holders] for each in pending}
    assert holders == {"ann-tune": ["ann-train"], "eve-train": ["bob-train"]}


def test_the_holders_of_a_limit_do_not_depend_on_the_wording():
    state = Analysis(load([USER_LIMITS]).cluster, "yunikorn-current").present()
    assert state.causes["ann-tune"].details["user"] == "ann"
    for gang, holder in (("ann-tune", "ann-train"), ("eve-train", "bob-train")):
        found = Holders(state).of(state.gangs[gang], reworded(state.causes[gang], "over a limit"))
        assert [each.workload for each in found] == [holder]


@pytest.mark.extended
def test_pods_that_start_in_the_likeliest_order_are_not_said_to_wait(tmp_path, capsys):
    def plain(name, pods):
        labels = {"applicationId": name, "queue": f"root.team.{name}"}
        found = job(name, pods, {"labels": labels}, schedulerName="yunikorn")
        del found["spec"]["completionMode"]
        return found

    first = {"name": "a", "resources": {"guaranteed": {"vcore": 3}}, "properties": {"priority.offset": "9"}}
    team = {"name": "team", "resources": {"max": {"vcore": 10}}, "queues": [first, {"name": "b"}]}
    cluster = saved(tmp_path, [node(8), node(8, "n2"), yunikorn_conf(team), plain("b", 5)])
    status = run(["what-if", str(cluster), "--submit", str(saved(tmp_path, [plain("a", 10)], "new.json"))])
    text = " ".join(capsys.readouterr().out.split())
    assert (status, "likeliest order" in text, "not start now" in text) == (3, True, False), text


@pytest.mark.extended
def test_a_gang_without_its_local_queue_is_counted_and_told_to_create_it(tmp_path, capsys):
    cluster = saved(tmp_path, [node(4), *kueue_queues(), kueue_job("x", 1, queue="absent")])
    run(["review", str(cluster), "-o", str(tmp_path / "page.html")])
    text = " ".join(capsys.readouterr().out.split())
    assert "1 on hold" in text
    assert "leaf queue" not in text
