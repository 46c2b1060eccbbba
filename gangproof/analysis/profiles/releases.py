"""Compares the release that runs with the one that is modelled. Each system has a table of their differences.

We model one release of each scheduler, but a cluster may run another. A `Difference` is one known change of behaviour,
with the releases that have it and a function that finds the gangs it can affect. Only those gangs get a caveat.

For example, an older release may fail to reclaim for some gangs. On a cluster of that release, a gang that starts by
such a reclaim in the model gets a caveat that it may stay pending. The other gangs keep their answers.
"""

from __future__ import annotations

import enum
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from functools import cached_property

from reference.cluster import Application, Caveat, Cluster, EvictionRule, Placement
from reference.cluster import Effect as CaveatEffect
from reference.cluster.empty_nodes import may_hold_a_pod
from reference.cluster.reasons import CaveatCode
from reference.framework import get_policy
from reference.manifests.core.releases import Version, version_of


class Effect(enum.Enum):
    """How a release can differ from the model for a gang. The value is the subject of the caveat."""

    BLOCKS = CaveatCode.RELEASE_BLOCKS.value
    """The gang may stay pending although it starts in the model."""
    ADMITS = "release admits"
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
            Effect.BLOCKS: CaveatEffect.BLOCKS | CaveatEffect.SKIPS_EVICTION,
            Effect.ADMITS: CaveatEffect.ADMITS,
            Effect.VICTIMS: CaveatEffect.NONE,
            Effect.EVICTS: CaveatEffect.EVICTS,
            Effect.NODES: CaveatEffect.BLOCKS,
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
    effect: Effect
    gangs: Callable[[Prediction], Iterable[Application]]
    """Finds the gangs that it can affect."""
    since: str = "0.0"
    exposed: Callable[[Cluster], Iterable[str]] = lambda cluster: ()
    """Finds the queues whose later gangs it can affect, for an advisory."""

    def applies_to(self, version: Version) -> bool:
        """Return whether a release has this behaviour."""
        fixes = sorted(map(version_of, self.fixed_in))
        # A fix covers the rest of its own minor release, and the newest fix covers all later ones.
        is_fixed = any(version >= fix and (fix == fixes[-1] or version[:2] == fix[:2]) for fix in fixes)
        return version >= version_of(self.since) and not is_fixed

    def sentence(self, title: str, version: Version) -> str:
        """Describe it for one release, and name the nearest release without it."""
        later = [release for release in self.fixed_in if version_of(release) > version]
        remedy = f"{min(later, key=version_of)} changes that" if later else "no release changes that yet"
        return f"{title} {'.'.join(map(str, version))} {self.text}; {remedy}"


@dataclass(frozen=True, slots=True)
class Release:
    """The release that runs, and the one that the answer is computed for. ``running`` is None if it is unknown."""

    system: str
    running: str | None
    modelled: str

    def __str__(self) -> str:
        runs = self.running or "(version unknown)"
        return f"{self.system} {runs}, modelled as {self.modelled}"


@dataclass(frozen=True, slots=True)
class Releases:
    """What is known about the releases of one system."""

    title: str
    modelled: str
    checked: tuple[str, str] | None = None
    """The first and last minor release whose history was compared with the model."""
    differences: tuple[Difference, ...] = ()

    def describe(self, tag: str) -> Release:
        """Return the running and the modelled release."""
        return Release(self.title, (tag.removeprefix("v") if version_of(tag) else tag) or None, self.modelled)

    def differences_of(self, version: Version) -> list[Difference]:
        """Return the differences that a release has. An unknown release has none."""
        return [difference for difference in self.differences if version and difference.applies_to(version)]

    def outside_checked(self, version: Version) -> str:
        """Say that a release was not compared with the model. Return nothing if it was, or if it is unknown."""
        if not version or not self.checked:
            return ""
        first, last = (version_of(release)[:2] for release in self.checked)
        running, known = f"{self.title} {'.'.join(map(str, version))}", " to ".join(self.checked)
        return "" if first <= version[:2] <= last else f"{running} was not compared with the model, which knows {known}"

    def caveats(self, prediction: Prediction) -> Iterator[Caveat]:
        """Yield a caveat for each gang that the running release may treat differently."""
        version = version_of(prediction.cluster.release)
        if not version or not prediction.cluster.applications:
            return
        for difference in self.differences_of(version):
            gangs = list(difference.gangs(prediction))
            if difference.effect is Effect.ADMITS:
                gangs = [app for app in gangs if may_hold_a_pod(prediction.cluster.nodes, app)]
            for name in dict.fromkeys(app.name for app in gangs):
                yield difference.effect.caveat(
                    f"{difference.sentence(self.title, version)} ({difference.source})", name
                )
        text = self.outside_checked(version)
        if text:
            yield Caveat("release", text, effects=CaveatEffect.ASSUMES)
            # Most of the known differences are in this part of each scheduler.
            for app in prediction.evicting():
                yield Effect.BLOCKS.caveat(f"{text}, and may not evict pods for {app.name}", app.name)
