"""Which gangs have a colour or a star in the pictures of one answer.

A reader who has learnt that blue is `pretrain` expects that in the next picture too. So the key is made once, from the
input and not from what a picture happens to show.
"""

from collections.abc import Iterable
from dataclasses import dataclass, replace
from typing import Final

from reference.cluster import Cluster

MAX_COLOURS: Final = 6
"""With more, the gangs that matter no longer stand out."""
OTHER_GANGS: Final = "#5b6472"


@dataclass(frozen=True, slots=True)
class Key:
    """``coloured`` gangs get the colours of the palette in this order, and all others one dark grey."""

    coloured: tuple[str, ...]
    starred: tuple[str, ...] = ()
    """The gangs that are lost or cause a loss, the most important first."""

    @staticmethod
    def of(cluster: Cluster, marked: Iterable[str] = ()) -> Key:
        """Return the key that stars the first ``marked`` gangs. Of a single gang, the task groups get the colours."""
        if len(cluster.applications) == 1:
            (gang,) = cluster.applications
            running = (pod.task_group or gang.name for pod in cluster.running if pod.application == gang.name)
            return Key(tuple(sorted({*(group.name for group in gang.task_groups), *running})))
        gangs = sorted(gang.name for gang in cluster.applications)
        starred = tuple(dict.fromkeys(marked))[:MAX_COLOURS]
        return Key(starred if starred and len(gangs) > MAX_COLOURS else tuple(gangs), starred)

    def for_part(self, part: Cluster) -> Key:
        """Return the key of a cluster that is cut down from ours. Its other gangs get colours that are still free."""
        if len(part.applications) == 1:
            return Key.of(part)
        gangs = (gang.name for gang in part.applications)
        return replace(self, coloured=tuple(dict.fromkeys((*self.coloured, *gangs))))

    def colours(self) -> dict[str, str]:
        """Return the colour of each gang that has its own."""
        from model.results.display import drawing  # only an answer with pictures needs it

        return dict(zip(self.coloured, drawing.colours(), strict=False))
