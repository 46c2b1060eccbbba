"""The inner loops of the explorer, in the subset of Python that `model.explore.codegen.translate` compiles.

These functions are never run by Python. They do not depend on the spec, so they are compiled once and cached.
"""
