"""The fixes that the findings suggest, as variations. No release of Ray has them."""

# The names in `Variation.state` have no static types.
# mypy: warn-return-any=False

from collections.abc import Callable

from model.language import Expr, Machine, Variation
from specs.ray.design import Instance, S


def leaving_workers_do_not_count(base: Machine) -> Machine:
    """A worker that was asked to drain no longer counts. See findings/minimum-drains.md and drained-twice.md."""
    new = Variation(base)
    s = new.state

    def unless_asked_to_drain(i: Instance, old: Callable[[Instance], Expr]) -> Expr:
        return old(i) & (s.status[i] != S.RAY_STOP_REQUESTED)

    new.remove("drain_again", "every_choice_moves_a_row")
    new.replace_helper("counts", unless_asked_to_drain)
    new.replace_helper("is_worker", unless_asked_to_drain)
    return new.replace_helper("count_drain", lambda: None)


def only_running_workers_are_drained(base: Machine) -> Machine:
    """An instance over the maximum is left until it can be terminated. See findings/requested-is-drained.md."""
    new = Variation(base)
    new.remove("drain_unstarted")
    return new.replace_helper("is_drained_before_it_runs", lambda: False)


def installation_ignores_drains(base: Machine) -> Machine:
    """A record stays RAY_INSTALLING while its node drains. See findings/installing-drains.md."""
    new = Variation(base)
    s = new.state
    return new.replace_guard("ray_stopping", "is_behind", lambda i, old: old & (s.status[i] != S.RAY_INSTALLING))
