"""The scheduler in CONTRIBUTING.md works without the guard that adapts a user's function."""

import re
import runpy
import textwrap

import pytest

from reference.cluster import Application, Cluster, Node, Queue, QueueTree, Resources, TaskGroup
from reference.errors import InputError
from tests.helpers.paths import ROOT


def test_it_places_a_gang_and_rejects_an_unknown_option(tmp_path):
    page = (ROOT / "CONTRIBUTING.md").read_text(encoding="utf-8")
    (code,) = (block for block in re.findall(r"```python\n(.*?)```", page, re.DOTALL) if "POLICY" in block)
    module = tmp_path / "mine.py"
    module.write_text(textwrap.dedent(code), encoding="utf-8")
    policy = runpy.run_path(str(module))["POLICY"]
    gang = Application("train", "root.a", (TaskGroup("workers", 2, Resources(vcore=1)),))
    queues = QueueTree(Queue("root", children=(Queue("root.a"),)))
    cluster = Cluster((Node("node", Resources(vcore=2)),), queues, (gang,))

    assert set(policy.run(cluster).placement.admitted) == {"train"}
    with pytest.raises(InputError, match="mine has no options"):
        policy.run(cluster, {"strict": True})
