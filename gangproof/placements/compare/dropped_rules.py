"""The rules of an input that a comparison does not keep, and how to keep them."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from typing import Final

from reference.cluster.features import Feature
from reference.errors import series
from reference.framework.registry import is_external

SOLVER: Final = "the solver"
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


def dropped_for_all(
    lacking: Mapping[Feature, Sequence[str]], policies: Sequence[str], options: Mapping[str, object] | None
) -> tuple[DroppedRule, ...]:
    """Describe the rules that no result keeps. ``lacking`` has the policies that do not support each."""
    results = "Every row and the optimum" if len(policies) > 1 else "Both the policy and the optimum"
    found = []
    for feature, names in lacking.items():
        text = f"{results} {'simplify' if feature in _SIMPLIFIED else 'ignore'} {feature.value}"
        if SOLVER in names:
            text += ". To use them, run `gangproof place`."  # it lacks only node types
        else:
            text += f", which {series(names, 3)} {'do' if len(names) > 1 else 'does'} not support. "
            text += _remedy(names, len(policies), lacking, options)
        found.append(DroppedRule(feature.name.lower(), tuple(map(str, names)), text))
    return tuple(found)


def dropped_for_one(policy: str, lost: Collection[Feature], kept: frozenset[Feature]) -> tuple[DroppedRule, ...]:
    """Describe the rules that one policy drops in a simulation, which leaves those of other policies as they are."""
    lacking = {feature: [policy] for feature in Feature if feature in lost}
    found = []
    for feature in lacking:
        text = f"{policy} ignores {feature.value}, so its row may look better than one that keeps that rule."
        if is_external(policy):
            text += " " + _remedy([policy], 1, lacking, {"features": kept})
        found.append(DroppedRule(feature.name.lower(), (str(policy),), text))
    return tuple(found)


def _remedy(
    names: Sequence[str], compared: int, lacking: Mapping[Feature, Sequence[str]], options: Mapping[str, object] | None
) -> str:
    steps = []
    if bundled := [name for name in names if not is_external(name)]:
        steps.append("choose a policy that does" if len(bundled) == compared else f"leave out {series(bundled, 3)}")
    if own := [name for name in names if is_external(name)]:
        from reference.external.loading import parse_features

        # A second features option would replace the first, so this one lists them all.
        wanted = {feature for feature, who in lacking.items() if own[0] in who and SOLVER not in who}
        wanted |= parse_features((options or {}).get("features", ()))
        listed = ",".join(each.name.lower() for each in Feature if each in wanted)
        steps.append(f"set the option `features={listed}` if your policy enforces it")
    return f"To keep the rule, {', and '.join(steps)}."
