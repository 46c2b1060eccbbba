"""The placement validator. It shares only data types with the schedulers and the solver."""

from reference.validate.placement import Rule, Violation, validate

__all__ = ["Rule", "Violation", "validate"]
