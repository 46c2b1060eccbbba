"""Mutants of the reservation spec. Each drops one guard."""

from model.language.mutation import drop_guard
from specs.mutant import Mutant
from specs.reservation.design import reservation

MUTANTS = (
    Mutant(
        "starts_early",
        "a gang starts before it has all of its placeholders",
        "no_partial_gang_runs",
        reservation,
        (drop_guard("start", "is_whole"),),
    ),
    Mutant(
        "drains_a_busy_instance",
        "the autoscaler drains an instance on which pods run",
        "no_partial_gang_runs",
        reservation,
        (drop_guard("drain", "is_empty"),),
    ),
    Mutant(
        "no_quota",
        "a gang is admitted although it does not fit the free quota",
        "quota_never_exceeded",
        reservation,
        (drop_guard("admit", "fits_quota"),),
    ),
    Mutant(
        "no_capacity",
        "a placeholder is put on a full instance",
        "no_instance_overfull",
        reservation,
        (drop_guard("reserve", "has_room"),),
    ),
    Mutant(
        "drains_a_needed_instance",
        "the autoscaler drains a new instance before the waiting gang has used it",
        "every_gang_starts",
        reservation,
        (drop_guard("drain", "is_not_needed"),),
    ),
    Mutant(
        "two_gangs_reserve",
        "two gangs reserve at once, and each takes half of the instances",
        "deadlock_free",
        reservation,
        (drop_guard("admit", "one_at_a_time"),),
        {"instances": 2, "quota": 6},
    ),
)
