"""No start is promised to a job that the API server refuses."""

import pytest

from gangproof.analysis.diagnosis import Outlook
from tests.gangproof.review.test_requests_of_controllers import outlooks
from tests.helpers.gangproof.claim_objects import machine
from tests.helpers.gangproof.review_objects import obj


@pytest.mark.parametrize(
    ("restart_policy", "gpus", "is_refused"),
    [("Never", "1000m", False), ("Never", "500m", True), ("Never", 1.5, True), ("Always", 1, True)],
)
def test_an_invalid_job_has_an_unknown_outlook(restart_policy, gpus, is_refused):
    node = machine("n1", "a", 2)
    node["status"]["allocatable"]["nvidia.com/gpu"] = "2"
    container = {"name": "c", "resources": {"limits": {"nvidia.com/gpu": gpus}}}
    template = {"spec": {"restartPolicy": restart_policy, "containers": [container]}}
    job = obj("batch/v1", "Job", "g", spec={"template": template})
    assert outlooks([node, job], "kubernetes") == ([Outlook.UNKNOWN] if is_refused else [])
