"""The answer of ``verify-certificate``. For example:

    VERIFIED: the solver cvc5 confirms the proof of 2 properties of pool for any
      number of jobs, with quota=4 fixed.

    The certificate proves within_quota and values_in_range.

Only a verified file gets the paragraphs below the headline.
"""

from collections.abc import Iterator
from dataclasses import dataclass

from gangproof.designs.blocks import (
    spec_line,
)
from gangproof.designs.prove.proof_text import UNBOUNDED_LIVENESS
from gangproof.output import answer as output
from gangproof.output.document import (
    Block,
    Headline,
    Lines,
)
from gangproof.runtime.english import counted
from model.language.terms.properties import IN_RANGE
from model.prove.certificate.check import Answer, CheckedCertificate
from model.prove.certificate.earlier_releases import assumed_properties
from model.prove.certificate.read import Certified
from model.results.extent import covered_text
from model.results.proof_extent import AnySize
from model.results.wording import listed


@dataclass(frozen=True, slots=True)
class Verified(output.Answer, CheckedCertificate):
    """``answer`` says whether the second solver confirms the certificate, and ``problem`` why not."""

    json_format = output.Json("verify-certificate", CheckedCertificate.to_json)

    @property
    def exit_status(self) -> int:
        """That of the answer."""
        return self.answer.exit_status

    def document(self, *, verbose: bool = False) -> Iterator[Block]:
        """Yield the verdict, and the properties that the certificate proves. ``verbose`` adds what was checked."""
        yield Lines([spec_line(self.certified.spec, self.about), Headline(_headline(self))])
        if self.answer is Answer.VERIFIED:
            yield from (Lines([sentences]) for sentences in _conclusions(self))
            yield _evidence_text(self) if verbose else ""
        elif self.answer is Answer.REFUSED:
            yield "If the spec has changed, write a new certificate with `gangproof prove --certificate`."


def _headline(checked: CheckedCertificate) -> str:
    claim = _claim_text(checked)
    if checked.answer is Answer.REFUSED:
        return f"REFUSED: the certificate does not prove {claim}, because {checked.problem}."
    if checked.answer is Answer.UNKNOWN:
        return f"UNKNOWN: the proof of {claim} is neither confirmed nor refuted: {checked.problem}."
    assumed = assumed_properties(checked.certified)
    verdict = f"VERIFIED, assuming {' and '.join(assumed)}" if assumed else "VERIFIED"
    limit = f" {UNBOUNDED_LIVENESS}." if checked.any_size and checked.liveness and checked.has_unknown_ends else ""
    return f"{verdict}: the solver cvc5 confirms the proof of {claim}.{limit}"


def _claim_text(checked: CheckedCertificate) -> str:
    certified = checked.certified
    properties = counted(len(certified.claims), "property", "properties")
    if checked.any_size is None:
        return f"{properties} of {' '.join([certified.spec, *certified.parameters])}"
    return f"{properties} of {extent_text(certified, checked.any_size)}"


def _evidence_text(checked: CheckedCertificate) -> str:
    method = "" if checked.certified.is_for_any_size else f" is inductive at k = {checked.certified.k}, and"
    proof = f"The proof{method} has {counted(checked.lemmas, 'lemma')}."
    return f"{proof} {checked.solver} confirms all {checked.checks} checks."


def _conclusions(checked: CheckedCertificate) -> list[str]:
    names = listed(list(checked.certified.claims))
    if assumed_properties(checked.certified):
        return [
            f"The certificate proves {names}, but only until a step violates that assumption.",
            "A range can hide a violation, so write a new certificate, which assumes nothing.",
        ]
    holds = f"The certificate proves {names}."
    if checked.liveness:
        holds += f" For {listed(list(checked.liveness))}, it assumes the fairness that the spec declares."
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
    return [f"The certificate neither shows nor assumes that the variables stay within their ranges ({IN_RANGE})."]
