"""A system is one folder and an entry in each of two tables."""

import textwrap

import gangproof
from gangproof import systems
from gangproof.analysis.profiles.registry import DEFAULT_POLICIES
from gangproof.analysis.verification import verify
from reference.cluster import Application, Cluster, Node, Queue, QueueTree, Resources, TaskGroup
from reference.framework import registry

FOLDER = {
    "profile.py": """
        from gangproof.systems.lifo.rules import LifoRules
        from gangproof.analysis.profiles.profile import Profile

        PROFILE = Profile(rules=LifoRules)
    """,
    "policy.py": """
        from dataclasses import replace

        from reference.framework import Policy, get_policy

        def schedule(cluster):
            newest_first = tuple(replace(app, submitted=-app.submitted) for app in cluster.applications)
            return get_policy("first-fit").schedule(replace(cluster, applications=newest_first))

        POLICY = Policy("lifo", schedule)
    """,
    "releases.py": """
        from gangproof.analysis.profiles.releases import Releases

        RELEASES = Releases("lifo", "1.0")
    """,
    "rules.py": """
        from gangproof.analysis.verification.rules import Rules

        class LifoRules(Rules):
            def evicts(self):
                return False
    """,
}


def test_a_new_system_gets_verdicts_and_outlooks(tmp_path, monkeypatch):
    (tmp_path / "lifo").mkdir()
    for name, text in FOLDER.items():
        (tmp_path / "lifo" / name).write_text(textwrap.dedent(text))
    monkeypatch.setattr(systems, "__path__", [*systems.__path__, str(tmp_path)])
    monkeypatch.setitem(DEFAULT_POLICIES, "lifo", "lifo")
    monkeypatch.setitem(registry._LOCATIONS, "lifo", "gangproof.systems.lifo.policy:POLICY")

    sizes = {"old": 3, "new": 3, "huge": 5}
    gangs = (
        Application(n, "root.a", (TaskGroup("w", k, Resources(vcore=1)),), i) for i, (n, k) in enumerate(sizes.items())
    )
    queues = QueueTree(Queue("root", children=(Queue("root.a"),)))
    cluster = Cluster((Node("n", Resources(vcore=4)),), queues, tuple(gangs), system="lifo")
    results, report = verify(cluster).results, gangproof.explain_pending(cluster)
    assert [(each.verdict.value, each.gangs) for each in results] == [*[("holds", ())] * 3, ("violated", ("huge",))]
    assert (report.starting, {each.gang: each.outlook.value for each in report.pending}) == (
        ("new",),
        {"huge": "never", "old": "wait"},
    )
