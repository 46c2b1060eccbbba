"""Work that looks independent or irrelevant, and yet decides whether a gang starts."""

import itertools
from dataclasses import replace

import pytest

from gangproof.analysis.diagnosis import Outlook
from gangproof.analysis.profiles.registry import default_policy
from reference.cluster import InterPodConstraints, Queue, QueueTree, Settings
from reference.cluster.neighbours import PodAffinityTerm
from reference.cluster.node import Operator, Requirement
from reference.cluster.settings.yunikorn import YuniKornSettings
from reference.cluster.status import Lifetime
from tests.gangproof.analysis.test_verdicts import cluster, cpu, gang, with_pods
from tests.helpers.gangproof.shortcuts import diagnose


def answer(found, name):
    return next(each for each in diagnose(found, default_policy(found)) if each.gang == name)


def with_rules(app, **rules):
    return replace(app, task_groups=(replace(app.task_groups[0], neighbours=InterPodConstraints(**rules)),))


def test_the_guarantee_of_an_idle_queue_caps_work_on_separate_nodes():
    found = cluster("volcano", [4, 4], gang(4, pool="n0"), gang(4, pool="n1"))
    queues = QueueTree(Queue("root", children=(Queue("root.a"), Queue("root.b", guaranteed=cpu(4)))))
    found = replace(found, queues=queues, applications=tuple(replace(a, queue="root.a") for a in found.applications))
    assert answer(with_pods(found, {}, "g0"), "g1").outlook is Outlook.STUCK


@pytest.mark.parametrize("system", ["kubernetes", "yunikorn", "volcano"])
def test_a_running_pod_repels_a_gang_from_other_nodes_of_its_zone(system):
    term = PodAffinityTerm("zone", (Requirement("app", Operator.IN, ("x",)),))
    gangs = (
        with_rules(gang(2, pool="n0"), labels=(("app", "x"),)),
        with_rules(gang(1, pool="n1"), anti_affinity=(term,)),
    )
    found = cluster(system, [2, 1], *gangs)
    found = replace(found, nodes=tuple(replace(n, labels={**n.labels, "zone": "z"}) for n in found.nodes))
    found = with_pods(found, {"g1": [1]})
    running = tuple(replace(pod, lifetime=Lifetime.UNCERTAIN) for pod in found.running)
    statuses = found.statuses[0], replace(found.statuses[1], lifetime=Lifetime.UNCERTAIN)
    assert answer(replace(found, running=running, statuses=statuses), "g0").outlook is Outlook.UNKNOWN


def test_a_gang_may_evict_a_service_only_while_other_work_keeps_its_queue_above_the_guarantee():
    gangs = gang(1, 2, pool="n0"), gang(1, 2, "b", pool="n0"), gang(1, 2, "b", pool="n1"), gang(1, 2, pool="n2")
    found = cluster("yunikorn", [2, 2, 2], *gangs)
    leaves = Queue("root.p.a", guaranteed=cpu(2)), Queue("root.p.b", guaranteed=cpu(2))
    found = replace(
        found,
        applications=tuple(replace(each, is_gang=False) for each in found.applications),
        settings=Settings(yunikorn=YuniKornSettings(preemption=True)),
        queues=QueueTree(Queue("root", children=(Queue("root.p", children=leaves),))),
    )
    assert answer(with_pods(found, {"g1": [0], "g2": [1], "g3": [2]}, "g1"), "g0").depends_on_order


@pytest.mark.extended(cases=2)
@pytest.mark.parametrize("order", list(itertools.permutations([1, 2, 3, 4]))[::7])
def test_the_listed_order_of_gangs_of_one_second_does_not_matter(order):
    found = cluster("yunikorn", [10], gang(1, 3), gang(1, 6), gang(1, 5), gang(1, 2), gang(1, 10))
    apps = zip(found.applications, (*order, 0), strict=True)
    found = replace(found, applications=tuple(replace(a, submitted=n, created=10 ** (14 + bool(n))) for a, n in apps))
    found = with_pods(found, {"g4": [0]})
    seen = (replace(each, lifetime=Lifetime.SERVICE, message="queued") for each in found.statuses[:4])
    assert answer(replace(found, statuses=(*seen, found.statuses[4])), "g0").depends_on_order
