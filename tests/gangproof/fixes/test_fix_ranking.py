"""The order of alternative fixes."""

from types import SimpleNamespace

from gangproof.analysis.verification import Verdict
from gangproof.fixes.ranking import rank
from gangproof.fixes.results import Fix


def test_lasting_comes_before_unknown_and_unknown_before_returning():
    def fix(verdict, changes):
        return Fix(("a",) * changes, (), (), (), "", (), lasting=verdict and SimpleNamespace(verdict=verdict))

    best_first = [fix(Verdict.HOLDS, 4), fix(None, 2), fix(Verdict.UNKNOWN, 3), fix(Verdict.VIOLATED, 1)]
    assert sorted(reversed(best_first), key=rank) == best_first
