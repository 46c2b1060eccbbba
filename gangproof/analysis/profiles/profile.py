"""What gangproof knows about one scheduling system, as one record.

The analysis never asks which system it has. It takes the classes and functions of the system's `Profile`, and every
field has a default. For example, ``Profile(rules=MyRules)`` is enough for a new scheduler to get verdicts and outlooks.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable
from dataclasses import dataclass
from typing import TYPE_CHECKING

from reference.cluster import Settings

if TYPE_CHECKING:
    from gangproof.analysis.arrivals import Arrivals
    from gangproof.analysis.profiles.releases import Prediction
    from gangproof.analysis.verification.rules import Rules
    from gangproof.analysis.verification.suspects import ProofFactory
    from reference.cluster import Caveat, Cluster
    from reference.dynamics import Scheduler

SettingsChange = tuple[str, Callable[[Settings], Settings]]
"""A change in words, and its effect."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Profile:
    """The code of one system. Where a class is missing, its base class is used."""

    rules: type[Rules] | None = None
    """What proofs may assume about it. Without them, its verdicts are NOT CHECKED."""
    arrivals: type[Arrivals] | None = None
    """What the proofs about any number of future gangs may assume."""
    scheduler: type[Scheduler] | None = None
    """Its admission step, timers and state in the transition model."""
    counting: ProofFactory | None = None
    """A proof that gangs start in every run, instead of ``Counting``."""
    caveats: Callable[[Cluster], Iterable[Caveat]] = lambda cluster: ()
    """Yields what the real scheduler may do to a gang in a cluster, and the model does not."""
    decision_caveats: Callable[[Prediction], Iterable[Caveat]] = lambda prediction: ()
    """The same for caveats that depend on what the model decides."""
    loop_changes: Callable[[Cluster, Collection[str]], Iterable[SettingsChange]] = lambda cluster, gangs: ()
    """Yields each change that may end an eviction loop of these gangs."""
    remedies: str = ""
    """Its ``Remedies``, as ``module:attribute``. They take long to import, and only the search for fixes needs them."""
