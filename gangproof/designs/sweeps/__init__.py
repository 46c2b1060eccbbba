"""Checks a spec at every point of a grid of parameters, on local cores or on a Ray or Dask cluster.

`grid` reads the grid, `source` sends a user's spec to a worker, `points` checks it there, `journal` saves
finished points, `run` combines these, and `plot` draws the result. `gangproof.runtime.backends` starts the workers.
Only `earlier_releases` knows what those have stored.
"""
