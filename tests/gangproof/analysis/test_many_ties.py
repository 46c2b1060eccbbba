"""Spreading over zones gives more ties than a search can try. The proofs still decide the gangs."""

import gangproof
from gangproof.analysis.first_idle import FirstIdleStates
from gangproof.analysis.verification.budget import Exhausted
from tests.helpers.gangproof.claim_objects import machine
from tests.helpers.gangproof.generated_clusters import gang
from tests.helpers.gangproof.review_objects import queue, spec, written


def test_a_search_of_ties_that_runs_out_of_time_leaves_some_for_the_proofs(tmp_path, monkeypatch):
    searched = []

    def never_ends(self, budget):
        searched.append(budget.seconds_left)
        raise Exhausted("the time limit was reached")

    objects = [queue("a"), *(machine(f"n{number}", "ab"[number % 2], 4) for number in range(4))]
    for cpu in (1, 2, 3):
        [container] = spec()["containers"]
        container["resources"] = {"requests": {"cpu": str(cpu)}}
        [job] = gang("volcano", f"job{cpu}", 2, containers=[container])
        job["spec"]["plugins"] = {"svc": []}
        objects.append(job)
    written(tmp_path / "cluster.json", objects)
    monkeypatch.setattr(FirstIdleStates, "is_complete", never_ends)
    report = gangproof.explain_pending(tmp_path / "cluster.json", time_limit=100)
    assert 0 < searched[0] <= 50
    assert report.starting
    assert report.is_decided
