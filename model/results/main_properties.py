"""The properties that lead an answer of `check` or `prove`; see `Machine.main`."""

import re
from collections.abc import Sequence
from typing import Final

from gangproof.runtime.owners import owner_of
from model.language import Machine, Property
from model.language.terms.properties import BUILT_IN, DEADLOCK_FREE
from model.language.variations.inheritance import Inheritance
from model.results.leading import MainProperty
from model.results.property_verdict import BUILT_IN_CLAIMS

MAX_LISTED: Final = 8
"""So many properties still fit on the first screen."""

_END_OF_SENTENCE: Final = re.compile(r"(?<=[.!?])(?<!e\.g\.)(?<!i\.e\.)(?<!vs\.) (?=[A-Z])")
_CITATION: Final = re.compile(r" \([^()]*\d\)(?=\.$)")
"""Such as " (V4; volcano#2462)" at the end of a sentence."""


def main_properties(machine: Machine, selected: Sequence[str] = ()) -> tuple[MainProperty, ...]:
    """Return the ``selected`` properties, or else the marked ones, or else all if they are few."""
    sentences = dict(BUILT_IN_CLAIMS)
    sentences |= {claim.name: _sentence(claim) for claim in machine.with_auxiliary().properties}
    return tuple(
        MainProperty(name, sentences[name], tuple(machine.with_parts([name])), is_selected=bool(selected))
        for name in selected or _leading(machine)
        if name in sentences  # only another scope may have it
    )


def _leading(machine: Machine) -> list[str]:
    if main := marked(machine):
        added = _added(machine, main)
        return [*main, *added] if len(added) <= MAX_LISTED else main
    declared = [claim.name for claim in machine.properties if not claim.is_generated]
    return [*declared, DEADLOCK_FREE] if len(declared) <= MAX_LISTED else []


def _added(machine: Machine, main: Sequence[str]) -> list[str]:
    """Inherited marks must not hide the properties that a user's variation adds."""
    return [name for name in Inheritance(machine).own_properties if name not in machine.with_parts(main)]


def marked(machine: Machine) -> list[str]:
    """Return the marked properties, without those that a variation or an excuse has removed."""
    present = {*(claim.name for claim in machine.properties), *BUILT_IN}
    return [name for name in machine.main_marks if name in present]


def provable(machine: Machine) -> list[str]:
    """Return the properties of the kinds that a proof for any size supports."""
    supported = [claim.name for claim in machine.properties if claim.kind.is_universal or claim.kind.is_liveness]
    return [*supported, *BUILT_IN]


def why_unprovable(machine: Machine) -> str | None:
    """Return what rules out every proof for any size, if one look at ``machine`` shows that."""
    for action in machine.actions:
        if action.later_stages:
            line = action.later_stages[0].at
            return f"{action.name} uses in_order, then() or local() at {line}, which need a fixed size"
    return None


def theorem_of(machine: Machine) -> list[str]:
    """Return the properties that a bare ``--any`` proves. It is empty if every main one is left to `check`."""
    names = provable(machine)
    if main := marked(machine):
        to_prove = [name for name in main if machine.main_marks[name]]
        names = [name for name in (*to_prove, *_added(machine, main)) if name in names]
    return [*names, *(claim.name for claim in machine.auxiliaries)] if names else []


def _sentence(claim: Property) -> str:
    summary = " ".join(claim.doc.partition("\n\n")[0].split())
    sentence = _END_OF_SENTENCE.split(summary)[0]
    if owner_of(claim.at.file).is_ours:
        sentence = _CITATION.sub("", sentence)
    # The docstring is that of the original, and may claim more than is checked.
    return f"{sentence} A variation has weakened this.".strip() if claim.remarks.is_weakened else sentence
