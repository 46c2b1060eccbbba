"""Mutants of the volcano_reclaim spec: upstream bugs, and at least one fault for each property."""

from collections.abc import Callable
from typing import Final

from model.language import Machine, any_, ite, require
from model.language.mutation import disabled, drop_guard, rewritten
from specs.mutant import Mutant
from specs.volcano.reclaim.machine import start, volcano_reclaim
from specs.volcano.reclaim.state import Claims, Job, Line, Needs, Node, Phase, Queue, Stage, State
from specs.volcano.reclaim.statements import may_pipeline

_Evict = Callable[[Queue, Job, Queue, Job, Node], None]


def _room_only(m: Machine) -> Callable[[Queue, Job], None]:
    s = m.attached(State)

    def enqueue(q: Queue, j: Job) -> None:
        require(s.stage == Stage.ENQUEUE, s.is_next(q, j), s.is_first(q))
        s.phase[q, j] = ite(any_(s.idle(n) > 0 for n in Node), Phase.INQUEUE, Phase.PENDING)
        s.line[q, j] = Line.OUT

    return enqueue


def _idle_only(m: Machine) -> Callable[[Queue, Job, Node], None]:
    s = m.attached(State)

    def pipeline(q: Queue, j: Job, n: Node) -> None:
        require(s.turn[q, j], s.goes_on(q, j), s.fits(q, n), may_pipeline(s, q, n), s.stage != Stage.ALLOCATE)
        s.piped[q, j, n] += 1
        s.clearing[n] = False

    return pipeline


def _all_with_pending_tasks(m: Machine) -> Callable[[], None]:
    s = m.attached(State)

    def start_reclaim() -> None:
        require(s.is_over(Stage.ALLOCATE))
        start(s, Stage.RECLAIM, s.wants)

    return start_reclaim


def _at_once(m: Machine) -> _Evict:
    s = m.attached(State)

    def evict(q: Queue, j: Job, p: Queue, i: Job, n: Node) -> None:
        require(s.turn[q, j], s.stage == Stage.RECLAIM, s.is_starving(q, j), ~s.some_node_fits(q), s.deserves(q, 1))
        require(p != q, s.running[p, i, n] > 0, s.ready(p, i) > s.minimum, ~s.deserves(p, 0))
        s.running[p, i, n] -= 1
        s.releasing[p, i, n] += 1

    return evict


def _victims_nodes_only(m: Machine) -> Callable[[Queue, Job, Node], None]:
    s = m.attached(State)

    def pipeline(q: Queue, j: Job, n: Node) -> None:
        require(s.turn[q, j], s.goes_on(q, j), s.fits(q, n), may_pipeline(s, q, n))
        require((s.stage == Stage.ALLOCATE) | s.clearing[n])
        s.piped[q, j, n] += 1
        s.clearing[n] = False

    return pipeline


def _one_by_one(m: Machine) -> Callable[[Queue, Job], None]:
    s = m.attached(State)

    def bind(q: Queue, j: Job) -> None:
        require(s.stage == Stage.CLOSED, any_((s.pipelined[q, j, n] > 0) & (s.idle(n) > 0) for n in Node))
        for n in Node:
            bound = ite(s.pipelined[q, j, n] <= s.idle(n), s.pipelined[q, j, n], 0)
            s.running[q, j, n] += bound
            s.pipelined[q, j, n] -= bound

    return bind


_REPAIRED: Final = {"repaired": True}
_TWO_OF_TWO: Final = {"size": 4, "nodes": 4, "minimum": 2, "repaired": True}
_ONE_NODE_FREE: Final = {"nodes": 4, "minimum": 2, "repaired": True}
_ONE_EACH: Final = {"size": 1, "nodes": 1, "claims": Claims.UNTIL, "repaired": True}

_REPORTS = (
    Mutant(
        "single_task_jobs_evict_each_other",
        "the gang plugin lets a job with minAvailable 1 be evicted completely, so two one-task jobs evict "
        "each other forever",
        "every_job_ends",
        volcano_reclaim,
        (drop_guard("evict", "can_spare"),),
        _ONE_EACH,
        consequences=("victims_are_chosen_by_every_plugin",),
        report="volcano#377",
    ),
    Mutant(
        "ping_pong",
        "a queue may reclaim until it reaches or exceeds its deserved share, so two queues take one task "
        "back and forth",
        "every_job_ends",
        volcano_reclaim,
        parameters={"needs": Needs.PENDING},
        changed={"claims": Claims.UNTIL},
        report="volcano#561",
    ),
    Mutant(
        "pending_tasks_reclaim",
        "reclaim runs for any job with pending tasks, not only for those below minAvailable",
        "only_starving_jobs_reclaim",
        volcano_reclaim,
        (rewritten("start_reclaim", _all_with_pending_tasks, "all jobs with pending tasks are queued for reclaim"),),
        {"claims": Claims.UNTIL, "repaired": True},
        consequences=("every_job_ends",),
        report="volcano#3869",
    ),
    Mutant(
        "full_cluster_bars_enqueue",
        "enqueue requires idle room in the cluster, and reclaim considers only Inqueue jobs",
        "a_lacking_queue_is_let_in",
        volcano_reclaim,
        (rewritten("enqueue", _room_only, "enqueue admits a job only while a node has idle room"),),
        consequences=("a_task_is_evicted",),
        report="volcano#569",
    ),
    Mutant(
        "evicts_without_statement",
        "reclaim evicts without a statement, so victims are lost even if the gang cannot start",
        "evictions_let_a_gang_start",
        volcano_reclaim,
        (rewritten("evict", _at_once, "evict takes effect at once"),),
        {"queues": 3, "nodes": 1, "room": 5, "size": 5, "minimum": 2, "claims": Claims.UNTIL, "repaired": True},
        consequences=("evictions_are_needed", "every_job_ends"),
        report="volcano#3673",
    ),
    Mutant(
        "victims_nodes_only",
        "nodes without victims are skipped, so a gang that also needs a free node gets nothing (reported for preempt)",
        "no_statement_is_discarded_while_a_node_fits",
        volcano_reclaim,
        (
            rewritten("pipeline", _victims_nodes_only, "pipeline only where a victim was chosen"),
            drop_guard("evict", "some_node_fits"),
        ),
        _ONE_NODE_FREE,
        consequences=("no_eviction_while_a_node_fits", "a_task_is_evicted"),
        report="volcano#3291",
    ),
    Mutant(
        "pipelined_rolled_back",
        ("allocate discards pipelined tasks because they do not make the job ready, so the task evicts another victim"),
        "evictions_are_needed",
        volcano_reclaim,
        (rewritten("pipeline", _idle_only, "allocate places tasks on idle room only"),),
        report="volcano#540",
        consequences=("no_eviction_while_a_node_fits", "no_statement_is_discarded_while_a_node_fits"),
    ),
)

_SEEDED = (
    Mutant(
        "room_not_looked_at_first",
        "victims are chosen before free room is checked",
        "no_eviction_while_a_node_fits",
        volcano_reclaim,
        (drop_guard("evict", "some_node_fits"),),
        _ONE_NODE_FREE,
    ),
    Mutant(
        "binds_before_termination",
        "pipelined tasks are bound while their victims are still terminating",
        "node_capacity",
        volcano_reclaim,
        (drop_guard("bind", "s.idle(n)"),),
        _REPAIRED,
    ),
    Mutant(
        "room_promised_twice",
        "resources promised to pipelined tasks are ignored",
        "room_is_promised_once",
        volcano_reclaim,
        (drop_guard("pipeline", "s.fits(q, n)"),),
        _REPAIRED,
        consequences=("all_jobs_can_end", "every_job_ends", "a_task_is_evicted", "values_in_range"),
    ),
    Mutant(
        "gang_not_asked",
        "only the capacity plugin selects victims",
        "victims_are_chosen_by_every_plugin",
        volcano_reclaim,
        (drop_guard("evict", "can_spare"),),
        {"jobs": 2, "size": 2, "nodes": 1, "room": 2},
    ),
    Mutant(
        "priority_not_asked",
        "only the gang plugin selects the victims of preempt",
        "victims_are_chosen_by_every_plugin",
        volcano_reclaim,
        (drop_guard("preempt", "s.comes_before(q, j, i)"),),
        {"queues": 1, "jobs": 2, "size": 2, "nodes": 2, "preempt": True},
    ),
    Mutant(
        "partial_bind",
        "a job's pipelined tasks are bound one by one",
        "no_partial_gang_runs",
        volcano_reclaim,
        (rewritten("bind", _one_by_one, "bind applies to each task that has room"),),
        _TWO_OF_TWO,
    ),
    Mutant(
        "nothing_evicted",
        "no victim is found",
        "a_task_is_evicted",
        volcano_reclaim,
        (disabled("evict"),),
    ),
    Mutant(
        "never_terminated",
        "evicted tasks never terminate",
        "all_jobs_can_end",
        volcano_reclaim,
        (disabled("terminated"),),
        consequences=("every_job_ends",),
    ),
)

MUTANTS = (*_REPORTS, *_SEEDED)
