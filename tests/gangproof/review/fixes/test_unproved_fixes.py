"""A fix without a proof must at least pass the review that its user runs next."""

import subprocess

import pytest

import gangproof
from gangproof.analysis.verification import Question, Verdict, verify
from tests.helpers.gangproof.fix_objects import KUEUE, kueue_job, node, obj, saved
from tests.helpers.gangproof.shortcuts import find_fixes
from tests.helpers.gangproof.step_clock import step_clock


def team(name):
    quota = {"name": "cpu", "nominalQuota": "16", "borrowingLimit": "8"}
    spec = {
        "namespaceSelector": {},
        "cohortName": "all",
        "preemption": {"reclaimWithinCohort": "Any"},
        "resourceGroups": [{"coveredResources": ["cpu"], "flavors": [{"name": "f", "resources": [quota]}]}],
    }
    return [obj(KUEUE, "ClusterQueue", name, spec=spec), obj(KUEUE, "LocalQueue", name, spec={"clusterQueue": name})]


def spread_cluster():
    """Small pods are spread over the nodes, so a gang of whole-node pods can get quota but only one node."""
    nodes = [node(8, f"n{i}", {"kubernetes.io/hostname": f"n{i}"}) for i in range(4)]
    jobs = [
        kueue_job("sweep", 4, "vision", cpu=1),
        kueue_job("vit", 2, "vision", cpu=8),
        kueue_job("llm", 1, "nlp", cpu=8),
        kueue_job("eval", 2, "nlp", cpu=2),
    ]
    return [*nodes, obj(KUEUE, "ResourceFlavor", "f"), *team("vision"), *team("nlp"), *jobs]


@pytest.mark.extended
def test_no_offered_fix_leaves_its_violation_in_place(tmp_path):
    with step_clock():
        problems = find_fixes(saved(tmp_path, spread_cluster()), skip_waiting=True).problems
    (problem,) = [problem for problem in problems if problem.question is Question.BELOW_MINIMUM]
    assert problem.offered
    for fix in problem.offered:
        path = saved(tmp_path, spread_cluster())
        subprocess.run(["git", "apply", "-"], input=fix.diff, text=True, cwd=tmp_path, check=True)
        after = verify(gangproof.load(path).cluster)[Question.BELOW_MINIMUM]
        assert after.verdict is not Verdict.VIOLATED, fix.changes

    (untried,) = problem.untried
    assert "kubernetes.io/os" in untried
