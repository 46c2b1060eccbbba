"""The JSON of ``lint``."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import TypedDict

from gangproof.linting import SOURCES, Finding, Linted


class FindingJson(TypedDict):
    """A finding. where lists its places in the files, and source says where the rule comes from."""

    rule: str
    where: Sequence[str]
    why: str
    source: str


def findings_json(findings: Iterable[Finding]) -> list[FindingJson]:
    """Write findings."""
    return [{"rule": f.rule.value, "where": f.where, "why": f.why, "source": SOURCES[f.rule]} for f in findings]


class LintAnswer(TypedDict):
    """Gangs that cannot be admitted or that can deadlock."""

    findings: list[FindingJson]
    warnings: list[str]


def lint_answer(result: Linted) -> LintAnswer:
    """Write the answer of ``lint``."""
    return {"findings": findings_json(result.findings), "warnings": list(map(str, result.warnings))}
