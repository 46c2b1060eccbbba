"""The answer of ``lint``."""

from collections.abc import Iterator
from dataclasses import dataclass, field

from gangproof.output.answer import Answer, Json
from gangproof.output.document import Block, Headline, Section
from gangproof.output.json_views import DIAGNOSTICS, At, View, each, texts
from gangproof.output.rows import Row
from gangproof.placements.wording.placement import VALIDATION_KEY, validation_line
from gangproof.review.lint.rules import SOURCES, Finding
from gangproof.runtime.diagnostic import Diagnostic
from gangproof.runtime.display_names import DisplayNames
from gangproof.runtime.english import counted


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
    DIAGNOSTICS,
    VALIDATION_KEY,
    findings=each("findings", FINDING),
    warnings=At("warnings", texts),
)


@dataclass(frozen=True, slots=True)
class Linted(Answer):
    """The findings, and the other warnings from reading the input."""

    findings: tuple[Finding, ...]
    warnings: tuple[Diagnostic, ...]
    display_names: DisplayNames = field(default_factory=DisplayNames, repr=False)
    """The owners that text shows in place of generated names."""
    has_unapplied_manifests: bool = field(default=False, kw_only=True, repr=False)

    json_format = Json("lint", LINT)

    @property
    def rows(self) -> list[Row]:
        """A row for each finding, with its first place."""
        return [{"rule": found.rule.value, "where": found.where[0], "why": found.why} for found in self.findings]

    @property
    def exit_status(self) -> int:
        """1 if there is a finding."""
        return 1 if self.findings else 0

    def document(self) -> Iterator[Block]:
        """Yield the number of findings, and each with its places."""
        if not self.findings:
            yield Headline("Lint has no findings.")
            yield "Lint looks only for known mistakes. To check whether gangs can deadlock, run gangproof review."
            yield validation_line(self.has_unapplied_manifests)
            return
        yield Headline(f"Lint has {counted(len(self.findings), 'finding')}.")
        for finding in self.findings:
            first, *others = finding.where
            see_also = [f"See also {other}" for other in dict.fromkeys(others)]
            yield Section(f"{first}: {finding.rule.value}", [finding.why, *see_also])
