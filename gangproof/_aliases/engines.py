"""Released functions of the explorer and the solver."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

import numpy as np
from numpy.typing import NDArray

if TYPE_CHECKING:
    from reference.cluster import Cluster
    from solver_placement.classes.kinds import NodeKind

Bits = NDArray[Any]


def strong_components(
    offsets: NDArray[np.int64], targets: NDArray[np.int32], label: NDArray[np.int32]
) -> tuple[NDArray[np.int32], int]:
    """Return the component of each node and their number. Edges count between nodes of one label, unless it is < 0."""
    import networkx as nx

    inside = np.flatnonzero(label[: len(offsets) - 1] >= 0).tolist()
    graph = nx.DiGraph(
        {v: [w for w in targets[offsets[v] : offsets[v + 1]].tolist() if label[w] == label[v]] for v in inside}
    )
    component, count = np.full(len(label), -1, np.int32), 0
    for count, members in enumerate(nx.strongly_connected_components(graph), 1):
        component[list(members)] = count - 1
    return component, count


def find_hopeless(cluster: Cluster, kinds: Sequence[NodeKind], weightless: bool = False) -> dict[str, str]:
    from solver_placement.classes import presolve
    from solver_placement.classes.accounts import Accounts

    return presolve.find_hopeless(cluster, kinds, Accounts(cluster), weightless)
