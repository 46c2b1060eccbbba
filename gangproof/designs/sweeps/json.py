"""The JSON of ``sweep``."""

from gangproof.output.json_views import View

SWEEP = View(
    "SweepAnswer",
    "points has the sets in the order of the grid. verdict is the worst one; reused sets were read from --results.",
    "spec worst.verdict reused points warnings only",
)
