"""One spec, checked at every point of a grid of parameters, on local cores or on a Ray or Dask cluster.

`grid` reads the grid, `source` takes a user's spec to a worker, `points` checks it there, `backends` says where the
workers are, `journal` keeps finished points, `run` puts these together, and `plot` draws the answer.
"""

from gangproof.errors import UserError


class SweepError(UserError):
    """The workers of a sweep cannot be had, or were lost; the message says what to do."""
