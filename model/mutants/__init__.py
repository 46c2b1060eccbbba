"""Mutation testing of a spec's properties: `generation` makes the mutants, and `judging` explores each one.

A *mutant* is the spec with one small mistake in its source, such as a changed comparison or a wrong variable. Good
properties notice the mistake. A mistake in a helper function changes the actions that call it, and also the properties
that do. Such a property may then agree with the wrong actions, and so check nothing.

`vacuity` asks another question: whether a property can fail at all. So its mutants change only the actions.
"""
