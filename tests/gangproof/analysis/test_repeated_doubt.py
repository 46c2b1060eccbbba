"""The advice leaves out a doubt that the reason has just stated."""

import pytest

from gangproof.analysis.outlook_results import Diagnosis, OutlookAnswer
from gangproof.analysis.start_status import Start, StartStatus
from reference.cluster import Reason, ReasonCode


@pytest.mark.parametrize(("of_reason", "is_stated"), [("a plugin is not modelled", False), ("a node may come", True)])
def test_only_the_same_doubt_is_left_out(of_reason: str, is_stated: bool) -> None:
    answer = OutlookAnswer.in_doubt("It waits", "a plugin is not modelled")
    gang = Diagnosis(
        "train", Reason("no quota", ReasonCode.QUOTA), answer.outlook, answer.advice, doubted=answer.doubted
    )
    gang = gang.with_status(StartStatus(Start.UNKNOWN, of_reason))
    assert "a plugin is not modelled" in gang.advice
    assert ("a plugin is not modelled" in gang.advice_after_reason) is is_stated
