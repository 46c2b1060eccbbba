"""What an objective needs to keep apart, when the solver merges identical gangs, pods and nodes into classes.

For example, two gangs with equal pods are one class. The objective ``priority`` must tell them apart if their
priorities differ, so it gives each gang its priority as a tag.
"""

from collections.abc import Callable, Hashable, Mapping, Sequence
from dataclasses import dataclass, field

from reference.cluster import Application, TaskGroup, Topology
from solver_placement.classes.options import ladder


@dataclass(frozen=True, slots=True)
class Detail:
    """What must be kept apart for objectives other than the admitted weight and the number of nodes.

    - Gangs, task groups and nodes are merged only if their *tags* are equal. A tag is any value by which an objective
      tells them apart. ``node_tags`` is by node name.
    - ``grow`` allows pods beyond a gang's minimum, and gangs of weight 0.
    - ``topologies`` gives the levels for scoring preferred topology. With None, preferences are ignored.
    - The running pods named in ``lifted`` free their nodes, but still count against their queues.
    - The gangs named in ``required`` may start although they weigh 0.
    """

    gang_tag: Callable[[Application], Hashable] = lambda app: None
    pod_tag: Callable[[TaskGroup], Hashable] = lambda group: None
    node_tags: Mapping[str, Hashable] = field(default_factory=dict)
    grow: bool = False
    topologies: Sequence[Topology] | None = None
    lifted: frozenset[str] = frozenset()
    required: frozenset[str] = frozenset()

    def levels(self, apps: Sequence[Application]) -> set[tuple[str, ...]]:
        """Return the label keys of every level, such as the rack, at which one of ``apps`` chooses a domain.

        A domain is a set of nodes with the same values of those labels, such as one rack. ``ladder`` lists the levels
        that one topology constraint accepts, with () for anywhere.
        """
        return {keys for app in apps for near in app.all_topology for keys in ladder(near, self.topologies) if keys}


PLAIN = Detail()
