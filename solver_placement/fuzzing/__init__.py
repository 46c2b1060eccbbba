"""Tests a policy on generated clusters: the validator checks every placement, and the solver measures a sample."""
