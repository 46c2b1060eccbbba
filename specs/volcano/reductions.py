"""The design without one of its parts. The part's variables go too, so that states and traces stay short."""

from model.language import Machine, Variation


def fixed_weights(design: Machine) -> Machine:
    """No ResourceQuota changes, so every namespace keeps the weight that it begins with."""
    new = Variation(design).drop_write("open_session", "weight")
    new.remove("weights_are_positive", "the_highest_quota_counts", "a_session_keeps_its_weights")
    new.remove("a_changed_quota_counts")
    return new.remove("change_quota", "quota", "quota_changes_left", "Quota")


def without_preemption(design: Machine) -> Machine:
    """The preempt action is disabled, as it was when the design was written."""
    new = Variation(design).drop_guard("close_session", "no_preemptor").drop_write("close_session", "gave_up")
    new.remove("preemption_follows_shares", "victims_keep_their_gang", "sessions_even_out_shares", "preemption_ends")
    new.remove("victims_are_those_of_both_plugins", "preemptors_stop_at_readiness", "preemptors_give_up_last")
    new.remove("pop_preemptor", "take_place", "commit_preemption", "discard_preemption", "choose_victim")
    return new.remove("preemptor", "gave_up", "evicted", "gained")
