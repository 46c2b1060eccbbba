"""Verdicts count what the pods hold, whatever the scheduler has recorded."""

import pytest

from gangproof.analysis.verification import Question, Verdict, verify
from reference.manifests import System
from tests.helpers.gangproof.claim_objects import machine
from tests.helpers.gangproof.generated_clusters import created_gang, gang, owned_by_job, settings
from tests.helpers.gangproof.sample_clusters import read


def verdict(question, system, quota, objects):
    cluster = read([machine("n1", "a", 16), *settings(system, quota), *objects], System(system))
    return verify(cluster, questions=[question])[question].verdict


def grown(system, nodes):
    """The job and its pods are larger than its PodGroup or Workload, which is for two pods."""
    job, _, *pods = owned_by_job(system, "g", nodes)
    return [job, owned_by_job(system, "g", ["n1"] * 2)[1], *pods]


@pytest.mark.parametrize(("quota", "expected"), [(3, Verdict.VIOLATED), (4, Verdict.HOLDS)])
@pytest.mark.parametrize("system", ["kueue", "volcano", "yunikorn"])
def test_more_pods_and_resized_pods_count_against_the_quota(system, quota, expected):
    resized = created_gang(system, "g", ["n1"] * 2)
    resized[-1]["spec"]["containers"][0]["resources"] = {"requests": {"cpu": "3"}}
    assert verdict(Question.QUOTA, system, quota, resized) is expected
    assert verdict(Question.QUOTA, system, quota, grown(system, ["n1"] * 4)) is expected


def test_kueue_may_exceed_a_quota_that_the_pods_still_honour():
    assert (
        verdict(Question.QUOTA, "kueue", 4, [*grown("kueue", ["n1"] * 4), *gang("kueue", "new", 2)]) is Verdict.UNKNOWN
    )
    assert verdict(Question.QUOTA, "kueue", 2, grown("kueue", ["n1", "n1", ""])) is Verdict.UNKNOWN


@pytest.mark.parametrize("system", ["kueue", "volcano", "kubernetes"])
def test_a_group_that_is_smaller_than_its_job_does_not_prove_the_minimum(system):
    short = grown(system, ["n1", "n1", "", ""])
    for pod in short[-2:]:
        pod["spec"]["nodeSelector"] = {"pool": "gone"}
    assert verdict(Question.BELOW_MINIMUM, system, 9, short) is not Verdict.HOLDS
    assert verdict(Question.BELOW_MINIMUM, system, 9, grown(system, ["n1"] * 4)) is Verdict.HOLDS


@pytest.mark.parametrize("system", ["kueue", "volcano", "kubernetes", "yunikorn"])
def test_pods_that_only_the_books_have_do_not_count_for_the_minimum(system):
    assert verdict(Question.BELOW_MINIMUM, system, 9, created_gang(system, "g", ["n1"] * 4)[:-2]) is not Verdict.HOLDS
