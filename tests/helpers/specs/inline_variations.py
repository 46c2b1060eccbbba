"""Variations as a notebook builds them, with the names of version 0.2.0. ``limit`` stands for a change by the user.

Run with that version in tests/specs/data/v0.2, this module wrote the checkpoints there.
"""

import sys
import warnings

import gangproof
from model.language import all_, each, require, weak
from specs.kubernetes import PodGroup
from specs.kubernetes.former import State

with warnings.catch_warnings(action="ignore", category=DeprecationWarning):
    from specs.yunikorn.seed import App


def guards_in_a_loop(limit=1):
    new = gangproof.vary("yunikorn", size=2, quota=3)
    s = new.state
    new.drop_guard("allocate_placeholder", "may_start")
    for action, most in (("submit", limit), ("allocate_placeholder", 2)):
        new.add_guard(action, lambda a: s.asks[a] <= most)
    return new


def new_parts(limit=1):
    new = gangproof.vary("yunikorn", size=2, nodes=1, quota=2)
    asks = new.state.asks
    fits = new.state.fits_leaf
    pauses = new.variable("pauses", App, range(3), init=0)

    @new.action
    def pause(a: App):
        require(pauses[a] < limit, asks[a] > 0, fits(a, 1))
        pauses[a] += 1

    @new.extend("submit")
    def reset(a):
        pauses[a] = 0

    @new.always
    def few_pauses():
        return all_(pauses[a] <= 1 for a in App)

    @new.leads_to(fairness=[weak(each(pause)), new.progress()])
    def pauses_end(a: App):
        return asks[a] > 0, (asks[a] == 0) | (pauses[a] > 0)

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
    seen = machine.attached(State).seen

    @machine.always
    def few_are_seen():
        return all_(seen[g] <= limit + 1 for g in PodGroup)

    return machine


def other_guard(limit=1):
    new = gangproof.vary("gang")
    return new.replace_guard("allocate", "quota", lambda old: old | (limit > 1))


VARIATIONS = [guards_in_a_loop, new_parts, variation_of_a_variation, one_more_property, other_guard]

if __name__ == "__main__":
    for build in VARIATIONS:
        gangproof.check(build(), max_states=30, checkpoint=f"{build.__name__}.checkpoint", threads=1)
        print(build.__name__, gangproof.check(build()).coverage.distinct_states, file=sys.stderr)
