"""The rules that a comparison does not keep, the policies that it leaves out for a rule, and what to do about each."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from typing import Final

from gangproof.inputs.about import policy_title
from gangproof.placements.compare.contenders import Row
from reference.cluster.features import RULES, Feature
from reference.cluster.fewer_features import SOLVER
from reference.errors import series
from reference.framework import get_policy
from reference.framework.registry import is_external

_SIMPLIFIED: Final = frozenset({Feature.ELASTIC, Feature.MIN_MEMBERS, Feature.COMPOSITE, Feature.FLAVORS})
"""These are replaced by a simpler rule. The others are removed."""


@dataclass(frozen=True, slots=True)
class DroppedRule:
    """A rule of the input that is ignored or simplified. ``feature`` is its name in the option ``features``.

    ``text`` says which results that affects, and how to keep the rule.
    """

    feature: str
    unsupported_by: tuple[str, ...]
    text: str


@dataclass(frozen=True, slots=True)
class LeftOut:
    """Policies that do not take part, because they lack rules of the input. Those are named as in ``features``."""

    policies: tuple[str, ...]
    features: tuple[str, ...]
    is_own: bool
    """Whether it is a user's policy."""
    text: str


def left_out(rows: Sequence[tuple[Row, Collection[Feature]]]) -> tuple[LeftOut, ...]:
    """Describe these rows, each with the rules that it lacks. Bundled policies that lack the same share an entry."""
    alike: dict[tuple[tuple[Feature, ...], str], list[Row]] = {}
    for row, missing in rows:
        rules = tuple(feature for feature in Feature if feature in missing)
        alike.setdefault((rules, row.label if is_external(row.policy) else ""), []).append(row)
    found = []
    for (rules, own_label), group in alike.items():
        labels = tuple(str(row.label) for row in group)
        fate = "are left out, because they do" if len(labels) > 1 else "is left out, because it does"
        text = f"{series(labels, 3)} {fate} not support {series([rule.value for rule in rules])}."
        if own_label:
            wanted = (get_policy(group[0].policy).supported(group[0].options) & RULES).union(rules)
            text += f" If your policy does enforce that, set the option `features={_as_option(wanted)}`."
        found.append(LeftOut(labels, tuple(rule.name.lower() for rule in rules), is_own=bool(own_label), text=text))
    return tuple(found)


def _as_option(features: Collection[Feature]) -> str:
    return ",".join(feature.name.lower() for feature in Feature if feature in features)


def dropped_for_all(
    lacking: Mapping[Feature, Sequence[str]],
    options: Mapping[str, object] | None,
    not_enforced: Collection[Feature],
) -> tuple[DroppedRule, ...]:
    """Describe the rules that no result keeps. ``lacking`` has the policies that do not support each.

    No policy has to keep those that are ``not_enforced`` by the cluster's own scheduler.
    """
    found = []
    for feature, names in lacking.items():
        text = f"This comparison {'simplifies' if feature in _SIMPLIFIED else 'ignores'} {feature.value}"
        if SOLVER in names:
            text += ". To use them, run `gangproof place`."  # it lacks only node types
        elif feature in not_enforced:
            text += f", which {series(map(policy_title, names))} does not enforce in this cluster."
        else:
            text += f", which {series(names, 3)} {'do' if len(names) > 1 else 'does'} not support. "
            text += _remedy(names, lacking, options)
        found.append(DroppedRule(feature.name.lower(), tuple(map(str, names)), text))
    return tuple(found)


def dropped_for_one(policy: str, lost: Collection[Feature], kept: frozenset[Feature]) -> tuple[DroppedRule, ...]:
    """Describe the rules that one policy drops in a simulation, which leaves those of other policies as they are."""
    lacking = {feature: [policy] for feature in Feature if feature in lost}
    found = []
    for feature in lacking:
        text = f"{policy} ignores {feature.value}, so its row may look better than one that keeps that rule."
        if is_external(policy):
            text += " " + _remedy([policy], lacking, {"features": kept})
        found.append(DroppedRule(feature.name.lower(), (str(policy),), text))
    return tuple(found)


def _remedy(
    names: Sequence[str], lacking: Mapping[Feature, Sequence[str]], options: Mapping[str, object] | None
) -> str:
    steps = []
    if not all(map(is_external, names)):
        steps.append("add a policy that supports it")
    if own := [name for name in names if is_external(name)]:
        from reference.external.loading import parse_features

        # A second features option would replace the first, so this one lists them all.
        wanted = {feature for feature, who in lacking.items() if own[0] in who and SOLVER not in who}
        wanted |= parse_features((options or {}).get("features", ()))
        steps.append(f"set the option `features={_as_option(wanted)}` if your policy enforces it")
    return f"To keep the rule, {', or '.join(steps)}."
