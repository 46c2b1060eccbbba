"""Lowers a machine to a ground program: quantifiers are unrolled, actions become instances, and properties events."""
