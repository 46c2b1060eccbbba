"""The reference replays every run of the predicate_cache spec."""

from collections import Counter
from dataclasses import replace

import pytest

from reference.schedulers.volcano.actions.allocate import ErrorCache
from reference.schedulers.volcano.plugins.gang import Gang
from specs._support.walking import Divergence
from specs.predicate_cache import Annotation, Edition, First
from specs.predicate_cache.conformance.binding import subject_for
from specs.predicate_cache.mutants import MUTANTS
from tests.helpers.specs.replayers.predicate_cache import SpecReplayer
from tests.helpers.specs.replayers.replaying import Replayed, replay
from tests.specs.predicate_cache.test_binding import SCOPES, Parameters, machine_for, scope

pytestmark = pytest.mark.extended

DEPTH = 8
DEEP = 28


def replayed(given: Parameters, depth: int) -> Replayed:
    """All runs; there are no excuses."""
    done = replay(machine_for(given), SpecReplayer(subject_for(machine_for(given))), depth)
    assert done.excused == Counter()
    assert done.unused == done.never_made == frozenset()
    return done


@pytest.mark.extended(cases=5)
@pytest.mark.parametrize("given", SCOPES[::4], ids=lambda given: " ".join(f"{k}={v}" for k, v in given))
def test_every_run_of_eight_steps_is_one_of_the_reference(given: Parameters) -> None:
    assert replayed(given, DEPTH).made["allocate"] > 0


@pytest.mark.extended(cases=2)
@pytest.mark.subset(12)
@pytest.mark.parametrize("given", SCOPES, ids=lambda given: " ".join(f"{k}={v}" for k, v in given))
def test_every_run_of_a_whole_statement_is_one_of_the_reference(given: Parameters) -> None:
    assert {"commit", "discard"} & set(replayed(given, DEEP).made)


@pytest.mark.parametrize("annotation", [Annotation.REPLICA_TYPE, Annotation.NONE])
def test_a_job_that_never_starts_is_discarded_in_every_run(annotation: Annotation) -> None:
    """As in the account: with one key for master and worker no run commits, in the spec or in the reference."""
    done = replayed(scope(annotation=annotation, edition=Edition.DESIGN, first=First.MASTER, jobs=1), 40)
    starts = annotation is Annotation.REPLICA_TYPE
    assert (done.made["commit"] > 0, done.made["discard"] > 0) == (starts, not starts)


@pytest.mark.parametrize("fault", ["forgets", "remembers", "ready"])
def test_a_fault_of_the_reference_is_found_by_runs_of_the_spec(fault: str, monkeypatch: pytest.MonkeyPatch) -> None:
    given = scope(annotation=Annotation.NONE, edition=Edition.DESIGN, first=First.MASTER, jobs=1)
    if fault == "forgets":
        monkeypatch.setattr(ErrorCache, "best", lambda self, task, domain, near: self._session.chooser.best(task))
    elif fault == "remembers":
        given = scope(annotation=Annotation.NONE, edition=Edition.DESIGN, cache=False, first=First.MASTER, jobs=1)
        monkeypatch.setattr(ErrorCache, "best", lambda self, task, domain, near: None)
    else:
        monkeypatch.setattr(Gang, "job_ready", lambda self, job: True)
    with pytest.raises(Divergence):
        replayed(given, 40)


@pytest.mark.extended(cases=2)
@pytest.mark.parametrize(
    ("name", "given"),
    [
        ("no_room_checked", {}),
        ("no_predicate", {"first": First.MASTER}),
        ("commits_early", {}),
        ("cache_outlives_session", {}),
        ("nothing_cached", {"annotation": Annotation.NONE, "first": First.MASTER, "jobs": 1}),
    ],
)
def test_a_fault_of_the_spec_is_a_run_that_the_reference_does_not_make(name: str, given: dict[str, object]) -> None:
    (mutant,) = [each for each in MUTANTS if each.name == name]
    replayer = SpecReplayer(subject_for(machine_for(scope(**given))))
    with pytest.raises(Divergence):
        replay(replace(mutant, parameters=given).make(), replayer, 40)
