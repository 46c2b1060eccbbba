"""The placement validator: `validate` returns a `Violation` for each hard rule that a placement breaks.

It shares only data types with the schedulers and the solver, because a fault in a common helper would hide in both.
"""

from reference.validate.placement import Rule, Violation, validate

__all__ = ["Rule", "Violation", "validate"]
