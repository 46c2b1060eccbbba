"""Explain why a gang is pending.

``diagnosis.py`` asks the cluster's scheduler for the cause and the outlook. ``explain.py`` finds minimal sets of
constraints that block a gang under any scheduler, and minimal corrections. Each constraint in ``constraints.py`` has an
edit of the cluster that lifts it; ``fit.py`` decides one subset of them, and ``minimal.py`` searches the subsets.
"""

from solver_placement.explain.constraints import Constraint, Kind
from solver_placement.explain.diagnosis import Diagnosis, Outlook, diagnose
from solver_placement.explain.explain import (
    SUPPORTED_FEATURES,
    Correction,
    Explanation,
    Status,
    explain_pending,
    settled,
    waiting_gang,
)

__all__ = [
    "SUPPORTED_FEATURES",
    "Constraint",
    "Correction",
    "Explanation",
    "Kind",
    "Diagnosis",
    "Outlook",
    "diagnose",
    "Status",
    "explain_pending",
    "settled",
    "waiting_gang",
]
