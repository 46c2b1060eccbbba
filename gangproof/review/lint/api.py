"""Finds known mistakes in manifests and queue configurations."""

from __future__ import annotations

from gangproof.inputs.loading import check_system, paths_of
from gangproof.review.lint import rules as linting
from gangproof.runtime.arguments import StrPath
from gangproof.runtime.progress import shows_progress


@shows_progress()
def lint(*paths: StrPath, system: str | None = None) -> linting.Linted:
    """Find gangs that cannot be admitted or that can deadlock."""
    check_system(system)
    return linting.lint(paths_of(paths), system)
