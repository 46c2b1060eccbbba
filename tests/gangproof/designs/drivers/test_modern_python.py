"""A user's code may rely on lazy annotations, and on the default start method of `multiprocessing`."""

import runpy
from pathlib import Path

import pytest

import gangproof
from gangproof import Application, Cluster, Node, Queue, QueueTree, Resources, TaskGroup

pytestmark = pytest.mark.extended

CPU = Resources(vcore=1000)
QUEUES = QueueTree(Queue("root", children=(Queue("root.q"),)))
CLUSTER = Cluster((Node("n1", CPU),), QUEUES, (Application("a", "root.q", (TaskGroup("w", 1, CPU),)),))

ANNOTATED = """
from typing import TYPE_CHECKING
import gangproof
if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence
    from gangproof import Cluster, Context, Placement

class Driver:
    inputs = ["submit"]
    def __init__(self, size: int | Sequence[int]) -> None: pass
    def perform(self, action: str, app: str) -> Sequence[tuple]: return [("allocate", app, "*")]
    def observer(self, of: Cluster) -> Mapping: pass

def policy(cluster: Cluster, context: Context | None = None) -> Mapping:
    assert context is not None
    return {}

@gangproof.by_score
def scored(request: Mapping, free: Mapping) -> int: return 0

def holds(cluster: Cluster, placement: Placement) -> bool: return True
"""
WITH_A_POOL = """
from concurrent.futures import ProcessPoolExecutor
def work(): return {("a", "w", "n1"): 1}
def policy(cluster):
    with ProcessPoolExecutor(1) as pool:
        return pool.submit(work).result()

class Driver:
    inputs = ["submit"]
    def perform(self, action, app):
        assert policy(None)
        return [("allocate", app, "*")]
"""


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("is_file", [False, True])
def test_an_annotation_may_name_what_only_a_type_checker_imports(is_file):
    Path("mine.py").write_text(ANNOTATED)
    names = ("Driver", "policy", "scored", "holds")
    mine = {name: f"mine.py:{name}" for name in names} if is_file else runpy.run_path("mine.py")
    assert gangproof.fuzz_driver("gang", mine["Driver"], draws=0, inputs=20).failure is None
    assert gangproof.fuzz(mine["policy"], clusters=5, properties=[mine["holds"]]).failure is None
    assert gangproof.schedule(CLUSTER, mine["scored"]).placement.assignments


@pytest.mark.parametrize("is_isolated", ["0", "1"])
def test_the_file_of_a_policy_may_use_a_process_pool(is_isolated, monkeypatch):
    monkeypatch.setenv("GANGPROOF_ISOLATE_FILES", is_isolated)
    Path("mine.py").write_text(WITH_A_POOL)
    assert gangproof.schedule(CLUSTER, "mine.py:policy").placement.assignments


@pytest.mark.slow
def test_the_file_of_a_driver_may_use_a_process_pool():
    Path("mine.py").write_text(WITH_A_POOL)
    assert gangproof.fuzz_driver("gang", "mine.py", draws=0, inputs=2).failure is None
