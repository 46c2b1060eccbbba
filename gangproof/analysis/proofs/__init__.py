"""Proofs that gangs start, and that no deadlock exists, in every order of events."""
