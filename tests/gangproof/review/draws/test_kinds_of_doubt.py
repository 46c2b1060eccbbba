"""Undecided workloads are counted by the kind of their doubt, whatever its words."""

from gangproof.analysis.doubt_kinds import doubt_from
from gangproof.analysis.verification import Question, Result
from gangproof.review.draws.judge import Judgement
from gangproof.review.draws.search import Tally
from reference.cluster import Caveat


def test_doubts_are_grouped_by_their_caveat_and_not_by_their_words() -> None:
    caveats = [
        Caveat("claims", "train has a claim", "train"),
        Caveat("claims", "the claims of tune are not modelled", "tune"),
        Caveat("plugin-1", "plugin-1 is not modelled"),
        Caveat("plugin-2", "plugin-2 is not modelled"),
    ]
    tally = Tally()
    for caveat in caveats:
        results = {Question.DEADLOCK: Result.unknown(Question.DEADLOCK, doubt_from(caveat))}
        tally.add((), Judgement(cluster=None, results=results, loops=(), loop_doubts=()))
    assert [len(reasons) for reasons in tally.reasons.values()] == [2, 1, 1]
