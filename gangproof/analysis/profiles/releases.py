"""Compares the release that runs with the one that is modelled. Each system has a list of their differences.

The model follows the release that runs in the rules of the release table. A `Difference` is any other known change of
behaviour, with the releases that have it and a function that finds the gangs it can affect. Only those get a caveat.

For example, an older release may fail to reclaim for some gangs. On a cluster of that release, a gang that starts by
such a reclaim in the model gets a caveat that it may stay pending. The other gangs keep their answers.

Nothing is known about a release beyond the compared ones. It may have mended any flaw of the model, so every refusal
that follows from the scheduler's rules is in doubt there, and so are violations and fixes.
"""

import enum
import re
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from functools import cached_property
from typing import Final

from reference.cluster import Application, Caveat, Cluster, Effect, EvictionRule, Placement
from reference.cluster.empty_nodes import may_hold_a_pod
from reference.cluster.reasons import CaveatCode
from reference.framework import get_policy
from reference.manifests.core.release_table import COMPARED, Since, is_beyond_compared, nearest_compared
from reference.manifests.core.releases import Version, version_of

_ALWAYS: Final = ("0.0",)


class ReleaseEffect(enum.Enum):
    """How a release can differ from the model for a gang. The value is the subject of the caveat."""

    BLOCKS = CaveatCode.RELEASE_BLOCKS.value
    """The gang may stay pending although it starts in the model."""
    ADMITS = CaveatCode.RELEASE_ADMITS.value
    """The gang may start although it stays pending in the model."""
    VICTIMS = "release victims"
    """The gang may evict other pods than in the model."""
    EVICTS = "release evicts"
    """The gang may evict pods although it stays pending in the model."""
    NODES = "release nodes"
    """An autoscaler may launch or terminate other nodes than in the model."""

    def caveat(self, text: str, gang: str) -> Caveat:
        """Return the caveat for a gang that the release may treat in this way."""
        effects = {
            ReleaseEffect.BLOCKS: Effect.BLOCKS | Effect.SKIPS_EVICTION,
            ReleaseEffect.ADMITS: Effect.ADMITS,
            ReleaseEffect.VICTIMS: Effect.NONE,
            ReleaseEffect.EVICTS: Effect.EVICTS,
            ReleaseEffect.NODES: Effect.BLOCKS,
        }
        return Caveat(self.value, text, gang, effects=effects[self])


class Prediction:
    """A cluster, and what the modelled release does with it. The scheduler runs only if that is needed."""

    def __init__(self, cluster: Cluster, schedule: Callable[[], Placement]) -> None:
        self.cluster, self._schedule = cluster, schedule
        self._variants: dict[Callable[[Cluster], Cluster], Placement] = {}

    @cached_property
    def placement(self) -> Placement:
        """The decision of the cluster's own scheduler."""
        return self._schedule()

    def of_variant(self, change: Callable[[Cluster], Cluster]) -> Placement:
        """Return the decision after a change that makes the model behave like another release."""
        if change not in self._variants:
            self._variants[change] = get_policy(self.cluster.system).run(change(self.cluster)).placement
        return self._variants[change]

    def evicting(self, *rules: EvictionRule) -> list[Application]:
        """Return the gangs that start by evicting pods, under these rules or any."""
        names = {eviction.preemptor for eviction in self.placement.evictions if not rules or eviction.rule in rules}
        return [app for app in self.cluster.applications if app.name in names]

    def pending(self) -> list[Application]:
        """Return the gangs that the scheduler considers and does not start."""
        return [app for app in self.cluster.applications if app.name in self.placement.pending]


@dataclass(frozen=True, slots=True)
class Difference:
    """A behaviour that releases from ``since`` have until ``fixed_in``, and the model does not.

    ``fixed_in`` has the first release of each branch that behaves like the model. It is empty if none does yet.
    """

    text: str
    """Continues a sentence that starts with the release, such as "Volcano 1.13.0"."""
    source: str
    """The upstream commit or pull request."""
    fixed_in: tuple[str, ...]
    effect: ReleaseEffect
    gangs: Callable[[Prediction], Iterable[Application]]
    """Finds the gangs that it can affect."""
    since: tuple[str, ...] = _ALWAYS
    """The first release of each branch that has the behaviour."""
    exposed: Callable[[Cluster], Iterable[str]] = lambda cluster: ()
    """Finds the queues whose later gangs it can affect, for an advisory."""

    def applies_to(self, version: Version) -> bool:
        """Return whether a release has this behaviour."""
        return version in Since(*self.since) and version not in Since(*self.fixed_in)

    def gang_names(self, prediction: Prediction) -> list[str]:
        """Return the gangs that it can affect. No release admits a gang whose pods fit no node."""
        gangs = list(self.gangs(prediction))
        if self.effect is ReleaseEffect.ADMITS:
            gangs = [app for app in gangs if may_hold_a_pod(prediction.cluster.nodes, app)]
        return list(dict.fromkeys(app.name for app in gangs))

    def sentence(self, title: str, version: Version) -> str:
        """Describe it for one release, and name the nearest release without it."""
        later = [release for release in self.fixed_in if version_of(release) > version]
        if later:
            remedy = f"{min(later, key=version_of)} changes that"
        else:
            remedy = "no release changes that yet" if self.since == _ALWAYS else "that is not modelled"
        return f"{title} {'.'.join(map(str, version))} {self.text}; {remedy}"


@dataclass(frozen=True, slots=True)
class Release:
    """The release that runs, and the one that the answer is computed for. ``running`` is None if it is unknown.

    ``has_own_model`` is false if the model of another system places the pods. No version of this one is assumed then.
    """

    system: str
    running: str | None
    modelled: str
    has_own_model: bool = True

    def __str__(self) -> str:
        runs = self.running or "(version unknown)"
        return f"{self.system} {runs}, modelled as {self.modelled}"

    def sentence(self) -> str:
        """Say which version of the scheduler an answer is about. It is empty if none is known or assumed."""
        modelled = f"commit {self.modelled}" if re.match(r"[0-9a-f]{8}\b", self.modelled) else self.modelled
        if self.running is None and not self.has_own_model:
            return ""
        if self.running is None:
            return f"The input shows no version of {self.system}, so it is modelled as {modelled}."
        if self.running == self.modelled:
            return f"The cluster runs {self.system} {self.running}, which is the version that gangproof models."
        return f"The cluster runs {self.system} {self.running}, modelled as {modelled}."


@dataclass(frozen=True, slots=True)
class Releases:
    """What is known about the releases of one system."""

    title: str
    modelled: str
    system: str = ""
    """Its key in the release table."""
    differences: tuple[Difference, ...] = ()
    doubts_older: bool = True
    """False if ``differences`` also cover the releases before the compared ones."""

    def describe(self, tag: str) -> Release:
        """Return the running and the modelled release."""
        return Release(self.title, (tag.removeprefix("v") if version_of(tag) else tag) or None, self.modelled)

    def differences_of(self, version: Version) -> list[Difference]:
        """Return the differences that a release has. An unknown release has none."""
        return [difference for difference in self.differences if version and difference.applies_to(version)]

    def outside_checked(self, version: Version) -> str:
        """Say that a release was not compared with the model. Return nothing if it was, or if it is unknown."""
        if not version or self.system not in COMPARED:
            return ""
        start = f"{self.title} {'.'.join(map(str, version))} was not compared with gangproof's model, which knows"
        if is_beyond_compared(self.system, version):
            return f"{start} the releases up to {nearest_compared(self.system, version)}"
        major, minor, _ = version_of(COMPARED[self.system][0])
        return f"{start} the releases from {major}.{minor}" if self.doubts_older and version < (major, minor) else ""

    def caveats(self, prediction: Prediction) -> Iterator[Caveat]:
        """Yield a caveat for each gang that the running release may treat differently."""
        version = version_of(prediction.cluster.release)
        if not version or not prediction.cluster.applications:
            return
        for difference in self.differences_of(version):
            for name in difference.gang_names(prediction):
                yield difference.effect.caveat(
                    f"{difference.sentence(self.title, version)} ({difference.source})", name
                )
        text = self.outside_checked(version)
        if text:
            if is_beyond_compared(self.system, version):
                effects = Effect.ASSUMES | Effect.ADMITS_IF_POSSIBLE
                yield Caveat.of(CaveatCode.RELEASE_UNCOMPARED, text, effects=effects)
            else:
                yield Caveat("release", text, effects=Effect.ASSUMES)
            # Most of the known differences are in this part of each scheduler.
            for app in prediction.evicting():
                yield ReleaseEffect.BLOCKS.caveat(f"{text}, and may not evict pods for {app.name}", app.name)
