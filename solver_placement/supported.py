"""The features of a cluster that the solver models. It refuses a cluster with any other hard rule."""

from collections.abc import Iterable, Mapping
from types import MappingProxyType

from reference.cluster.features import Feature

SUPPORTED_FEATURES = frozenset(
    {
        Feature.TOPOLOGY,
        Feature.ELASTIC,
        Feature.MIN_MEMBERS,
        Feature.COMPOSITE,
        Feature.RESERVED,
        Feature.USER_LIMITS,
        Feature.DEVICES,
        Feature.POD_AFFINITY,
        Feature.SPREAD,
        Feature.FLAVORS,
    }
)
"""The cluster features that the solver models."""

KNOWS_LAUNCHES = SUPPORTED_FEATURES | {Feature.NODE_TYPES}
"""The supported features when nodes may be launched."""

READS: Mapping[str, frozenset[Feature]] = MappingProxyType(
    {
        "priority": frozenset({Feature.PRIORITY}),
        "fairness": frozenset({Feature.SHARES, Feature.NAMESPACE_WEIGHTS}),
        "topology": frozenset({Feature.PREFERRED_TOPOLOGY}),
    }
)
"""The soft features that each objective uses."""

NEIGHBOURS = frozenset({Feature.POD_AFFINITY, Feature.SPREAD})
"""The rules between pods. They tell equal nodes apart, so the methods on counted classes cannot obey them."""


def supported_features(objectives: Iterable[str] = (), *, launch: bool = False) -> frozenset[Feature]:
    """Return the features of a cluster that the solver obeys, or that these objectives read."""
    return (KNOWS_LAUNCHES if launch else SUPPORTED_FEATURES).union(*(READS.get(name, ()) for name in objectives))
