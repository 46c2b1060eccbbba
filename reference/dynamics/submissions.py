"""How a workload enters the cluster. A workload is a job or a service, with one or more gangs.

A snapshot fixes one order of arrival, but an answer may have to hold for any. So a run can begin with the workloads
that hold nothing yet set aside as ``state.absent``, and bring them back one by one. For example, if b is submitted
before a, b becomes the older gang, whatever the snapshot says.
"""

from collections.abc import Collection, Iterable
from dataclasses import replace

from reference.dynamics.events import Event, Step, arriving, listed
from reference.dynamics.pods import is_held
from reference.dynamics.state import State


def is_new(state: State, workload: str) -> bool:
    """Return whether a workload holds nothing and is not on hold, as if it had just been submitted."""
    gangs, pods = state.members[workload]
    return not pods and not any(
        gang.pods or gang.status.holds_quota or gang.has_started or is_held(gang) for gang in gangs
    )


def submit(state: State, names: Iterable[str]) -> State:
    """Submit these absent workloads. Their gangs become the newest ones, in this order."""
    new = [gang for name in dict.fromkeys(names) for gang in state.absent.get(name, ())]
    gangs = [gang.submitted_as(number) for number, gang in enumerate(new, state.next_submitted)]
    arrived = {gang.workload for gang in new}
    state = replace(state, absent={name: own for name, own in state.absent.items() if name not in arrived})
    return state.with_gangs(gangs).changed(*arriving([gang.name for gang in new]))


def observe(state: State, workloads: Collection[str]) -> State:
    """Let the scheduler see these absent workloads of the snapshot. Unlike submitted ones, they keep their age."""
    gangs = [gang for name in workloads for gang in state.absent[name]]
    names = tuple(gang.name for gang in gangs)
    state = replace(state, absent={name: own for name, own in state.absent.items() if name not in workloads})
    return state.with_gangs(gangs).changed(Step(Event.OBSERVE, names, f"the scheduler sees {listed(names)}"))
