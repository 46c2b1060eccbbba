"""The changes of Volcano's configuration that may end an eviction loop."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from dataclasses import replace
from functools import partial

from gangproof.analysis.eviction_loops import SettingsChange
from reference.cluster import Cluster, Settings


def loop_changes(cluster: Cluster, gangs: Collection[str]) -> Iterator[SettingsChange]:
    """Yield the removal of each action that evicts."""
    for action in ("reclaim", "preempt"):
        if cluster.settings.volcano and action in cluster.settings.volcano.actions:
            yield f"remove the action {action} from the scheduler's configuration", partial(_without, action)


def _without(action: str, settings: Settings) -> Settings:
    assert settings.volcano is not None
    actions = tuple(each for each in settings.volcano.actions if each != action)
    return replace(settings, volcano=replace(settings.volcano, actions=actions))
