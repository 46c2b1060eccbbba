"""Turns the argument ``policies`` of a comparison into a list of loaded policies, each with one set of options.

It may be one policy or several, and each may be a name, a user's file or a function, with several values for an option.
For example, ``["volcano:config=a.yaml,b.yaml", my_function]`` gives three entries.
"""

from collections.abc import Mapping, Sequence
from dataclasses import replace

from gangproof.inputs.loading import RAY, policy_name
from gangproof.inputs.setups import CONFIG, config_of
from gangproof.placements.policy_grid import PolicyWithOptions, Setting, setting_text, settings_of
from gangproof.runtime.errors import UsageError
from reference.framework import PolicyLike, get_policy, policy_names

Chosen = tuple[str, Mapping[str, object]]
"""The name of a loaded policy, and its own options."""


def chosen_policies(policies: PolicyWithOptions | Sequence[PolicyWithOptions]) -> list[Chosen]:
    """Load the policies, and expand their options. Different functions of one name, such as lambdas, are numbered."""
    names: dict[object, str] = {}
    found: list[Chosen] = []
    for policy, options in _settings(policies):
        assert policy is not None
        identity = policy if isinstance(policy, str) else id(policy)
        if identity not in names:
            names[identity] = _distinct_name(policy, list(names.values()))
        meant = policy_names() if names[identity] == "all" else [names[identity]]
        for name in meant:
            if (name, options) not in found:
                found.append((name, options))
    return found


def ray_configs(policies: PolicyWithOptions | Sequence[PolicyWithOptions]) -> dict[str, str | None]:
    """Return the file of the option ``config`` for each row's label, or None for a row without that option.

    The result is empty unless all policies are ``ray``. Raises UsageError if ``ray`` is given another option.
    """
    settings = _settings(policies)
    if any(policy != RAY for policy, _ in settings):
        return {}
    unknown = [name for _, options in settings for name in options if name != CONFIG]
    if unknown:
        raise UsageError(f"{RAY} has no option {unknown[0]!r}; its only option is {CONFIG}")
    return {label_of(RAY, options): config_of(options) for _, options in settings}


def _settings(policies: PolicyWithOptions | Sequence[PolicyWithOptions]) -> list[Setting]:
    """Return a pair of a policy and its options for each combination of the values that its options are given."""
    return [setting for policy in listed_policies(policies) for setting in settings_of(policy)]


def label_of(policy: str, options: Mapping[str, object]) -> str:
    """Return a policy with its options, as on the command line."""
    return f"{policy}:{setting_text(options)}" if options else policy


def listed_policies(policies: PolicyWithOptions | Sequence[PolicyWithOptions]) -> list[PolicyWithOptions]:
    """Return the policies of an argument that may be one policy or several."""
    if isinstance(policies, str):
        return [policies] if policies else []
    # A pair such as ("volcano", {"config": ...}) is one policy with its options.
    if isinstance(policies, tuple) and len(policies) == 2 and isinstance(policies[1], Mapping):
        return [policies]
    return list(policies) if hasattr(policies, "__iter__") else [policies]


def _distinct_name(policy: PolicyLike, taken: Sequence[str]) -> str:
    """Load the policy and return its name. A function whose name is ``taken`` is loaded again with a number."""
    name = policy_name(policy, "all")
    if name in taken and not isinstance(policy, str):
        return policy_name(replace(get_policy(name), name=f"{name} #{len(taken) + 1}"))
    return name
