"""The order of alternative fixes."""

from copy import deepcopy
from types import SimpleNamespace

import pytest

from gangproof.analysis.verification import Verdict
from gangproof.review.fixes.ranking import rank
from gangproof.review.fixes.results import Fix
from tests.helpers.gangproof.fix_objects import kueue_queues, node, saved, stored
from tests.helpers.gangproof.public_reports import admitted
from tests.helpers.gangproof.shortcuts import find_fixes


def test_lasting_comes_before_unknown_and_unknown_before_returning():
    def fix(verdict, changes):
        return Fix(("a",) * changes, (), (), (), "", (), lasting=verdict and SimpleNamespace(verdict=verdict))

    best_first = [fix(Verdict.HOLDS, 4), fix(None, 2), fix(Verdict.UNKNOWN, 3), fix(Verdict.VIOLATED, 1)]
    assert sorted(reversed(best_first), key=rank) == best_first


@pytest.mark.extended
def test_a_job_is_not_submitted_again_for_a_label_that_its_flavor_gave_it(tmp_path):
    job, workload, pod = admitted("x", [""])
    job["spec"]["template"] = deepcopy(job["spec"]["template"])  # the Workload keeps the original
    pod["spec"] = deepcopy(pod["spec"])
    pod["spec"]["nodeSelector"] = job["spec"]["template"]["spec"]["nodeSelector"] = {"gpu": "A100"}
    objects = [node(4, labels={"gpu": "a100"}), *map(stored, kueue_queues(flavor={"nodeLabels": {"gpu": "A100"}}))]
    first = find_fixes(saved(tmp_path, [*objects, job, workload, pod])).problems[0].fixes[0]
    assert any("ResourceFlavor f" in each for each in first.changes)
    assert not any("Job default/x" in each for each in first.changes)
