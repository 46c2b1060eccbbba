"""Allocation curves."""
