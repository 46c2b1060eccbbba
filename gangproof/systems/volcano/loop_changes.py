"""The changes of Volcano's configuration that may end an eviction loop."""

from collections.abc import Collection, Iterator
from dataclasses import replace
from functools import partial

from gangproof.analysis.profiles.profile import SettingsChange
from reference.cluster import Cluster, Settings
from reference.errors import series


def loop_changes(cluster: Cluster, gangs: Collection[str]) -> Iterator[SettingsChange]:
    """Yield the move of the plugin that guards the queues' shares, and then the removal of each action that evicts.

    Only a change that ends the loop is shown, so the tiers are never blamed for a loop that has another cause.
    """
    if (settings := cluster.settings.volcano) is None:
        return
    if overruled := settings.overruled_shares():
        guard, earlier = overruled
        cause = f"the tier of {series(earlier)} is above that of {guard}, so reclaim ignores what queues deserve"
        yield f"move the {guard} plugin up: {cause}", partial(_moved, guard, earlier[0])
    for action in ("reclaim", "preempt"):
        if action in settings.actions:
            yield f"remove the action {action} from the scheduler's configuration", partial(_without, action)


def _moved(plugin: str, beside: str, settings: Settings) -> Settings:
    assert settings.volcano is not None
    moved = settings.volcano.plugin(plugin)
    assert moved is not None
    tiers = [[each for each in tier if each is not moved] for tier in settings.volcano.tiers]
    next(tier for tier in tiers if any(each.name == beside for each in tier)).append(moved)
    return replace(settings, volcano=replace(settings.volcano, tiers=tuple(map(tuple, tiers))))


def _without(action: str, settings: Settings) -> Settings:
    assert settings.volcano is not None
    actions = tuple(each for each in settings.volcano.actions if each != action)
    return replace(settings, volcano=replace(settings.volcano, actions=actions))
