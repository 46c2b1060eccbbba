"""Writes the certificate that `prove` was asked for, and says what became of it."""

from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

from gangproof.designs.prove.result import Proved
from gangproof.runtime.diagnostic import Diagnostic
from model.prove.certificate.contents import NotCertified, Refuted, Written
from model.prove.certificate.making import store
from model.results.claimed import Claimed
from model.results.doubts import ResultCode
from model.results.proof import CertificateStatus, FaultySteps
from model.results.verdict import Outcome


def made_now(make: Callable[[], Written]) -> Callable[[], Written]:
    """Call ``make``, and return a function that repeats its result or its NotCertified."""
    try:
        written = make()
    except NotCertified as why:
        failure = why

        def fail() -> Written:
            raise failure

        return fail
    return lambda: written


def with_certificate(proof: Proved, path: Path, make: Callable[[], Written]) -> Proved:
    """Store the result of ``make`` at ``path``. If there is none, an older file stays."""
    try:
        if proof.unreached.never_fired:
            raise NotCertified(f"the proof is vacuous, since {', '.join(proof.unreached.never_fired)} can never happen")
        written = store(make(), path)
    except NotCertified as why:
        status = CertificateStatus(path, problem=str(why), has_older_file=path.exists())
        return replace(
            _withdrawn(proof) if isinstance(why, Refuted) else proof, certificate=status, not_certified=status.warning
        )
    claims = tuple(verdict.name for verdict in proof.properties if verdict.name in written.claims)
    if written.covers_only is not None:
        note = Diagnostic.note(
            ResultCode.PARTIAL_CERTIFICATE,
            f"cvc5 did not confirm all sizes in time, so {path} has the proof {written.covers_only}",
        )
        proof = replace(proof, warnings=(*proof.warnings, note))
    return replace(proof, certificate=CertificateStatus(path, claims), certified=len(claims))


def _withdrawn(proof: Proved) -> Proved:
    """The proofs share their lemmas and their prover, so none stands once a check is refuted."""

    def unknown(claimed: Claimed) -> Claimed:
        if claimed.verdict.outcome is not Outcome.HOLDS:
            return claimed
        return claimed.withdrawn("the second solver refutes the proof, which is a bug in gangproof")

    return replace(proof, claimed=tuple(map(unknown, proof.claimed)), faulty_steps=FaultySteps())
