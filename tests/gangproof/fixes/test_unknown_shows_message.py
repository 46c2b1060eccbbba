"""An undecided answer shows the scheduler's own message."""

import pytest
from fix_objects import node, pod, saved

from gangproof.cli import run


@pytest.mark.parametrize("arguments", [[], ["p"], ["p", "--alone"]])
def test_the_message_is_shown_once(arguments, tmp_path, capsys):
    waiting = pod("p", "default-scheduler", {})
    waiting["spec"]["resourceClaims"] = [{"name": "c", "resourceClaimName": "c"}]
    condition = {"type": "PodScheduled", "status": "False", "message": "no-card-left"}
    waiting["status"] = {"phase": "Pending", "conditions": [condition]}
    assert run(["explain-pending", str(saved(tmp_path, [node(4), waiting])), *arguments]) == 3
    assert capsys.readouterr().out.count("no-card-left") == 1
