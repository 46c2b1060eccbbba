"""A later gang hides the loss of examples/greedy-loses from the gap, but not from the headline."""

import gangproof
from gangproof.cli import run
from tests.helpers.paths import ROOT

LATE = """\
apiVersion: v1
kind: Pod
metadata:
  name: late
  namespace: ml
  creationTimestamp: "2026-03-02T10:00:00Z"
  labels: {applicationId: late, queue: root.ml}
  annotations:
    yunikorn.apache.org/task-group-name: worker
    yunikorn.apache.org/task-groups: |
      [{"name": "worker", "minMember": 4, "minResource": {"cpu": "2", "nvidia.com/gpu": "1"}}]
spec:
  schedulerName: yunikorn
  containers: [{name: main, image: trainer, resources: {limits: {cpu: "2", nvidia.com/gpu: "1"}}}]
"""


def test_a_gang_that_was_passed_over_is_named_although_the_gap_is_zero(tmp_path, capsys):
    (tmp_path / "late.yaml").write_text(LATE)
    inputs = [str(ROOT / "examples/greedy-loses"), str(tmp_path / "late.yaml")]
    assert gangproof.to_json(gangproof.compare(inputs))["policies"][0]["gap"] == 0
    assert run(["compare", *inputs]) == 0
    assert "train is passed over" in capsys.readouterr().out.splitlines()[0]
