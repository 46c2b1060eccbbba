"""Every cluster command ends on a cluster with more orders of events than can be listed."""

import itertools
import json
import math
import subprocess
import sys

import pytest

from gangproof.analysis.verification.budget import Budget, Exhausted, clock, interrupted_at
from gangproof.runtime.deadline import OutOfTime
from gangproof.systems.yunikorn.dynamics import YuniKornScheduler
from reference.dynamics import Action, Event
from tests.gangproof.review.fixes.test_steps import more_nodes, trials_of
from tests.helpers.gangproof.fix_objects import (
    job,
    kueue_job,
    kueue_queues,
    node,
    obj,
    pods_of,
    saved,
    stored,
    volcano_conf,
    volcano_job,
    volcano_queue,
    yunikorn_conf,
    yunikorn_job,
)

pytestmark = pytest.mark.extended


def busy(system, gangs):
    """Gangs of several sizes and priorities, all created in one second. Half of the room is in use."""
    objects = [node(4, f"n{i}") for i in range(gangs // 2)]
    objects += [obj("scheduling.k8s.io/v1", "PriorityClass", f"p{i}", value=i) for i in range(2)]
    objects += {
        "yunikorn": [yunikorn_conf(*({"name": q, "resources": {"guaranteed": {"vcore": "8"}}} for q in "ab"))],
        "volcano": [
            *map(volcano_queue, "ab"),
            volcano_conf("enqueue, allocate, preempt, reclaim", "priority", "gang", "predicates", "proportion"),
        ],
        "kueue": kueue_queues(3 * gangs, preemption={"withinClusterQueue": "LowerPriority"}),
        "kubernetes": [],
    }[system]
    for i in range(gangs):
        name, pods, queue, more = f"g{i}", 2 + i % 5, "ab"[i % 2], {"priorityClassName": f"p{i % 3 % 2}"}
        own = {
            "yunikorn": yunikorn_job(name, pods, f"root.{queue}", **more),
            "volcano": volcano_job(name, pods, queue, job_spec=more),
            "kueue": kueue_job(name, pods, **more),
            "kubernetes": job(name, pods, **more),
        }[system]
        if system == "kubernetes":
            own["spec"]["scheduling"] = {"schedulingPolicy": {"gang": {}}}
        created = {"creationTimestamp": "2026-01-01T00:00:00Z"}
        own["metadata"] |= created
        objects += [stored(own), *(pods_of(own, [""] * pods, **created) if system == "yunikorn" else ())]
    holder = stored(job("holder", gangs))
    return [*objects, holder, *pods_of(holder, [f"n{i // 2}" for i in range(gangs)])]


@pytest.mark.slow
def test_the_orders_between_two_steps_are_listed_only_as_far_as_the_budget_goes(tmp_path, monkeypatch):
    alternatives, listed = YuniKornScheduler.alternatives, itertools.count()

    def counted(self, state, names):
        for each in alternatives(self, state, names):
            assert next(listed) < 1000
            yield each

    monkeypatch.setattr(YuniKornScheduler, "alternatives", counted)
    trials, scope = trials_of(tmp_path, busy("yunikorn", 14))
    model = trials.run([more_nodes(scope.source, 2)]).after.analysis.model
    with pytest.raises(Exhausted), Budget(math.inf, 100).charged():
        list(model.other_starts())
    assert next(listed)
    assert model.next_state(model.initial, Action(Event.CYCLE)).is_idle  # the spent budget is gone


def test_a_shared_deadline_interrupts_a_search_and_leaves_no_answer_behind(tmp_path):
    interrupted, fresh = (trials_of(tmp_path, busy("yunikorn", 2))[0].before for _ in range(2))
    with pytest.raises(OutOfTime), interrupted_at(clock()):
        interrupted.diagnosis("default/g1")
    assert interrupted.diagnosis("default/g1") == fresh.diagnosis("default/g1")


CAPPED = """
import resource, runpy
resource.setrlimit(resource.RLIMIT_CPU, (60, 60))
resource.setrlimit(resource.RLIMIT_DATA, (2 << 30, 2 << 30))
runpy.run_module("gangproof", run_name="__main__")
"""
COMMANDS = [
    "review --fixes fixes --time-limit 3 --check-time-limit 1",
    "what-if --drain n0 --add-nodes 2 n1 --gang g9 --moves --time-limit 0.5",
    "explain-pending --time-limit 1",
    "compare --time-limit 1",
    "place --time-limit 1",
    "schedule",
    "lint",
]


@pytest.mark.slow
@pytest.mark.parametrize(
    "system",
    ["yunikorn", *(pytest.param(each, marks=pytest.mark.subset(4)) for each in ("volcano", "kueue", "kubernetes"))],
)
@pytest.mark.parametrize("command", COMMANDS, ids=lambda each: each.split()[0])
def test_a_command_ends_under_caps_on_memory_and_cpu(tmp_path, system, command):
    arguments = [sys.executable, "-c", CAPPED, *command.split(), "--json", saved(tmp_path, busy(system, 40))]
    done = subprocess.run(arguments, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert done.returncode in (0, 1, 3), done.stderr
    assert json.loads(done.stdout)
