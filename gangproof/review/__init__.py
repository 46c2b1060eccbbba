"""Review a cluster: verification, the scheduler beside the optimum, and lint, on one page.

from gangproof.review import changes, render, review

before, after = review("cluster/"), review("proposed/")
page = render(after, changes(before, after))
"""

from gangproof.review.build import Budget, Review, review, with_fixes
from gangproof.review.difference import Changes, changes
from gangproof.review.page import render

__all__ = ["Budget", "Changes", "Review", "changes", "render", "review", "with_fixes"]
