"""Verify a cluster at its real size. gangproof/analysis/README.md defines the questions and the runs."""

from typing import TYPE_CHECKING

import lazy_loader

from gangproof.analysis.verification.results import Event, Question, Result, Step, Verdict, Verification, Violation

if TYPE_CHECKING:
    from gangproof.analysis.verification.verifier import verify
else:  # the searches import the modules of this package
    __getattr__, __dir__, _ = lazy_loader.attach(__name__, submod_attrs={"verifier": ["verify"]})

__all__ = ["Event", "Question", "Result", "Step", "Verdict", "Verification", "Violation", "verify"]
