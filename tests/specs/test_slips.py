"""Each slip breaks a sentence of its document, and violates the property of that sentence in a declared scope."""

import pytest

import gangproof
from model.explore import explore
from model.language import Variation, any_, ite, max_, min_, require, sum_, when
from model.results.verdict import Outcome
from specs.composite import composite
from specs.kubernetes.design import design as kubernetes
from specs.predicate_cache.design import design as predicate_cache
from specs.volcano.design import design as volcano
from specs.yunikorn.current.machine import yunikorn_current
from specs.yunikorn.design import design as yunikorn
from tests.helpers.specs import proposals

pytestmark = [pytest.mark.extended, pytest.mark.no_cover]

SLIPS = []


def slip(spec, scope, violated, marks=pytest.mark.slow):
    def register(change):
        SLIPS.append(pytest.param(spec, scope, violated, change, id=change.__name__, marks=marks))

    return register


# ---- yunikorn


@slip(yunikorn, "default", "timers_release_all_placeholders", pytest.mark.extended)
def a_running_application_is_cleaned_up(new, s):
    @new.action
    def trim(a: s.App):
        require(s.state[a] == s.AppState.RUNNING, s.unreleased(a) > 0, s.no_message_in_flight())
        s.mark_for_release(a)


@slip(yunikorn, "default", "timers_release_all_placeholders")
def its_placeholders_go_without_a_confirmation(new, s):
    @new.action
    def trim(a: s.App):
        require(s.state[a] == s.AppState.RUNNING, s.unreleased(a) > 0)
        s.released[a] += s.unreleased(a)
        for n in s.Node:
            s.placeholders[a, n] = 0


def add_heartbeat(new):
    is_odd = new.scalar("is_odd", bool, init=False)

    @new.action
    def beat():
        is_odd.next = ~is_odd


@slip(yunikorn, "default", "placeholders_can_be_replaced", pytest.mark.extended)
def preemption_is_no_replacement(new, s):
    proposals.preempt_placeholder(new, s)
    new.add_guard("replace", lambda a: s.state[a] != s.AppState.RUNNING)


@slip(yunikorn, "default", "same_node_is_tried")
def a_lost_placeholder_is_no_confirmation(new, s):
    proposals.lose_parked_placeholder(new, s)
    new.add_guard("confirm_on_same_node", lambda a: s.state[a] != s.AppState.RUNNING)


@slip(yunikorn, "passing", "asks_that_fit_are_scheduled")
def a_withdrawal_is_no_allocation(new, s):
    proposals.withdraw_ask(new, s)
    new.add_guard("replace_pending", lambda a: s.running(a) == 0)


@slip(yunikorn, "default", "timers_can_expire")
def a_heartbeat_is_no_timer(new, s):
    add_heartbeat(new)
    new.remove("clean_up")


@slip(yunikorn, "default", "other_nodes_are_tried")
def a_heartbeat_loses_no_node(new, s):
    add_heartbeat(new)
    new.drop_write("confirm_on_other_node", "reals")

    @new.extend("confirm_on_other_node")
    def stay_pending(a):
        s.real_asks[a] += 1


@slip(yunikorn_current, "default", "gangs_start_whole", pytest.mark.extended)
def the_core_drops_a_pending_ask(new, s):
    @new.action
    def drop_ask(a: s.App, p: s.Member):
        require(s.placeholder[a, p] == s.Placeholder.PENDING, s.allocated(a) > 0)
        s.placeholder[a, p] = s.Placeholder.GONE
        s.release[a, p] = s.Reason.TIMEOUT
        s.timed_out.add(a, p, 1)


@slip(yunikorn_current, "default", "gangs_start_whole")
def the_shim_hears_of_a_placeholder_without_a_node(new, s):
    new.replace_guard(
        "hear_allocation",
        "s.told[a, p]",
        lambda old, a, p: old | ((s.task[a, p] == s.Task.SCHEDULING) & (s.allocated(a) > 0)),
    )


# ---- kubernetes


@slip(kubernetes, "equal_gangs", "gate_is_passed", pytest.mark.extended)
def enters_the_queue_through_backoff(new, s):
    new.drop_guard("reject_invalid", "comes_first")


@slip(kubernetes, "shared_nodes", "gangs_run_and_leave_whole", pytest.mark.extended)
def eviction_frees_one_node(new, s):
    @new.action
    def victims_leave(v: s.PodGroup, n: s.Node):
        require(s.disrupted[v], s.binding(v) == 0, ~s.cycles(v), s.bound[v, n] > 0)
        s.wake()
        s.disrupted[v] = False
        s.seen[v] -= s.bound[v, n]
        s.scheduled[v] -= s.bound[v, n]
        s.bound[v, n] = 0


@slip(kubernetes, "shared_nodes", "later_pods_join_their_group")
def later_pods_are_never_queued(new, s):
    new.add_guard("pre_enqueue", lambda g: s.scheduled[g] == 0)


@slip(kubernetes, "shared_nodes", "a_group_is_placed_if_it_can_be")
def spare_pods_are_passed_over(new, s):
    new.replace_guard("fail_pod", "fits_nowhere", lambda g, old: old | (s.proposals(g) >= s.min_count))


@slip(kubernetes, "shared_nodes", "a_group_is_placed_if_it_can_be")
def later_pods_fail_untried(new, s):
    new.replace_helper("failed", lambda g, old: old(g) | (s.cycles(g) & (s.counted > 0) & ~s.judged))


@slip(kubernetes, "equal_gangs", "snapshot_is_kept")
def filter_reads_the_cluster(new, s):
    new.replace_helper("has_unit", lambda g, n: s.load(n) + s.proposed[g, n] < s.capacity)


@slip(kubernetes, "shared_nodes", "success_binds_what_was_placed")
def bound_to_another_node(new, s):
    @new.action
    def bind_elsewhere(g: s.PodGroup, n: s.Node, other: s.Node):
        require(s.no_cycle(), n != other, s.assumed[g, n] > 0, s.load(other) < s.capacity)
        s.assumed[g, n] -= 1
        s.bound[g, other] += 1


@slip(kubernetes, "equal_gangs", "unschedulable_ends_a_cycle")
def failure_has_no_backoff(new, s):
    new.replace_write("decide_unschedulable", "queue", lambda old: ite(s.event_seen, s.Queue.ACTIVE, old))


@slip(kubernetes, "three_priorities", "failure_tries_preemption")
def an_event_skips_preemption(new, s):
    new.replace_guard("decide_unschedulable", "tried_preemption", lambda old: old | s.event_seen)


@slip(kubernetes, "equal_gangs", "failure_tries_preemption")
def a_failed_cycle_waits_for_its_equal(new, s):
    new.replace_helper("has_victim", lambda g: any_((v != g) & s.can_be_evicted(v) for v in s.PodGroup))


# ---- volcano


@slip(volcano, "namespace_weights", "turns_follow_namespace_shares", pytest.mark.extended)
def weights_are_inverted(new, s):
    new.replace_helper(
        "uses_no_more", lambda q, n, k: s.in_namespace[q, n] * s.weight[n] <= s.in_namespace[q, k] * s.weight[k]
    )


@slip(volcano, "namespace_weights", "the_highest_quota_counts")
def quotas_are_added(new, s):
    new.replace_helper("highest_quota", lambda n: min_(3, 1 + sum_(s.quota[n, k] for k in s.Quota)))


@slip(volcano, "namespace_weights", "the_highest_quota_counts")
def a_weight_never_falls(new, s):
    new.replace_helper("highest_quota", lambda n, old: max_(old(n), s.weight[n]))


@slip(volcano, "two_quotas", "the_highest_quota_counts", pytest.mark.extended)
def two_weights_are_summed(new, s):
    new.replace_helper("highest_quota", lambda n: max_(1, min_(2, sum_(s.quota[n, k] for k in s.Quota))))


@slip(volcano, "tight_memory", "turns_follow_namespace_shares")
def shares_count_tasks(new, s):
    new.replace_helper("namespace_share", lambda q, n: s.in_namespace[q, n])


@slip(volcano, "large_gangs", "a_ready_job_ends_its_turn")
def a_job_keeps_its_turn_while_it_has_tasks(new, s):
    new.replace_write("commit", "turn", lambda q, n, j: s.placed(q, n, j) < s.total(q, n, j))


@slip(volcano, "large_gangs", "turns_stop_at_readiness")
def a_gang_needs_all_tasks(new, s):
    new.replace_helper("least", lambda q, n, j: s.size[q, n, j])


@slip(volcano, "large_gangs", "no_job_that_fits_is_left_out", pytest.mark.extended)
def the_last_unit_is_never_allocated(new, s):
    new.replace_helper("fits", lambda: s.free() > 1)


@slip(volcano, "large_gangs", "sessions_even_out_shares")
def drf_offers_a_gang_one_victim(new, s):
    new.replace_helper("drf_allows", lambda q, n, j, k, i, old: old(q, n, j, k, i) & (s.lost_by(k) == 0))


@slip(volcano, "large_gangs", "sessions_even_out_shares")
def drf_never_compares_namespaces(new, s):
    new.replace_helper("drf_allows", lambda q, n, j, k, i, old: old(q, n, j, k, i) & (k == n))


@slip(volcano, "large_gangs", "sessions_even_out_shares")
def a_job_that_is_not_ready_never_preempts(new, s):
    new.replace_helper("may_try", lambda q, n, j, old: old(q, n, j) & s.is_ready(q, n, j))


@slip(volcano, "job_order", "sessions_even_out_shares")
def drf_never_compares_jobs(new, s):
    new.replace_helper("drf_allows", lambda q, n, j, k, i, old: old(q, n, j, k, i) & (k != n))


@slip(volcano, "large_gangs", "victims_keep_their_gang")
def a_discarded_statement_evicts(new, s):
    @new.extend("discard_preemption")
    def evict(q):
        s.in_queue[q] -= sum_(s.lost_by(k) for k in s.Namespace)
        for k in s.Namespace:
            s.in_namespace[q, k] -= s.lost_by(k)
            for i in s.Job:
                s.bound[q, k, i] -= s.evicted[k, i]


# ---- predicate_cache


@slip(predicate_cache, "partial_room", "no_partial_gang_is_bound", pytest.mark.extended)
def a_failed_job_keeps_its_nodes(new, s):
    new.drop_write("discard", "placed")


@slip(predicate_cache, "no_free_gpu", "no_partial_gang_is_bound", pytest.mark.extended)
def a_failed_job_keeps_its_master(new, s):
    new.drop_write("discard", "placed")

    @new.extend("discard")
    def release_the_workers(j):
        for r in s.Replica:
            for n in s.Node:
                s.placed[j, r, n] = ite(s.needs_gpu[r] == 0, s.placed[j, r, n], 0)


@slip(predicate_cache, "shared_nodes", "errors_are_stored_by_key")
def a_lack_of_room_is_forgotten(new, s):
    @new.extend("allocate")
    def forget(j, r):
        for g in s.TaskGroup:
            for node in s.Node:
                with when(s.suits[r, node] == 1):
                    s.error[j, g, node] = False


@slip(predicate_cache, "mixed_node", "node_capacity", pytest.mark.extended)
def room_is_counted_per_template(new, s):
    new.replace_helper(
        "passes_predicate", lambda r, n: (s.suits[r, n] == 1) & (sum_(s.placed[j, r, n] for j in s.Job) < s.room)
    )


@slip(predicate_cache, "shared_nodes", "no_job_that_fits_is_given_up", pytest.mark.extended)
def a_second_job_is_abandoned(new, s):
    @new.action
    def give_up(j: s.Job):
        require(s.turn == j, s.task.is_none(), ~s.is_whole(j), any_(s.phase[k] == s.Phase.BOUND for k in s.Job))
        s.phase[j] = s.Phase.TRIED
        s.turn.next = None
        s.release(j)


# ---- composite


@slip(composite, "default", "rack_capacity", pytest.mark.extended)
def other_workloads_are_not_counted(new, s):
    new.replace_helper("used", lambda r, old: old(r) - s.busy[r])


@slip(composite, "default", "the_decision_has_enough_children", pytest.mark.extended)
def one_child_is_enough(new, s):
    new.replace_helper("enough", lambda has: any_(has(c) for c in s.Child))


@slip(composite, "default", "quorum_comes_first")
def one_pod_is_a_quorum(new, s):
    new.replace_helper("has_quorum", lambda: any_(s.seen[c] > 0 for c in s.Child))


@slip(composite, "spare_child", "quorum_comes_first")
def the_quorum_needs_all_children(new, s):
    new.replace_helper("has_quorum", lambda: ~any_(s.seen[c] < s.min_count for c in s.Child))


@slip(composite, "spare_child", "quorum_comes_first")
def a_heartbeat_brings_no_quorum(new, s):
    add_heartbeat(new)
    new.replace_helper("has_quorum", lambda: ~any_(s.seen[c] < s.min_count for c in s.Child))


@slip(composite, "scores", "the_root_is_in_one_block")
def later_pods_take_any_block(new, s):
    new.replace_helper("holds_placed", lambda b: s.number[b] >= 0)


@slip(composite, "scores", "the_best_block_wins")
def the_score_counts_one_child(new, s):
    new.replace_helper("score", lambda b: max_(s.score_of(c, b) for c in s.Child))


@slip(composite, "scores", "the_best_block_wins")
def the_first_feasible_block_wins(new, s):
    new.replace_helper("is_open", lambda b, old: old(b) & ~any_(s.score(d) > 0 for d in s.Block))


@slip(composite, "nested", "children_are_judged_in_turn")
def a_failed_composite_is_not_rolled_back(new, s):
    new.replace_helper("is_rolled_back", lambda g: s.level[g] >= 0)


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(("spec", "scope", "violated", "change"), SLIPS)
def test_a_slip_violates_its_property(spec, scope, violated, change):
    sizes = {"default": {}} | {declared.name: declared.parameters for declared in spec().scopes}
    new = Variation(spec(**sizes[scope]))
    change(new, new.state)
    assert explore(new)[violated].outcome is Outcome.VIOLATED


PROTECTIONS = {
    "four pods of each job": lambda s: lambda q, k, i: s.bound[q, k, i] - s.evicted[k, i] > 4,
    "all but one pod at a time": lambda s: lambda k: s.lost_by(k) == 0,
    "large jobs": lambda s: lambda q, k, i: s.size[q, k, i] < 5,
}


@pytest.mark.slow
@pytest.mark.parametrize("protected", PROTECTIONS)
def test_another_plugin_that_protects_victims_is_no_slip(protected):
    (sizes,) = (declared.parameters for declared in volcano().scopes if declared.name == "large_gangs")
    new = Variation(volcano(**sizes))
    new.add_guard("choose_victim", PROTECTIONS[protected](new.state))
    assert explore(new).first_violation is None


@pytest.mark.extended(cases=2)
@pytest.mark.parametrize(
    ("spec", "removed", "violated"),
    [
        ("yunikorn", "allocate_placeholder", "no_starving_gangs"),
        (yunikorn_current, "allocate_placeholder", "no_starving_gangs"),
        ("autoscaled_gang", "allocate", "waiting_applications_are_not_stuck"),
        (kubernetes, "decide_unschedulable", "failure_tries_preemption"),
    ],
)
def test_a_heartbeat_does_not_hide_that_nothing_else_can_happen(spec, removed, violated):
    new = gangproof.vary(spec).remove(removed)
    add_heartbeat(new)
    assert explore(new)[violated].outcome is Outcome.VIOLATED


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("spec", [kubernetes, volcano, predicate_cache, composite], ids=lambda spec: spec.__module__)
def test_the_design_holds_in_its_scopes(spec):
    assert gangproof.check(spec, scopes=True).outcome is Outcome.HOLDS
