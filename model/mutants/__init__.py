"""Mutation testing of a spec's properties: `generation` makes the mutants, and `judging` explores each one.

A mutant is one slip in the spec's source. A slip in a helper therefore also changes each property that calls the
helper, which is how a property comes to check nothing. In contrast, `vacuity` applies the slips only to actions,
because it asks whether a property can fail at all.
"""
