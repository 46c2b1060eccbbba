"""A short answer takes the first clause of a reason as a value, and never cuts its text."""

import pickle

from reference.cluster import Reason, ReasonCode
from reference.cluster.reasons import clauses, prefixed
from reference.framework.reasons import reworded


def test_the_first_clause_survives_longer_reasons_and_pickling() -> None:
    cause = Reason(prefixed("no quota: ", clauses("needs 8", "held by train")), ReasonCode.QUOTA)
    reason = pickle.loads(pickle.dumps(reworded(cause, clauses(cause, "no victim")).with_gang_subject()))
    assert (reason, reason.code) == ("no quota: needs 8; held by train; no victim", ReasonCode.QUOTA)
    assert reason.first_clause == "no quota: needs 8"


def test_the_reason_of_a_users_policy_stays_whole() -> None:
    assert Reason.of("too late; try tomorrow").first_clause == "too late; try tomorrow"
