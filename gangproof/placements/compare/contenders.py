"""Decides who takes part in a comparison on a snapshot. Each row of its table is a policy with options and an input.

``--policy volcano:config=a.yaml,b.yaml --policy best-fit`` gives three rows. A comparison is fair only if all answer
the same question. So if `best-fit` cannot keep a gang within a rack, that rule is dropped for every row and for the
solver, and a caveat says so.

A *feature* is something in the input that a policy or the solver may not support, and the *rules* are the features in
``RULES``, such as topology. A *caveat* is a note on what the answer leaves out. A *packer* is a simple heuristic such
as `best-fit`. An *external* policy is a user's own, and the others are *bundled*.
"""

from __future__ import annotations

import itertools
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Final

from gangproof.inputs.loading import RAY, policy_name
from gangproof.inputs.setups import CONFIG, config_of, without_config
from gangproof.placements.compare.dropped_rules import SOLVER
from gangproof.placements.policy_grid import PolicyWithOptions, Setting, setting_text, settings_of
from gangproof.runtime.errors import UsageError
from reference.cluster import Caveat, Cluster, Effect
from reference.cluster.features import RULES, Feature, features
from reference.cluster.fewer_features import reduce_with_caveats
from reference.cluster.flavor_quota import needs_flavors
from reference.errors import series
from reference.framework import PolicyLike, get_policy, policy_names
from reference.framework.fragmentation import gpu_resource
from reference.framework.registry import is_external
from solver_placement.supported import supported_features

_PACKERS: Final = ("first-fit", "best-fit", "best-fit-by-size")
"""The heuristics that take part if the user names no policy."""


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
    return {_label(RAY, options): config_of(options) for _, options in settings}


def _settings(policies: PolicyWithOptions | Sequence[PolicyWithOptions]) -> list[Setting]:
    """Return a pair of a policy and its options for each combination of the values that its options are given."""
    return [setting for policy in listed_policies(policies) for setting in settings_of(policy)]


def _label(policy: str, options: Mapping[str, object]) -> str:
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


def rows_of(chosen: Sequence[Chosen], common: Mapping[str, object] | None, cluster: Cluster) -> list[Row]:
    """Give each policy the ``common`` options and its own, which override those.

    ``RESERVED_OPTIONS`` tell gangproof how to run a user's policy. If one takes part, the bundled ones do not get them.
    """
    bundled = common
    if common and any(is_external(name) for name, _ in chosen):
        from reference.external.guard import RESERVED_OPTIONS

        bundled = {name: value for name, value in common.items() if name not in RESERVED_OPTIONS}
    rows = []
    for name, own in chosen:
        shared = common if is_external(name) else bundled
        options = {**(shared or {}), **own} if own else shared
        rows.append(Row(label=_label(name, own), policy=name, options=options, cluster=cluster))
    return rows


def configured(row: Row, cluster: Cluster) -> Row:
    """Return the row on its own input, which has the settings of its option ``config``."""
    options = without_config(row.policy, row.options)
    # `without_config` returns the same object if there is no ``config``, or if the policy reads that option itself.
    config = None if options is row.options else config_of(row.options)
    return replace(row, options=options, cluster=cluster, config=config or "")


def with_common_rules(
    rows: Sequence[Row], objectives: Sequence[str]
) -> tuple[list[Row], list[Caveat], dict[Feature, list[str]]]:
    """Drop the rules that a policy or the solver lacks. Return the rows, the caveats, and who lacks each rule."""
    # What each policy supports under all its rows' options, and later what the solver does.
    engines: dict[str, frozenset[Feature]] = {}
    for row in rows:
        supported = get_policy(row.policy).supported_on(row.cluster, row.options)
        engines[row.policy] = supported & engines.get(row.policy, supported)
    # Rows may share one input, which is then reduced only once.
    clusters = {id(row.cluster): row.cluster for row in rows}
    caveats = [caveat for cluster in clusters.values() for caveat in cluster.caveats]
    # Kueue keeps a quota for each flavor, a kind of node. If another policy knows only their sum, the flavors are
    # dropped for Kueue's policy too, which then may differ from the real Kueue.
    summing = [name for name, known in engines.items() if Feature.FLAVORS not in known]
    if 0 < len(summing) < len(engines) and any(map(needs_flavors, clusters.values())):
        text = f"beside {summing[0]}, kueue runs on summed quotas and does not predict Kueue: compare it alone"
        caveats.append(Caveat("--policy", text, effects=Effect.NONE))
    # Priorities are never dropped for the solver: they are an objective, or measured on their own, or all equal.
    engines[SOLVER] = supported_features((*objectives, "priority"))
    lacking: dict[Feature, list[str]] = {}
    for key, who in itertools.product(clusters, engines):
        # A policy that cannot share devices takes whole ones, which is valid for the question and counts in its gap.
        clusters[key], dropped = reduce_with_caveats(clusters[key], engines[who] | {Feature.DEVICES}, who)
        caveats += dropped
        for feature in dict.fromkeys(Feature(caveat.subject) for caveat in dropped):
            if feature in RULES:
                lacking[feature] = [name for name in engines if name == who or feature not in engines[name]]
    return [replace(row, cluster=clusters[id(row.cluster)]) for row in rows], caveats, lacking


def packers_beside(own: Row) -> tuple[list[Row], list[Caveat]]:
    """Return the rows of the default packers beside ``own``, the cluster's own scheduler, and any caveat.

    A packer that nobody asked for must not make that scheduler drop a rule. So if any packer lacks such a rule, all are
    left out, and the caveat says why.
    """
    # fgd, fragmentation gradient descent, packs GPUs, so it takes part only if the nodes have some.
    names = (*_PACKERS, "fgd") if gpu_resource(own.cluster.nodes) else _PACKERS
    kept = features(own.cluster) & RULES & get_policy(own.policy).supported(own.options)
    lacking = {rule.value for name in names for rule in kept - get_policy(name).supported_on(own.cluster)}
    if lacking:
        text = f"packers such as best-fit are left out, because they do not support {series(sorted(lacking))}"
        return [], [Caveat("--policy", text, effects=Effect.NONE)]
    others = [name for name in names if name != own.policy]
    return [Row(label=name, policy=name, options=None, cluster=own.cluster) for name in others], []
