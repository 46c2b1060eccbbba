"""The loops of systems other than Kueue, and what ends them."""

from dataclasses import replace

import pytest

import gangproof
from gangproof.analysis.diagnosis import prospects
from gangproof.analysis.eviction_loops import eviction_loops
from gangproof.analysis.verification.analysis import Analysis
from gangproof.review.loops import loop_ending
from tests.helpers.paths import ROOT

RECLAIM_LOOP = ROOT / "specs/volcano/reclaim/findings/evicted_task_comes_back"


def test_a_loop_of_volcano_ends_without_its_action():
    (loop,) = gangproof.explain_pending(RECLAIM_LOOP).loops
    assert (loop.gangs, loop.is_present) == (("default/large",), False)
    assert "reclaim" in loop.ends_with.split()


def test_without_a_setting_to_change_a_gang_is_withdrawn():
    analysis = Analysis(gangproof.load(RECLAIM_LOOP).cluster, "volcano")
    prospects(analysis.cluster, "volcano", analysis=analysis)
    analysis.profile = replace(analysis.profile, loop_changes=lambda cluster, gangs: ())
    (loop,) = eviction_loops(analysis)
    assert loop.ends_with.endswith("default/large")


@pytest.mark.parametrize("limit", ["_CYCLES_PER_TRIAL", "_MAX_WITHDRAWN"])
def test_a_search_that_reaches_a_limit_says_that_it_gave_up(limit, monkeypatch):
    analysis = Analysis(gangproof.load(RECLAIM_LOOP).cluster, "volcano")
    prospects(analysis.cluster, "volcano", analysis=analysis)
    analysis.profile = replace(analysis.profile, loop_changes=lambda cluster, gangs: ())
    assert not eviction_loops(analysis)[0].gave_up
    monkeypatch.setattr(f"gangproof.analysis.eviction_loops.{limit}", 0)
    (loop,) = eviction_loops(analysis)
    assert (loop.ends_with, loop.gave_up) == ("", True)
    assert "gave up" in loop_ending(loop)
