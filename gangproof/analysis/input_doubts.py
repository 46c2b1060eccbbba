"""The doubts that hold under every policy and for the optimum, because they are about what we have read.

A placement is valid for the requests and the room in the ``Cluster``. If a reader had to leave something out, the real
ones may differ, whoever places the gangs. Caveats about the scheduler do not touch a proof about placements.

For example, a Job with a misspelt ``nodeSelector`` is in doubt here, even in the optimum. A Job whose scheduler has a
plugin that we do not model is not, because the plugin changes neither its request nor the nodes.

A *caveat* records something that was left out, and its ``effects`` say which answers that may change. A *doubt* is a
sentence on why a result may be wrong. The ``against_...`` methods of `Support` return one, or "" if there is none. A
*waiting rival* is a pod outside our model, such as one of another scheduler, that may delay a gang.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable
from typing import Final

from gangproof.analysis.support import Support
from reference.cluster import Caveat, Cluster, Effect, Placement, Reason, ReasonCode
from reference.cluster.reasons import CaveatCode

_CHANGES_A_START: Final = (
    Effect.BLOCKS | Effect.BLOCKS_LATER | Effect.BLOCKS_ADMISSION | Effect.ADMITS | Effect.ADMITS_IF_POSSIBLE
)
"""The effects by which a gang may wait although it starts in the model, or start although it waits there."""


def input_doubts(
    cluster: Cluster, placement: Placement, *, could_start: Collection[str] = (), is_alone: bool = False
) -> dict[str, str]:
    """Return each gang of ``placement`` whose result may be different in the real cluster, with the reason.

    ``could_start`` are pending gangs for which the answer finds room in another way, as after a move.
    With ``is_alone``, the question leaves out all other work that waits.

    Work that could not be read at all, such as a job of an unknown kind, has no gang. It must not pass in silence, so
    if no gang is in doubt, the keys are the *subjects* of the caveats about it: the names of what was left out.
    """
    caveats = [caveat for caveat in cluster.caveats if caveat.is_about_input]
    if is_alone:
        caveats = [caveat for caveat in caveats if caveat.code is not CaveatCode.WAITING_RIVAL]
    support = Support(cluster, caveats)
    gangs = cluster.gangs().keys()  # a user's policy may invent other names
    rivals = {caveat.gang: caveat.text for caveat in caveats if caveat.code is CaveatCode.WAITING_RIVAL}

    # First the gangs that start, or could: something unread may block them, or a rival may delay them.
    doubts: dict[str, str] = {}
    for gang in gangs & {*placement.admitted, *could_start}:
        doubts[gang] = support.against_start(gang, at_once=True) or rivals.get(gang, "")
    # Then the pending gangs, which may start in reality. A gang on hold is pending under every policy. If the hold is
    # for something that we do not support, we cannot tell whether it really waits, so the hold is the doubt.
    holds = cluster.on_hold()
    for gang in gangs & placement.pending.keys():
        reason = Reason.of(holds.get(gang) or placement.pending[gang])
        is_unread = not is_alone and gang in holds and reason.code is ReasonCode.UNSUPPORTED
        if is_unread:
            doubts[gang] = str(reason)
        else:
            doubts[gang] = support.against_waiting_now(gang, reason) or doubts.get(gang, "")

    found = {gang: doubt for gang, doubt in sorted(doubts.items()) if doubt}
    if found or is_alone:
        return found
    # Work that was skipped has no gang, so its kind stands for it.
    return {caveat.subject: caveat.text for caveat in caveats if caveat.subject in cluster.unread_work}


def doubts_over_time(caveats: Iterable[Caveat]) -> dict[str, str]:
    """Return the doubts about a simulation, by gang or else by subject. Any job can delay any other."""
    changing = (caveat for caveat in caveats if caveat.is_about_input and caveat.effects & _CHANGES_A_START)
    return {caveat.gang or caveat.subject: caveat.text for caveat in changing}
