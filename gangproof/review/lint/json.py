"""The JSON of ``lint``."""

from __future__ import annotations

from gangproof.output.json_views import At, View, each, texts
from gangproof.review.lint.rules import SOURCES, Finding


def _source(finding: Finding) -> str:
    return SOURCES[finding.rule]


FINDING = View(
    "Finding",
    "A finding. where lists its places in the files, and source says where the rule comes from.",
    "rule where why",
    source=_source,
)
LINT = View(
    "LintAnswer",
    "Gangs that cannot be admitted or that can deadlock.",
    findings=each("findings", FINDING),
    warnings=At("warnings", texts),
)
