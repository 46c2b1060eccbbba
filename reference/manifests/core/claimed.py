"""What the claims of a pod, for volumes and for devices, add to its request and its placement rules."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from typing import Final

from reference.cluster import NOTHING, Caveat, Effect, Node, PodAffinityTerm, Reason, Requirement, Resources
from reference.cluster.neighbours import matches_all

Terms = tuple[tuple[Requirement, ...], ...]
"""Required node affinity. No terms allow every node, and an empty term allows none."""
NOWHERE: Final[Terms] = ((),)
SHARED_VOLUME: Final = "gangproof.dev/shared-volume"
"""The label of the pods that share a volume which attaches to one node."""


@dataclass(frozen=True, slots=True)
class Claimed:
    """The effects of one pod's claims."""

    request: Resources = NOTHING
    """Devices and attachments, which count against the node."""
    terms: Terms = ()
    origin: str = ""
    """The first claim that has added to ``terms``, in words."""
    shared_volume: str = ""
    """The value of its label ``SHARED_VOLUME``."""
    affinity: tuple[PodAffinityTerm, ...] = ()
    hold: Reason | None = None
    caveats: tuple[Caveat, ...] = ()
    has_volumes: bool = False
    is_unlocated: bool = False
    """Whether a volume may reach fewer nodes than ``terms`` allow."""
    lacks_claim: bool = False
    """Whether a claim is missing or being deleted."""
    may_stray: bool = False
    """Whether the real scheduler may give it nodes or quota that it does not get in the model."""

    def with_caveat(self, subject: str, text: str, effects: Effect = Effect.BLOCKS) -> Claimed:
        """Return a copy with one more caveat."""
        return replace(self, caveats=(*self.caveats, Caveat(subject, text, effects=effects, is_about_input=True)))


NO_CLAIMS: Final = Claimed()


def both(first: Terms, second: Terms) -> Terms:
    """Return the terms for the nodes that match both."""
    if not first or not second or first == second:
        return first or second
    pairs = (tuple(dict.fromkeys(left + right)) for left in first for right in second if left and right)
    return tuple(dict.fromkeys(pairs)) or NOWHERE


def with_origin(terms: Terms, origin: str) -> Terms:
    """Return the terms with what they stand for, which reasons name instead of node affinity."""
    return tuple(tuple(replace(requirement, origin=origin) for requirement in term) for term in terms)


def any_of(options: Sequence[Terms]) -> Terms:
    """Return the terms for the nodes that match at least one option."""
    if not all(options):
        return ()
    return tuple(dict.fromkeys(term for each in options for term in each if term)) or NOWHERE


def matching(terms: Terms, nodes: Iterable[Node]) -> list[Node]:
    """Return the nodes that the terms allow."""
    return [n for n in nodes if not terms or any(t and matches_all(t, n.labels) for t in terms)]
