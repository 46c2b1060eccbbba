"""A deadlock can be ended on the present nodes, by requeueing a gang."""

import pytest

from tests.helpers.gangproof.claim_objects import machine
from tests.helpers.gangproof.generated_clusters import SYSTEMS, owned_by_job, settings
from tests.helpers.gangproof.review_objects import written
from tests.helpers.gangproof.shortcuts import find_fixes


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("system", SYSTEMS)
def test_one_fix_requeues_the_gang_with_fewer_pods(system, tmp_path):
    gangs = owned_by_job(system, "small", ["n1", "", ""]), owned_by_job(system, "large", ["n1", "n1", ""])
    file = written(tmp_path / "cluster.json", [machine("n1", "a", 3), *settings(system), *gangs])
    deadlock = find_fixes(file, skip_waiting=True).problems[0]
    [fix] = [fix for fix in deadlock.fixes if len(fix.changes) == 1 and "small" in fix.changes[0]]
    assert [name.rpartition("/")[2] for name in fix.gains] == ["large"]
    assert fix.deleted_pods == (0 if system == "yunikorn" else 1)
