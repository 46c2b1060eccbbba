"""Gangs that people type often have no ``submitted``, and the bundled policies then take them by name."""

import itertools
from collections.abc import Iterator

from reference.cluster import Cluster


def order_warnings(cluster: Cluster) -> Iterator[str]:
    """Warn if the bundled policies take gangs in another order than that of the list, which a user's loop follows."""
    by_submission = sorted(cluster.applications, key=lambda gang: gang.submitted)
    for listed_first, other in itertools.pairwise(by_submission):
        if listed_first.submitted == other.submitted and other.name < listed_first.name:
            yield (
                f"bundled policies take {other.name} before {listed_first.name}, because gangs with the same "
                "`submitted` go by name; to keep the order of the list, number them submitted=0, 1, 2 and so on"
            )
            return
