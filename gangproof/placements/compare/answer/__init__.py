"""A comparison of policies with the optimum in words, for the terminal, the page, notebooks and ``review``.

`answer` says what is lost, why, and what to change. `table` follows, and `notes` have what can change the answer.
`screen` fits these to a terminal, and `details` has the rest for ``--verbose``.
"""

from gangproof.placements.compare.answer.screen import comparison_text

__all__ = ["comparison_text"]
