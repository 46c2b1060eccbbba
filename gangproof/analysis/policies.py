"""What the caveats of admission policies mean for other gangs, and the conditions that lift them."""

from collections.abc import Collection, Iterable, Iterator, Sequence, Set
from dataclasses import replace
from typing import Final

from gangproof.analysis.conditions import Condition, ConditionCode
from reference.cluster import Caveat, Cluster, Effect
from reference.cluster.reasons import CaveatCode
from reference.errors import series
from reference.manifests.admission_policies import MAX_NAMED_POLICIES

POLICY_CODES: Final = (CaveatCode.VALIDATING_POLICY, CaveatCode.MUTATING_POLICY)


def policy_doubts(cluster: Cluster) -> list[Caveat]:
    """Return the caveats of the policies that may match a request."""
    return [caveat for caveat in cluster.caveats if caveat.code in POLICY_CODES and caveat.effects != Effect.ASSUMES]


def without_policies(cluster: Cluster) -> Cluster:
    """Return the cluster in which every policy admits every request."""
    return replace(cluster, caveats=tuple(caveat for caveat in cluster.caveats if caveat.code not in POLICY_CODES))


def indirect_doubts(
    caveats: Sequence[Caveat], parts: Iterable[Set[str]], started: Set[str], victims: Collection[str]
) -> Iterator[Caveat]:
    """Yield the doubts about the gangs that wait for work which a policy may keep from ending.

    Such work has ``started`` and needs a further request, or it is among the possible ``victims`` of an eviction.
    """
    for gangs in parts:
        effects: dict[Caveat, Effect] = {}
        for caveat in (caveat for caveat in caveats if not caveat.gang or caveat.gang in gangs):
            subjects = {caveat.gang} if caveat.gang else gangs
            may_lose_pods = any(name in victims for name in subjects)
            general = replace(caveat, gang="")
            if may_lose_pods and Effect.PROTECTS_VICTIMS in caveat.effects:
                effects[general] = Effect.BLOCKS
            elif may_lose_pods or (Effect.BLOCKS in caveat.effects and not started.isdisjoint(subjects)):
                effects.setdefault(general, Effect.BLOCKS_LATER)
        for caveat, effect in effects.items():
            yield from (replace(caveat, gang=name, effects=effect) for name in sorted(gangs - started))


def admission_conditions(caveats: Iterable[Caveat], what: str = "it") -> tuple[Condition, ...]:
    """Return the conditions under which the policies among these caveats do no harm to ``what``."""
    texts = []
    for caveat in (caveat for caveat in caveats if caveat.code in POLICY_CODES):
        names = series(caveat.names, MAX_NAMED_POLICIES)
        if not names:
            text = f"every {caveat.subject} admits {what}"
        elif len(caveat.names) > 1:
            text = f"policies {names} admit {what}"
        else:
            text = f"policy {names} admits {what}"
        if caveat.code is CaveatCode.MUTATING_POLICY:
            text += " with no change that affects scheduling"
        texts.append(text)
    return tuple(Condition(ConditionCode.POLICY_ADMITS, text) for text in dict.fromkeys(texts))
