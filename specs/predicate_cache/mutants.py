"""Mutants of the predicate_cache spec: three upstream bugs, and at least one fault for each property."""

from collections.abc import Callable
from typing import Final

from model.language import Machine, Variation, ite, require
from model.language.mutation import (
    disabled,
    drop_guard,
    rewritten,
    with_update,
    without_update,
)
from specs.mutant import Mutant
from specs.predicate_cache.design import Annotation, Checked, Constraint, Job, Node, Replica, TaskGroup, Workload
from specs.predicate_cache.machine import predicate_cache
from specs.predicate_cache.parameters import Edition

_NEVER: Final = ("all_jobs_can_run", "every_job_is_scheduled")


def _without_room(m: Machine) -> Callable[[Job, Replica, Node], None]:
    s = Variation(m).state

    def check_node(j: Job, r: Replica, n: Node) -> None:
        require(s.turn == j, s.task == r, s.checked[n] == Checked.NOT_YET)
        s.checked[n] = ite(s.suits[r, n] == 1, Checked.FITS, Checked.FAILED)

    return check_node


def _empty_key(m: Machine) -> Callable[[Job, Replica, Node], None]:
    s = Variation(m).state

    def check_node(j: Job, r: Replica, n: Node) -> None:
        require(s.turn == j, s.task == r, s.checked[n] == Checked.NOT_YET)
        fits = (s.suits[r, n] == 1) & (s.used(n) < 1)
        s.checked[n] = ite(s.has_error(j, r, n), Checked.REFUSED, ite(fits, Checked.FITS, Checked.FAILED))
        for g in TaskGroup:
            s.error[j, g, n] = s.error[j, g, n] | ~fits

    return check_node


_REPORTS = (
    Mutant(
        "no_task_spec",
        "the operator of the job sets no volcano.sh/task-spec, so its master and its workers share one key",
        "no_suitable_node_is_refused",
        predicate_cache,
        consequences=_NEVER,
        report="volcano#2937",
        changed={"annotation": Annotation.NONE},
    ),
    Mutant(
        "empty_role_is_a_key",
        "pods without a role share the empty key, so the ps, worker and chief of a TFJob share errors",
        "every_job_is_scheduled",
        predicate_cache,
        (rewritten("check_node", _empty_key, "check_node caches errors of pods without a role"),),
        {"workload": Workload.TFJOB, "annotation": Annotation.NONE, "edition": Edition.CURRENT},
        consequences=("all_jobs_can_run",),
        report="volcano#2198",
    ),
    Mutant(
        "cache_always_on",
        "the error cache cannot be switched off, and pods of a DaemonSet, which differ in their affinity, share a key",
        "every_job_is_scheduled",
        predicate_cache,
        (rewritten("check_node", _empty_key, "check_node caches errors although the switch is off"),),
        {"workload": Workload.DAEMONSET, "annotation": Annotation.NONE, "cache": False},
        consequences=("all_jobs_can_run",),
        report="volcano#2756",
    ),
)

_SEEDED = (
    Mutant(
        "cache_outlives_session",
        "errors of one session are reused in the next, when there may be room",
        "no_suitable_node_is_refused",
        predicate_cache,
        (without_update("open_session", "error"),),
        consequences=_NEVER,
    ),
    Mutant(
        "no_room_checked",
        "the predicate ignores free resources",
        "node_capacity",
        predicate_cache,
        (rewritten("check_node", _without_room, "check_node ignores room"),),
        {"cache": False},
    ),
    Mutant(
        "no_predicate",
        "every node passes",
        "pods_are_where_they_fit",
        predicate_cache,
        (with_update("check_node", "checked", lambda _: Checked.FITS),),
        {"cache": False, "jobs": 1, "room": 3},
        consequences=("masters_stay_off_gpu_nodes",),
    ),
    Mutant(
        "every_node_fails",
        "T1: no node passes",
        "all_jobs_can_run",
        predicate_cache,
        (with_update("check_node", "checked", lambda _: Checked.FAILED),),
        {"cache": False, "jobs": 1},
        consequences=("every_job_is_scheduled",),
    ),
    Mutant(
        "unconstrained_master",
        "the master has neither nodeSelector nor affinity, and takes the room of a worker",
        "masters_stay_off_gpu_nodes",
        predicate_cache,
        parameters={"jobs": 1},
        consequences=("every_job_is_scheduled",),
        changed={"constraint": Constraint.NONE},
    ),
    Mutant(
        "commits_early",
        "a statement is committed before every pod has a node",
        "no_partial_gang_is_bound",
        predicate_cache,
        (drop_guard("commit", "is_whole"),),
    ),
    Mutant(
        "discards_early",
        "T3: a statement is discarded although a node has passed",
        "no_job_that_fits_is_given_up",
        predicate_cache,
        (drop_guard("discard", "none_passed"),),
        consequences=("every_job_is_scheduled",),
    ),
    Mutant(
        "never_finished",
        "running jobs never end, so the second job finds no room",
        "all_jobs_can_run",
        predicate_cache,
        (disabled("finish"),),
        consequences=("every_job_is_scheduled",),
    ),
    Mutant(
        "checked_twice",
        "T4: a task checks a node again, and reads its own error",
        "the_cache_answers_by_key",
        predicate_cache,
        (drop_guard("check_node", "is_unchecked"),),
    ),
    Mutant(
        "stored_for_another_job",
        "T4: an error is stored under the key of a job that does not have the turn",
        "errors_are_stored_by_key",
        predicate_cache,
        (drop_guard("check_node", "has_turn"),),
    ),
    Mutant(
        "nothing_cached",
        "errors are not cached",
        "an_error_is_read",
        predicate_cache,
        (with_update("check_node", "error", lambda _: False),),
    ),
)

MUTANTS = (*_REPORTS, *_SEEDED)
