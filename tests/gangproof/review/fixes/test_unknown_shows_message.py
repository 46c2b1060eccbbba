"""An undecided answer shows the scheduler's own message."""

import pytest

from gangproof.cli import run
from tests.helpers.gangproof.fix_objects import node, pod, saved


@pytest.mark.parametrize(
    "command", ["explain-pending", "explain-pending p", "explain-pending p --alone", "what-if --gang p", "review"]
)
def test_the_message_is_shown_once(command, tmp_path, capsys, monkeypatch):
    monkeypatch.chdir(tmp_path)
    name, *arguments = command.split()
    waiting = pod("p", "default-scheduler", {})
    waiting["spec"]["futureRule"] = True
    condition = {"type": "PodScheduled", "status": "False", "message": "no-card-left"}
    waiting["status"] = {"phase": "Pending", "conditions": [condition]}
    assert run([name, str(saved(tmp_path, [node(4), waiting])), *arguments]) == 3
    assert capsys.readouterr().out.count("no-card-left") == 1
