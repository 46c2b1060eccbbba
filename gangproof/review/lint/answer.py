"""The findings of lint as text."""

from __future__ import annotations

from collections.abc import Sequence

from gangproof.output.owners import showing_owners
from gangproof.output.text import counted, paragraph
from gangproof.review.lint.rules import Finding, Linted


def lint_text(result: Linted) -> str:
    """Return the text of ``lint``."""
    with showing_owners(result.display_names):
        return findings_text(result.findings)


def headline(findings: Sequence[Finding]) -> str:
    """Return the number of findings."""
    return counted(len(findings), "finding") if findings else "no findings"


def findings_text(findings: Sequence[Finding]) -> str:
    """Return the number of findings, and each with its places."""
    lines = [headline(findings)]
    for each in findings:
        lines += ["", f"{each.where[0]}: {each.rule.value}", paragraph(f"  {each.why}", indent="  ")]
        lines += [f"  see {other}" for other in dict.fromkeys(each.where[1:])]
    return "\n".join(lines)
