"""The verification of a certificate as text."""

from __future__ import annotations

from gangproof.render.text import counted, paragraph
from model.prove.certificate.check import Answer, Checked


def certificate_text(checked: Checked) -> str:
    """Return the verdict, and the properties that the certificate proves."""
    certified = checked.certified
    claims = counted(len(certified.claims), "property", "properties")
    subject = f"{claims} of {' '.join([certified.spec, *certified.parameters])}"
    if checked.answer is Answer.VERIFIED:
        lemmas = f" with {counted(checked.lemmas, 'lemma')}" if checked.lemmas else ""
        detail = f"inductive at k = {certified.k}{lemmas}. {checked.solver} confirms all {checked.checks} checks"
    else:
        detail = str(checked.problem)
        subject = f"not a valid certificate for {subject}" if checked.answer is Answer.REFUSED else subject
    head = paragraph(f"{checked.answer.value.upper()}: {subject}: {detail} ({checked.seconds:.2f} s).", indent="  ")
    if checked.answer is not Answer.VERIFIED:
        return head
    return head + "\n\n" + paragraph(f"Holds in runs of any length: {', '.join(certified.claims)}.", indent="  ")
