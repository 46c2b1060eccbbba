"""Bin-packing heuristics that place whole gangs as they arrive."""
