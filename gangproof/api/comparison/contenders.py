"""The rows of a comparison on a snapshot: each policy with its options and its input."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace

from gangproof.api.clusters.inputs import RAY, policy_name
from gangproof.api.clusters.setups import CONFIG, config_of
from gangproof.api.options.policy_grid import PolicyWithOptions, setting_text, settings_of
from gangproof.errors import UsageError
from reference.cluster import Cluster
from reference.framework import PolicyLike, get_policy, policy_names
from reference.framework.registry import is_external


@dataclass(frozen=True, slots=True)
class Row:
    """``label`` is the policy with its own options, as on the command line."""

    label: str
    policy: str
    options: Mapping[str, object] | None
    cluster: Cluster
    config: str = ""
    """The value of the option ``config``, once it has been applied to ``cluster``."""


Chosen = tuple[str, Mapping[str, object]]
"""The name of a loaded policy, and its own options."""


def chosen_policies(policies: PolicyWithOptions | Sequence[PolicyWithOptions]) -> list[Chosen]:
    """Load the policies, and expand their options. Different functions of one name, such as lambdas, are numbered."""
    names: dict[object, str] = {}
    found: list[Chosen] = []
    for policy, options in (setting for each in listed_policies(policies) for setting in settings_of(each)):
        assert policy is not None
        if (key := policy if isinstance(policy, str) else id(policy)) not in names:
            names[key] = _distinct_name(policy, list(names.values()))
        for name in policy_names() if names[key] == "all" else [names[key]]:
            if (name, options) not in found:
                found.append((name, options))
    return found


def ray_configs(policies: PolicyWithOptions | Sequence[PolicyWithOptions]) -> dict[str, str | None]:
    """Return the file of ``config`` for each row, if all policies are ``ray``. Raises UsageError for another option."""
    settings = [setting for each in listed_policies(policies) for setting in settings_of(each)]
    if any(policy != RAY for policy, _ in settings):
        return {}
    for name in (name for _, options in settings for name in options if name != CONFIG):
        raise UsageError(f"{RAY} has no option {name!r}; its only option is {CONFIG}")
    return {_label(RAY, options): config_of(options) for _, options in settings}


def _label(policy: str, options: Mapping[str, object]) -> str:
    return f"{policy}:{setting_text(options)}" if options else policy


def listed_policies(policies: PolicyWithOptions | Sequence[PolicyWithOptions]) -> list[PolicyWithOptions]:
    """Return the policies of an argument that may be one policy or several."""
    if isinstance(policies, str):
        return [policies] if policies else []
    if isinstance(policies, tuple) and len(policies) == 2 and isinstance(policies[1], Mapping):
        return [policies]
    return list(policies) if hasattr(policies, "__iter__") else [policies]


def _distinct_name(policy: PolicyLike, taken: Sequence[str]) -> str:
    name = policy_name(policy, "all")
    if name in taken and not isinstance(policy, str):
        return policy_name(replace(get_policy(name), name=f"{name} #{len(taken) + 1}"))
    return name


def rows_of(chosen: Sequence[Chosen], common: Mapping[str, object] | None, cluster: Cluster) -> list[Row]:
    """Give each policy the ``common`` options and its own. Some common ones are only for users' policies."""
    bundled = common
    if common and any(is_external(name) for name, _ in chosen):
        from reference.external.guard import RESERVED_OPTIONS

        bundled = {name: value for name, value in common.items() if name not in RESERVED_OPTIONS}
    rows = []
    for name, own in chosen:
        shared = common if is_external(name) else bundled
        rows.append(Row(_label(name, own), name, {**(shared or {}), **own} if own else shared, cluster))
    return rows
