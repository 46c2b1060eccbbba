"""Variations as a notebook builds them, with names that version 0.2.0 had too.

``limit`` stands for a change by the user. That version wrote their checkpoints in tests/specs/data/v0.2.
"""

import gangproof
from model.language import all_, require
from specs.kubernetes import PodGroup


def guards_in_a_loop(limit=1):
    new = gangproof.vary("yunikorn", size=2, quota=3)
    s = new.state
    new.drop_guard("allocate_placeholder", "may_start")
    for action, most in (("submit", limit), ("allocate_placeholder", 2)):
        new.add_guard(action, lambda a: s.asks[a] <= most)
    return new


def variation_of_a_variation(limit=1):
    first = gangproof.vary("ray", instances=1, max_workers=1, jobs=1)
    s = first.state
    count = first.scalar("count", range(2), init=0)

    @first.action
    def tick():
        require(count < limit)
        count.next += 1

    second = gangproof.vary(first)
    second.remove("pending_jobs_run")
    second.add_guard("tick", lambda: second.enabled(s.tick))
    return second


def one_more_property(limit=1):
    machine = gangproof.machine("kubernetes", pods=2, nodes=2, misfits=0)
    seen = gangproof.vary(machine).state.seen

    @machine.always
    def few_are_seen():
        return all_(seen[g] <= limit + 1 for g in PodGroup)

    return machine


def other_guard(limit=1):
    new = gangproof.vary("gang")
    return new.replace_guard("allocate", "quota", lambda old: old | (limit > 1))
