"""design.py stands alone, and each of its rules has a property that fails without the rule's enforcement."""

import inspect
import shutil

import pytest

from model.explore import Exploration, explore
from model.language import Variation, any_
from model.results.verdict import Outcome
from specs._support.loading import load_spec
from specs.predicate_cache import predicate_cache
from specs.predicate_cache.design import Annotation, Constraint, First, design
from tests.helpers.specs.graphs import graph_differences
from tests.helpers.specs.tables import violated

pytestmark = [pytest.mark.extended, pytest.mark.no_cover]


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    ("constraint", "only"), [(Constraint.SELECTOR, "meets_affinity"), (Constraint.AFFINITY, "meets_selector")]
)
def test_t1_selector_and_affinity_both_count(constraint, only):
    new = Variation(design(constraint=constraint, jobs=1))
    s = new.state
    new.replace_helper(
        "passes_predicate",
        lambda r, n: (getattr(s, only)[r, n] == 1) & (s.needs_gpu[r] <= s.has_gpu[n]) & (s.used(n) < s.room),
    )
    assert "pods_are_where_they_fit" in violated(explore(new))


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("first", [First.MASTER, First.WORKER])
def test_t3_and_t5_without_the_annotation_either_order_fails(first):
    assert explore(design(first=first, jobs=1)).outcome is Outcome.HOLDS
    failed = violated(explore(design(annotation=Annotation.NONE, first=first, jobs=1)))
    assert failed.keys() == {"no_suitable_node_is_refused", "all_jobs_can_run", "every_job_is_scheduled"}


def test_t4_tasks_with_one_key_share_errors():
    new = Variation(design(jobs=1)).replace_helper("has_error", lambda: False)
    assert explore(new)["an_error_is_read"].outcome is Outcome.VACUOUS


def test_t4_tasks_with_different_keys_do_not():
    new = Variation(design(jobs=1))
    s = new.state
    new.replace_helper("has_error", lambda j, n, old: any_(old(j, other, n) for other in s.Replica))
    assert "no_suitable_node_is_refused" in violated(explore(new))


def test_t6_a_master_without_a_constraint_takes_a_gpu_node():
    assert "masters_stay_off_gpu_nodes" in violated(explore(design(constraint=Constraint.NONE, jobs=1)))


def test_a_copy_outside_the_project_holds(tmp_path):
    copy = shutil.copy(inspect.getfile(inspect.unwrap(design)), tmp_path / "mine.py")
    verdict = explore(load_spec(str(copy)))
    assert verdict.outcome is Outcome.HOLDS
    assert verdict.coverage.distinct_states == explore(design()).coverage.distinct_states


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("annotation", Annotation)
def test_a_cache_that_is_off_is_the_full_machine_in_which_no_error_is_stored(annotation):
    full = Variation(predicate_cache(annotation=annotation)).replace_write("check_node", "error", lambda: False)
    off = predicate_cache(annotation=annotation, cache=False)
    assert dict(graph_differences(*(Exploration(machine, any_traces=True) for machine in (off, full)))) == {}
