"""The input as each policy of a comparison sees it: with its own scheduler's settings, or those of ``config=FILE``."""

import os
import re
from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Final

import reference.manifests
from gangproof.analysis.profiles.registry import default_policy
from gangproof.inputs.loading import Input, Loaded, paths_of
from gangproof.inputs.objects import is_one_file, name_of_objects
from gangproof.inputs.placement_settings import with_setting
from gangproof.runtime.errors import UsageError
from reference.cluster import Caveat, Cluster, Effect
from reference.errors import InputError, series
from reference.framework.registry import is_external
from reference.manifests import LoadResult, System
from reference.manifests.configurations import Replacement

CONFIG: Final = "config"
_ADDED_SETTING: Final = re.compile(r"(?P<file>.*)(?P<setting>\+([\w-]+|[\w.-]+-first))")
_SYSTEMS: Final = {
    "yunikorn": System.YUNIKORN,
    "yunikorn-current": System.YUNIKORN,
    "volcano": System.VOLCANO,
    "kubernetes": System.KUBERNETES,
    "kueue": System.KUEUE,
}
"""The policies that have a configuration."""


def _system_of(policy: str) -> System | None:
    return None if is_external(policy) else _SYSTEMS.get(policy)


def config_of(options: Mapping[str, object] | None) -> str | None:
    """Return the file that the option ``config`` names. Raises UsageError."""
    if (config := (options or {}).get(CONFIG)) is None:
        return None
    if isinstance(config, Mapping):
        return name_of_objects([config], CONFIG)
    if is_one_file(config):
        return name_of_objects(config, CONFIG)
    if not isinstance(config, str | os.PathLike) or config == "":
        raise UsageError(f"the option config must be the path of a file, or its mapping or objects, not {config!r}")
    return str(os.fspath(config))


def without_config(policy: str, options: Mapping[str, object] | None) -> Mapping[str, object] | None:
    """Return the options that the policy reads itself."""
    if options and CONFIG in options and _system_of(policy):
        return {name: value for name, value in options.items() if name != CONFIG}
    return options


class Setups:
    """``loaded`` is ``source`` as it was read with the other arguments. Use it within ``pipes_read_once``."""

    def __init__(
        self, source: Input | None, loaded: Loaded, system: str | None, gang_seed: int = 1, shared_gpus: bool = False
    ) -> None:
        self._paths = None if source is None or isinstance(source, Cluster | LoadResult) else paths_of(source)
        self._earlier = source if isinstance(source, LoadResult) else None
        self._system = system
        self._gang_seed = gang_seed
        self._shared_gpus = shared_gpus
        self._loaded = loaded
        self._known: dict[tuple[System, str | None], Loaded] = {}

    def of(self, policy: str | None, options: Mapping[str, object] | None) -> Loaded:
        """Return the input of a policy. Those with the same input get the same object. Raises InputError."""
        policy = policy or default_policy(self._loaded.cluster)
        system = _system_of(policy)
        config = config_of(options) if system else None
        if config and (added := _ADDED_SETTING.fullmatch(config)) and not Path(config).exists():
            base = self.of(policy, {CONFIG: added["file"] or None})
            return replace(base, cluster=with_setting(base.cluster, policy, added["setting"]))
        if system is None or (config is None and not self._may_switch_to(system)):
            return self._loaded
        key = system, config
        if key not in self._known:
            self._known[key] = self._read(*key)
        return self._known[key]

    def _may_switch_to(self, system: System) -> bool:
        """Without gangs, nothing ties the input to one of the schedulers whose settings it has."""
        is_free = self._paths is not None and self._system is None and _is_idle(self._loaded.cluster)
        return is_free and system in self._loaded.other_systems

    def _read(self, system: System, config: str | None) -> Loaded:
        replacement = None if config is None else Replacement(config, system)
        if self._paths is None:
            load = None if self._earlier is None else _loader_of(self._earlier)
        else:
            load = partial(
                reference.manifests.load,
                self._paths,
                gang_seed=self._gang_seed,
                shared_gpus=self._shared_gpus,
                system=system if self._may_switch_to(system) else self._system,
            )
        if load is None:
            assert replacement
            cluster = replacement.apply_to_cluster(self._loaded.cluster)
            warnings = self._loaded.warnings_with(cluster.caveats)
        else:
            found = load(replacement=replacement)
            cluster = found.cluster
            warnings = found.warnings
        # The settings of other schedulers are not meant for this policy, but its own queues may still be unread.
        is_unread = system in self._loaded.other_systems and cluster.system != system.value
        return Loaded(cluster, warnings, (system,) if is_unread else ())


def _loader_of(earlier: LoadResult) -> Callable[..., LoadResult] | None:
    """Return a function that reads the sources again, if they are files and still give the same cluster."""
    if not (earlier.sources and all(Path(source).is_file() for source in earlier.sources)):
        return None
    for system in dict.fromkeys((None, earlier.system)):
        load = partial(reference.manifests.load, earlier.sources, system=system)
        with suppress(InputError):
            if load().cluster == earlier.cluster:
                return load
    return None


def _is_idle(cluster: Cluster) -> bool:
    return not (cluster.applications or cluster.running or cluster.statuses)


def unread_settings(cluster: Cluster, other_systems: tuple[System, ...], policy: str) -> tuple[Caveat, ...]:
    """Return a caveat if the input has settings that would matter to ``policy``, but was read for another scheduler."""
    own = _system_of(policy)
    names = [each.value for each in other_systems if each is own or (own is None and _is_idle(cluster))]
    if not names:
        return ()
    text = (
        f"{policy} runs without the settings of {series(names)} in the input, because that is read for "
        f"{cluster.system or 'no scheduler'} (see --system {names[0]})"
    )
    return (Caveat("other schedulers", text, effects=Effect.ASSUMES),)
