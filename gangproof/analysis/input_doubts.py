"""The doubts that hold under every policy and for the optimum, because they are about what we have read.

A placement is valid for the requests and the room in the ``Cluster``. If a reader had to leave something out, the real
ones may differ, whoever places the gangs. Caveats about the scheduler do not touch a proof about placements.

For example, a Job with a misspelt ``nodeSelector`` is in doubt here, even in the optimum. A Job whose scheduler has a
plugin that we do not model is not, because the plugin changes neither its request nor the nodes.

A *caveat* records something that was left out, and its ``effects`` say which answers that may change. A *doubt* is a
sentence on why a result may be wrong. The ``against_...`` methods of `Support` return one, or None.
`input_doubts` is for one placement, and `doubts_over_time` for a simulation.
"""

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
    """
    caveats = [caveat for caveat in cluster.caveats if caveat.is_about_input]
    if is_alone:
        caveats = [caveat for caveat in caveats if not _is_about_rival(caveat)]
    support = Support(cluster, caveats)
    gangs = cluster.gangs().keys()  # a user's policy may invent other names

    # A gang that starts here may wait in reality, because something unread blocks it or a rival delays it.
    rivals = {caveat.gang: caveat.text for caveat in caveats if _is_about_rival(caveat)}
    starting = gangs & {*placement.admitted, *could_start}
    against_start = {gang: support.against_start(gang, at_once=True) or rivals.get(gang, "") for gang in starting}

    # A gang that waits here may start in reality. One *on hold*, such as a suspended job, waits under every policy.
    holds = cluster.on_hold()
    against_wait: dict[str, str | None] = {}
    for gang in gangs & placement.pending.keys():
        reason = Reason.of(holds.get(gang) or placement.pending[gang])  # the text, with a code for its kind
        # If we hold it only because it uses something that we do not support, we cannot tell whether it really waits.
        if gang in holds and reason.code is ReasonCode.UNSUPPORTED and not is_alone:
            against_wait[gang] = str(reason)
        else:
            against_wait[gang] = support.against_waiting_now(gang, reason)

    doubts = {gang: against_wait.get(gang) or against_start.get(gang) for gang in sorted(gangs)}
    found = {gang: str(doubt) for gang, doubt in doubts.items() if doubt}
    if found or is_alone:
        return found
    return _about_unread_work(cluster, caveats)


def _is_about_rival(caveat: Caveat) -> bool:
    """Return whether it is about a waiting pod outside our model, such as one of another scheduler."""
    return caveat.code is CaveatCode.WAITING_RIVAL


def _about_unread_work(cluster: Cluster, caveats: Iterable[Caveat]) -> dict[str, str]:
    """Return the doubts about work that could not be read at all, such as a job of an unknown kind.

    It has no gang, but must not pass in silence. So the key is the caveat's ``subject``: the name of what was left out.
    """
    return {caveat.subject: caveat.text for caveat in caveats if caveat.subject in cluster.unread_work}


def doubts_over_time(caveats: Iterable[Caveat]) -> dict[str, str]:
    """Return the doubts about a simulation, by gang or else by subject.

    Over time, any job can delay any other. So each caveat that may change some start counts, whatever the run was.
    """
    changing = (caveat for caveat in caveats if caveat.is_about_input and caveat.effects & _CHANGES_A_START)
    return {caveat.gang or caveat.subject: caveat.text for caveat in changing}
