"""The answer of ``verify-certificate``. For example:

    VERIFIED: 2 properties of pool for any number of Job (jobs), with quota=4 fixed:
      proved with 1 lemma. cvc5 1.4.2 confirms all 9 checks (0.52 s).

    Holds in runs of any length: within_quota, values_in_range.

The headline has the verdict, what the file claims, and the evidence. Only a verified file gets the paragraphs below it.
"""

from collections.abc import Iterator
from dataclasses import dataclass

from gangproof.designs.blocks import (
    spec_line,
)
from gangproof.output import answer as output
from gangproof.output.document import (
    Block,
    Duration,
    Headline,
    Lines,
    Timed,
)
from gangproof.runtime.english import counted
from model.language.terms.properties import IN_RANGE
from model.prove.certificate.check import Answer, CheckedCertificate
from model.prove.certificate.earlier_releases import assumed_properties
from model.prove.certificate.read import Certified
from model.results.extent import covered_text
from model.results.proof_extent import AnySize


@dataclass(frozen=True, slots=True)
class Verified(output.Answer, CheckedCertificate):
    """``answer`` says whether the second solver confirms the certificate, and ``problem`` why not."""

    json_format = output.Json("verify-certificate", CheckedCertificate.to_json)

    @property
    def exit_status(self) -> int:
        """That of the answer."""
        return self.answer.exit_status

    def document(self) -> Iterator[Block]:
        """Yield the verdict, and the properties that the certificate proves."""
        yield Timed(Headline(_headline(self)), Duration(self.seconds), ".")
        if self.answer is Answer.VERIFIED:
            yield from (Lines([sentences]) for sentences in _conclusions(self))
        yield spec_line(self.certified.spec, self.about)


def _headline(checked: CheckedCertificate) -> str:
    claim = _claim_text(checked)
    if checked.answer is Answer.REFUSED:
        return f"REFUSED: not a valid certificate for {claim}: {checked.problem}"
    if checked.answer is Answer.UNKNOWN:
        return f"UNKNOWN: {claim}: {checked.problem}"
    assumed = assumed_properties(checked.certified)
    verdict = f"VERIFIED, assuming {' and '.join(assumed)}" if assumed else "VERIFIED"
    return f"{verdict}: {claim}: {_evidence_text(checked)}"


def _claim_text(checked: CheckedCertificate) -> str:
    certified = checked.certified
    properties = counted(len(certified.claims), "property", "properties")
    if checked.any_size is None:
        return f"{properties} of {' '.join([certified.spec, *certified.parameters])}"
    claim = f"{properties} of {extent_text(certified, checked.any_size)}"
    if checked.liveness and checked.has_unknown_ends:
        claim += " (for liveness, counters whose range is not proved are unbounded)"
    return claim


def _evidence_text(checked: CheckedCertificate) -> str:
    method = "proved" if checked.certified.is_for_any_size else f"inductive at k = {checked.certified.k}"
    lemmas = f" with {counted(checked.lemmas, 'lemma')}" if checked.lemmas else ""
    return f"{method}{lemmas}. {checked.solver} confirms all {checked.checks} checks"


def _conclusions(checked: CheckedCertificate) -> list[str]:
    names = ", ".join(checked.certified.claims)
    if assumed_properties(checked.certified):
        return [
            f"Holds only until a step violates that assumption: {names}.",
            "A range can hide a violation, so write a new certificate, which assumes nothing.",
        ]
    holds = f"Holds in runs of any length: {names}."
    if checked.liveness:
        holds += f" For {', '.join(checked.liveness)}, runs have the fairness that the spec declares."
    return [holds, *unclaimed_text(checked.certified)]


def extent_text(certified: Certified, extent: AnySize) -> str:
    """Return the spec, the sizes and values that are covered, and the parameters that stay fixed."""
    fixed = [text for text in certified.parameters if text.partition("=")[0] not in extent.open_parameters]
    covered = f"{certified.spec} {covered_text(extent)}".rstrip()
    if fixed:
        covered += f", with {' '.join(fixed)} fixed"
    return f"{covered} (assuming {certified.assumption})" if certified.assumption else covered


def unclaimed_text(certified: Certified) -> list[str]:
    """Return what a certificate for any size leaves open about ranges."""
    if not certified.is_for_any_size or IN_RANGE in certified.claims:
        return []
    return [
        f"It neither assumes nor claims {IN_RANGE}: in these runs, a step that leaves a range is a step like any other."
    ]
