"""The review of a cluster: its system's spec checked on instances made from it, greedy beside optimal, lint, one page.

    from gangproof.review import changes, render, review

    before, after = review("cluster/"), review("proposed/")
    page = render(after, changes(before, after))

`subject` reads the input, `instances` scales it down, `placing` schedules and solves, `build` puts these together,
`difference` compares two reviews; `summary` and `page` show them.
"""

from gangproof.review.build import Budget, Review, review
from gangproof.review.difference import Changes, changes
from gangproof.review.page import render

__all__ = ["Budget", "Changes", "Review", "changes", "render", "review"]
