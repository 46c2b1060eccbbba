"""Generates a certificate from the spec: a header, the `definitions`, and the proof `obligations` about them.

Verification generates the certificate again and compares it with the stored file. If that is from another release
and differs, `earlier_releases` checks its lemmas instead.
"""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from model.language import Machine
from model.language.storage.digest import digest
from model.language.storage.lineage import Stamp, present_release
from model.lowering.lower import Program
from model.prove.certificate.contents import FilePart, Invariant, OfAll, renamed
from model.prove.certificate.definitions import Definitions
from model.prove.certificate.obligations import proof_obligations
from model.prove.certificate.syntax import printed, quoted
from model.prove.claims import claims
from model.results.wording import typed

VERSION = "1"


class Lineage(NamedTuple):
    """Short digests of the bundled spec behind a machine, and of the user's changes to it."""

    bundled: str
    stamp: Stamp


def lineage_of(machine: Machine) -> Lineage | None:
    """Return None if no bundled spec is behind ``machine``."""
    if machine.bundled is None or (stamp := Stamp.of(machine)) is None:
        return None
    short = Stamp(stamp.changes[:16], stamp.wording[:16], stamp.release)
    return Lineage(digest(machine.bundled.machine.with_auxiliary())[:16], short)


def certificate(program: Program, invariant: Invariant, lemma_texts: Sequence[str] = ()) -> list[FilePart]:
    """All commands. ``ground_printer`` are the lemmas in the spec's syntax. Raises KeyError for an unknown claim."""
    provable = {claim.name: claim for claim in claims(program) if not claim.is_goal}
    proved = [provable[name] for name in invariant.claims]
    definitions = Definitions(program, proved, invariant)
    return [
        *_header(program.machine, invariant, definitions.logic()),
        *definitions.commands(lemma_texts),
        *proof_obligations(proved, definitions.calls_by_action(), invariant.k),
    ]


def text_of(commands: Sequence[FilePart]) -> str:
    """The text of a certificate file."""
    lines = []
    for part in commands:
        if part.comments:
            lines += ["", *(f"; {line}".rstrip() for line in part.comments)]
        lines.append(printed(part.expr))
    return "\n".join(lines).lstrip("\n") + "\n"


def _header(machine: Machine, invariant: Invariant, logic: str) -> Iterator[FilePart]:
    parameters = [f"{name}={typed(value)}" for name, value in machine.parameters.items()]
    yield FilePart("the logic", ("set-logic", logic), _introduction(machine, parameters, invariant))
    yield FilePart("the version", ("set-info", ":gangproof-certificate", quoted(VERSION)))
    yield FilePart("the spec", ("set-info", ":spec", quoted(machine.name)))
    for parameter in parameters:
        yield FilePart("a parameter", ("set-info", ":parameter", quoted(parameter)))
    for name in invariant.claims:
        yield FilePart("a claim", ("set-info", ":claim", quoted(name)))
    yield FilePart("the steps of induction", ("set-info", ":k", quoted(str(invariant.k))))


def _introduction(machine: Machine, parameters: Sequence[str], invariant: Invariant) -> tuple[str, ...]:
    steps = "1 step" if invariant.k == 1 else f"{invariant.k} steps"
    lemmas = f", with {len(invariant.lemmas)} lemmas" if invariant.lemmas else ""
    lines = [
        f"Certificate of gangproof: {machine.name} {' '.join(parameters)}".rstrip(),
        "",
        f"Properties proved for runs of any length: {', '.join(invariant.claims)}.",
        f"They are inductive over {steps}{lemmas}.",
        "",
        "An SMT solver answers unsat to every check in this file. gangproof verify-certificate also regenerates",
        "the states, steps and properties from the spec, and compares them. Comments are not checked.",
        f"Written by gangproof {present_release()}.",
    ]
    if lineage := lineage_of(machine):
        lines += [
            "",
            f"Bundled spec {lineage.bundled}, with the changes {lineage.stamp.changes}.",
            f"Their wording is {lineage.stamp.wording}, in gangproof {lineage.stamp.release}.",
        ]
    return tuple(lines)


__all__ = ["VERSION", "Invariant", "OfAll", "FilePart", "certificate", "renamed", "text_of"]
