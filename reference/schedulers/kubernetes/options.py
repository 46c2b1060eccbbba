"""The options of the Kubernetes reference scheduler."""

import enum
from collections.abc import Mapping
from dataclasses import dataclass, field, fields, replace
from types import MappingProxyType
from typing import Final, Self

from reference.cluster.settings.kubernetes import Profile, ScoringStrategy
from reference.errors import InputError
from reference.framework.options import check_names, parse_choice, parse_fields


class Edition(enum.Enum):
    """The source that the scheduler follows where documentation and code differ."""

    DESIGN = "design"
    """The documentation page of the PodGroup scheduling cycle."""
    CURRENT = "current"
    """The scheduler's code of mid 2026."""

    @classmethod
    def _missing_(cls, value: object) -> Edition | None:
        return cls.DESIGN if value == "seed" else None  # its name in older scenario files


class Plugin(enum.Enum):
    """Score plugins, named as in a KubeSchedulerConfiguration."""

    TAINT_TOLERATION = "TaintToleration"
    NODE_AFFINITY = "NodeAffinity"
    POD_TOPOLOGY_SPREAD = "PodTopologySpread"
    INTER_POD_AFFINITY = "InterPodAffinity"
    NODE_RESOURCES_FIT = "NodeResourcesFit"
    BALANCED_ALLOCATION = "NodeResourcesBalancedAllocation"
    POD_GROUP_PODS_COUNT = "PodGroupPodsCount"
    """Scores a placement by its number of pods."""
    PLACEMENT_BIN_PACKING = "PlacementBinPacking"
    """Scores a placement by how full its nodes would be."""


DEFAULT_WEIGHTS: Final[Mapping[Plugin, int]] = MappingProxyType(
    {
        Plugin.TAINT_TOLERATION: 3,
        Plugin.NODE_AFFINITY: 2,
        Plugin.POD_TOPOLOGY_SPREAD: 2,
        Plugin.INTER_POD_AFFINITY: 2,
        Plugin.NODE_RESOURCES_FIT: 1,
        Plugin.BALANCED_ALLOCATION: 1,
        Plugin.POD_GROUP_PODS_COUNT: 1,
        Plugin.PLACEMENT_BIN_PACKING: 1,
    }
)
"""kube-scheduler's default weights. Images and volumes are not modelled."""


@dataclass(frozen=True, slots=True)
class Options:
    """The options of a run. Every node is scored, as with ``percentageOfNodesToScore: 100``.

    - ``seed``: upstream breaks ties between nodes and placements at random. Here they go to the first name, in sorted
      order or shuffled by this seed.
    - ``backoff_initial``, ``backoff_max``: ``podInitialBackoffSeconds`` and ``podMaxBackoffSeconds``.
    - ``unschedulable_timeout``: the time after which an unschedulable root is retried without an event. These three
      times use the unit of the caller's clock, normally seconds.
    - ``indexed``: whether to use the index. The result is the same.
    """

    edition: Edition = Edition.CURRENT
    scoring_strategy: ScoringStrategy = ScoringStrategy.LEAST_ALLOCATED
    weights: Mapping[Plugin, int] = field(default_factory=lambda: DEFAULT_WEIGHTS)
    seed: int | None = None
    backoff_initial: int = 1
    backoff_max: int = 10
    unschedulable_timeout: int = 300
    indexed: bool = True
    profile: Profile = field(default_factory=Profile)

    @classmethod
    def of(cls, profile: Profile, given: Mapping[str, object]) -> Self:
        """Return the options of a configured profile, overridden by the keywords of ``parse``."""
        if "scoring_strategy" in given:
            profile = replace(profile, shape=())
        configured = {plugin: weight for name, weight in profile.weights for plugin in Plugin if plugin.value == name}
        weights = {**DEFAULT_WEIGHTS, **configured}
        others: dict[str, object] = {"scoring_strategy": profile.strategy}
        for name, value in given.items():
            option, dot, plugin = name.partition(".")
            if option == "weights":
                weights |= _weights({plugin: value} if dot else value, "option weights")
            else:
                others[name] = value
        check_names("kubernetes", others, [each.name for each in fields(cls) if each.name != "profile"])
        return cls(weights=MappingProxyType(weights), profile=profile, **parse_fields(cls, others))

    @classmethod
    def parse(cls, **given: object) -> Self:
        """Parse keyword options. Raises InputError for a bad one.

        Enumerations may be given by value. Weights are a mapping ``weights`` or single ``weights.PLUGIN`` keys.
        """
        return cls.of(Profile(), given)


def _weights(value: object, where: str) -> Mapping[Plugin, int]:
    """Parse weights by plugin name. A weight of 0 disables the plugin."""
    if not isinstance(value, Mapping):
        raise InputError(repr(value), "weights by plugin, such as weights.NodeResourcesFit=5", where=where)
    weights: dict[Plugin, int] = {}
    for name, weight in value.items():
        plugin = parse_choice(Plugin, name, where)
        if type(weight) is not int or not 0 <= weight <= 100:
            raise InputError(repr(weight), "a weight of 0 to 100", where=f"{where}.{name}")
        weights[plugin] = weight
    return weights
