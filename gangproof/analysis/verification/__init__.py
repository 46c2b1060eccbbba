"""Verify a cluster at its real size. docs/operators/cluster-verification.md defines the questions and the runs."""

from gangproof.analysis.verification.results import Event, Question, Result, Step, Verdict, Verification, Violation
from gangproof.analysis.verification.verifier import verify

__all__ = ["Event", "Question", "Result", "Step", "Verdict", "Verification", "Violation", "verify"]
