"""The rows of a comparison's table. Each `Row` is a scheduling policy with its options and its input.

For example, ``--policy volcano:config=a.yaml,b.yaml --policy best-fit`` gives three rows. `rows_of` makes them, and
`configured` gives each of the first two the cluster with that configuration of Volcano. If the user names no policy,
`packers_beside` adds a few *packers*, simple heuristics such as best-fit, to the cluster's own scheduler.

An *external* policy is a user's own, and the others are *bundled*. A *caveat* is a note on what the answer leaves out.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Final

from gangproof.inputs.setups import config_of, without_config
from gangproof.placements.compare.chosen import Chosen, label_of
from reference.cluster import Caveat, Cluster, Effect
from reference.cluster.features import RULES, features
from reference.errors import series
from reference.framework import get_policy
from reference.framework.fragmentation import gpu_resource
from reference.framework.registry import is_external

_PACKERS: Final = ("first-fit", "best-fit", "best-fit-by-size")
"""The heuristics that take part if the user names no policy."""


@dataclass(frozen=True, slots=True)
class Row:
    """One policy with one set of options."""

    label: str
    """The policy with its own options, as on the command line."""
    policy: str
    options: Mapping[str, object] | None
    cluster: Cluster
    config: str = ""
    """The value of the option ``config``, once it has been applied to ``cluster``."""


def rows_of(chosen: Sequence[Chosen], common: Mapping[str, object] | None, cluster: Cluster) -> list[Row]:
    """Give each policy the ``common`` options and its own, which override those. `Chosen` is a name with the latter."""
    has_external = any(is_external(name) for name, _ in chosen)
    for_bundled = _without_reserved(common) if common and has_external else common
    rows = []
    for name, own in chosen:
        options = common if is_external(name) else for_bundled
        if own:
            options = {**(options or {}), **own}
        rows.append(Row(label=label_of(name, own), policy=name, options=options, cluster=cluster))
    return rows


def _without_reserved(options: Mapping[str, object]) -> dict[str, object]:
    """Drop the options that tell us how to run an external policy, such as ``timeout``. A bundled one refuses them."""
    from reference.external.guard import RESERVED_OPTIONS

    return {name: value for name, value in options.items() if name not in RESERVED_OPTIONS}


def configured(row: Row, cluster: Cluster) -> Row:
    """Return the row on ``cluster``, which was read with the row's option ``config``. That option is then used up."""
    other_options = without_config(row.policy, row.options)
    if other_options is row.options:  # there is no such option, or the policy reads it itself
        return replace(row, cluster=cluster, config="")
    return replace(row, options=other_options, cluster=cluster, config=config_of(row.options) or "")


def packers_beside(own: Row) -> tuple[list[Row], list[Caveat]]:
    """Return the rows of the default packers beside ``own``, the cluster's own scheduler, and any caveat.

    A packer that lacks a rule of the input, such as elastic sizes, would lose for that reason, and not by its packing.
    Nobody has asked for it, so it is left out, and the caveat says why.
    """
    # fgd, fragmentation gradient descent, packs GPUs, so it takes part only if the nodes have some.
    packers = (*_PACKERS, "fgd") if gpu_resource(own.cluster.nodes) else _PACKERS
    rules_in_input = features(own.cluster) & RULES
    rules_kept = rules_in_input & get_policy(own.policy).supported(own.options)
    missing = {name: rules_kept - get_policy(name).supported_on(own.cluster) for name in packers if name != own.policy}
    rows = [Row(label=name, policy=name, options=None, cluster=own.cluster) for name in missing if not missing[name]]
    lacking = sorted({rule.value for rules in missing.values() for rule in rules})
    if not lacking:
        return rows, []
    example = "fgd" if rows else "best-fit"
    text = f"heuristics such as {example} are left out, because they do not support {series(lacking)}"
    return rows, [Caveat("--policy", text, effects=Effect.NONE)]  # it puts no result in doubt
