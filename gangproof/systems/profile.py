"""What gangproof knows about one scheduling system."""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class Profile:
    """One system. Code is named as ``module:attribute``, so that it is imported only when a cluster needs it."""

    name: str
    """The value of ``Cluster.system`` and of ``--system``."""
    policy: str
    """The reference scheduler that predicts it."""
    is_stand_in: bool = False
    """Whether ``policy`` models another system, and is only the closest one."""
    rules: str = ""
    """A subclass of ``Rules``: what proofs may assume about it. Without one, its verdicts are NOT CHECKED."""
    remedies: str = ""
    """A subclass of ``Remedies``: its own settings that may fix a problem, and the rules of its webhooks."""
    arrivals: str = ""
    """A subclass of ``Arrivals``: what the proofs about any number of future gangs may assume."""
    scheduler: str = "reference.dynamics:Scheduler"
    """A subclass of ``Scheduler``: its admission step, timers and state in the transition model."""
    counting: str = "gangproof.analysis.verification.suspects:Counting"
    """A ``Proof`` that gangs start in every run."""
    races: str = ""
    """Deprecated and not used. A scheduler offers its races in ``Scheduler.actions``."""
    policy_location: str = ""
    """Its ``Policy``, unless ``policy`` is registered already."""
    releases: str = ""
    """Its ``Releases``: the modelled one, and how others differ from it."""
    caveats: str = ""
    """A function of a cluster that yields what the real scheduler may do to a gang there, and the model does not."""
    decision_caveats: str = ""
    """The same as a function of a ``Prediction``, for caveats that depend on what the model decides."""
    loop_changes: str = ""
    """A function of a cluster and the gangs of an eviction loop that yields each ``SettingsChange`` that may end it."""
