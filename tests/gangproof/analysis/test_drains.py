"""The outlooks after a drain agree with a complete search through every order in which its pods end and return."""

import math
from random import Random
from types import SimpleNamespace

import pytest

from gangproof.analysis.diagnosis import Outlook
from gangproof.analysis.regions import before_timeouts
from gangproof.analysis.search import Search
from gangproof.analysis.verification.budget import Budget, Exhausted
from gangproof.review.fixes.forecast import Forecast
from gangproof.review.fixes.rollout import Rollout, Version
from gangproof.review.whatif.changes import Changed
from gangproof.review.whatif.cordons import with_cordon_caveats
from gangproof.review.whatif.drains import drain_nodes
from reference.dynamics import Transitions
from tests.helpers.gangproof.small_clusters import snapshot


def after_drain(cluster, seconds=600):
    collection = SimpleNamespace(derived=SimpleNamespace(daemon_pods=(), pods=(), members={}))
    source = SimpleNamespace(cluster=cluster, daemons=set(), collection=collection)
    nodes = (cluster.running[0].node,)
    drain = drain_nodes(source, nodes, ())
    found = with_cordon_caveats(Changed(source, source, drain.cluster, (), (), (), drained=nodes), seconds)
    first = Version(lambda: Forecast(source, 0).analysis.model)
    return Forecast(
        found, seconds, rollout=lambda model: Rollout([first, Version(lambda: model, returning=drain.requeued)])
    )


@pytest.mark.extended(only=["kubernetes"])
@pytest.mark.parametrize("seeds", [20, pytest.param(120, marks=[pytest.mark.slow, pytest.mark.subset(0)])])
@pytest.mark.parametrize("system", ["yunikorn", "volcano", "kueue", "kubernetes"])
def test_no_order_contradicts_an_outlook(system, seeds):
    checked = 0
    for seed in range(seeds):
        cluster = snapshot(system, Random(seed).choice, operators=seed % 2 == 1)
        if len(cluster.nodes) < 2 or not cluster.running:
            continue
        runs = Transitions(after_drain(cluster, 0).analysis.model)
        try:
            states = [each.state for each in Search(runs).explore(before_timeouts, Budget(math.inf, 1000).step)]
        except Exhausted:
            continue
        ends = [state for state in states if (rest := runs.rest(state)) and not rest.harmless]
        forecast = after_drain(cluster)
        for name in forecast.analysis.waiting():
            found = forecast.diagnosis(name)
            if found is None or found.outlook is Outlook.WAIT:
                assert all(state.has_started(name) for state in ends), (seed, name)
            elif found.outlook in (Outlook.STUCK, Outlook.NEVER) and not forecast.present.has_started(name):
                assert not any(state.has_started(name) for state in ends), (seed, name)
            checked += 1
    assert checked
