"""Find minimal sets of constraints that block a gang under any scheduler, and minimal corrections.

Each constraint in ``constraints.py`` has an edit of the cluster that lifts it; ``fit.py`` decides one subset of them,
and ``minimal.py`` searches the subsets.
"""

from typing import TYPE_CHECKING

from gangproof._aliases import moved_names
from solver_placement.explain.constraints import Constraint, Kind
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
    "KNOWS",
    "Constraint",
    "Correction",
    "Explanation",
    "Kind",
    "Status",
    "explain_pending",
    "settled",
    "waiting_gang",
]

if TYPE_CHECKING:  # deprecated names, which gangproof._aliases resolves
    from gangproof._aliases import analysis as _analysis

    Diagnosis = _analysis.Diagnosis
    Outlook = _analysis.Outlook
    diagnose = _analysis.diagnose
else:
    __getattr__ = moved_names(__name__)

KNOWS = SUPPORTED_FEATURES  # released name
