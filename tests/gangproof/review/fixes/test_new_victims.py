"""A controller also reacts to the eviction of a pod that the scheduler has only just bound."""

import pytest

from gangproof.analysis.verification.analysis import Analysis
from reference.manifests import load
from tests.helpers.gangproof.fix_objects import VOLCANO, job, node, obj, saved, volcano_conf, volcano_job


@pytest.mark.parametrize(("backoff_limit", "survives"), [(0, False), (6, True)])
def test_volcano_binds_a_job_before_the_pods_of_its_preemptor_exist(tmp_path, backoff_limit, survives):
    low = job("low", 2, {"annotations": {"scheduling.k8s.io/group-name": "low"}}, cpu=2, schedulerName="volcano")
    low["spec"]["backoffLimit"] = backoff_limit
    objects = [
        node(4),
        obj("scheduling.k8s.io/v1", "PriorityClass", "high", value=100),
        volcano_conf("enqueue, allocate, preempt", "priority", "gang", "predicates"),
        obj(VOLCANO, "PodGroup", "low", spec={"minMember": 1}),
        low,
        volcano_job("high", 1, cpu=2, job_spec={"priorityClassName": "high"}),
    ]
    present = Analysis(load([saved(tmp_path, objects)]).cluster, "volcano").present()
    assert [each.preemptor for each in present.evictions] == ["default/high"]
    assert present.has_started("default/high")
    assert ("default/low" in present.gangs) is survives
