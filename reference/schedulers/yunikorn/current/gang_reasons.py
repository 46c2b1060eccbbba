"""Why a gang does not run after YuniKorn has tried it.

A gang first holds its room with *placeholder* pods, and times out if they are not all bound. A *Hard* gang then fails,
while a *Soft* one goes on as ordinary pods. The reason names the latest of those stages that matters, and then the
cause, such as a timeout with 3 of 4 pods reserved, followed by why the fourth found no node.

``gang.rejected``, ``timed_out`` and ``preempted`` are each a reason, or None if that has not happened.
"""

from reference.cluster.reasons import Reason, clauses
from reference.framework.reasons import reworded
from reference.schedulers.yunikorn.current.gang import Gang
from reference.schedulers.yunikorn.current.gang_shim import GangShim
from reference.schedulers.yunikorn.current.reasons import why_waiting
from reference.schedulers.yunikorn.reasons import at_timeout, timed_out


def why_not_running(shim: GangShim, name: str) -> Reason:
    """Return why a submitted gang does not run.

    A rejection or a timeout comes first, because it has ended the gang or its attempt to hold room. Otherwise the
    reason is why its next pod waits.
    """
    gang = shim.gangs.get(name) or shim.ended[name]
    if gang.rejected:
        return reworded(gang.rejected, f"it is rejected: {gang.rejected}")
    if name in shim.ended and gang.timed_out:
        return gang.timed_out
    cause, bound, members = _cause(shim, gang), len(gang.bound), gang.needed.total()
    # A gang that has timed out without ending has gone on as ordinary pods. It may have lost some to a preemption.
    if gang.timed_out and cause is gang.preempted:
        return reworded(cause, clauses(cause, gang.timed_out))
    if gang.timed_out:
        text = f"after the placeholder timeout it runs {bound} of {members} pods, as its style is Soft"
        return timed_out(cause, clauses(text, cause), bound, members)
    if gang.unreserved:  # it still waits for placeholders, so their size is not the problem yet
        return cause
    for group in gang.missing():
        if (name, group) in shim.undersized:
            text = f"pods of {group} are larger than their placeholders, which are released"
            return reworded(cause, clauses(text, cause))
    return cause


def why_timed_out(shim: GangShim, gang: Gang) -> Reason:
    """Return the reason for a placeholder timeout that is about to fire, while the gang still has its pods."""
    cause, bound = _cause(shim, gang), len(gang.bound)
    members = sum(group.min_member for group in gang.groups.values())
    return timed_out(cause, clauses(at_timeout(bound, members), cause), bound, members)


def _cause(shim: GangShim, gang: Gang) -> Reason:
    """Return why the first pod that the gang needs is waiting, or else how it lost its pods."""
    missing = gang.missing()  # by task group, how many real pods it lacks
    for ask in shim.asks_without_node(gang):
        if ask.task_group in missing or not missing:
            return why_waiting(shim.partition, shim.partition.applications[ask.application], ask)
    return gang.preempted or Reason("the others were lost with their nodes")
