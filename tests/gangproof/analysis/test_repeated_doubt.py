"""The advice leaves out a doubt that the reason has just stated."""

import pytest

from gangproof.analysis.doubt_kinds import doubt_from
from gangproof.analysis.outlook_results import Diagnosis, OutlookAnswer
from gangproof.analysis.start_status import Start, StartStatus
from reference.cluster import Caveat, Reason, ReasonCode


@pytest.mark.parametrize(("subject", "is_stated"), [("plugin", False), ("autoscaler", True)])
def test_only_the_same_doubt_is_left_out(subject: str, is_stated: bool) -> None:
    answer = OutlookAnswer.in_doubt("It waits", doubt_from(Caveat("plugin", "a plugin is not modelled")))
    gang = Diagnosis(
        "train", Reason("no quota", ReasonCode.QUOTA), answer.outlook, answer.advice, doubted=answer.doubted
    )
    doubt = doubt_from(Caveat(subject, "the same or another doubt, in any words"))
    gang = gang.with_status(StartStatus(Start.UNKNOWN, doubt.message, doubt=doubt))
    assert "a plugin is not modelled" in gang.advice
    assert ("a plugin is not modelled" in gang.advice_after_reason) is is_stated
