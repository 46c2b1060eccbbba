"""Calls a spec's function with other values of its parameters. The draws and the proofs for any size share this.

- `points` builds the machine at a *point*, which is a value for each parameter.
- `tuples` keeps the length of a tuple in step with its sort.
- `rejections` tells a spec that rejects a point from one that crashes on it.

A proof trusts this package, so a mistake in it can give a false HOLDS.
"""
