"""Tests a scheduler against a spec. The environment's steps are generated, and the scheduler chooses its own.

`vocabulary` checks the names that a driver uses, and `runs` judges one run as it happens. `generation` chooses the
inputs, `search` repeats and shrinks a failing run, and `failures` has `conform` explain it.
"""
