"""A gang behind the PodGroup of a RayJob starts, provided that finished RayJobs are deleted."""

import pytest

from gangproof.analysis.conditions import RAYJOBS_DELETED
from gangproof.analysis.diagnosis import Outlook
from gangproof.review.pending.api import explain_pending
from tests.gangproof.review.fixes.test_operator_races import NEXT, RAY, STOCK, node, saved, volcano_job


@pytest.mark.parametrize(
    ("gang", "provided"), [(NEXT, (RAYJOBS_DELETED,)), (volcano_job("next", 4, runtimeClassName="unknown"), ())]
)
def test_the_condition_is_given_only_if_the_leak_is_the_only_doubt(gang, provided, tmp_path):
    (found,) = explain_pending(saved(tmp_path, [node(4), *STOCK, *RAY, gang])).pending
    assert (found.outlook, found.provided) == (Outlook.UNKNOWN, provided)
