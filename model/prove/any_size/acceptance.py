"""The only place where a proof for any size becomes HOLDS. A mistake here gives a false proof.

The search guesses an *invariant*: a list of `Candidate`s, formulas that together are true at the start and after each
step. For deadlock freedom and liveness it also guesses an `Argument`, a chain of facts in *stages* that follow from the
invariant. The search is not trusted, so `Acceptance.accept` has the logic check both again, and then words the answer.

A candidate is a part of the property that its ``claim`` names, or a guessed *lemma* if that is None. An *end* is the
lower or upper bound of a variable's range. The ends are the parts of the built-in property IN_RANGE, and a proof may
use one only if its invariant has it. A `Translation` is the machine in the prover's logic.
"""

import functools
from collections.abc import Iterable, Sequence
from dataclasses import replace
from typing import Final

from model.language import Expr, PropertyKind, Quantified
from model.language.terms.properties import IN_RANGE, NO_FAULT, ONE_WRITE
from model.parameters.smt.signature import End, OptionalEnd
from model.prove.any_size.answers import Answers
from model.prove.any_size.logic.consequences import Consequences
from model.prove.any_size.logic.invariant import Candidate
from model.prove.any_size.logic.progress import proves_in_stages
from model.prove.any_size.logic.translation import Translation
from model.prove.any_size.printing import atoms_in, claim_text
from model.prove.any_size.progress_text import with_progress_text
from model.prove.any_size.spec_source import SpecSource
from model.results.argument import Argument
from model.results.argument import End as NamedEnd
from model.results.claimed import Claimed, Method
from model.results.lemmas import Lemma
from model.results.verdict import Outcome, PropertyVerdict


class Acceptance:
    """Enters proofs about ``translation`` in ``answers``. ``extent`` is what they cover, such as "any size"."""

    def __init__(self, translation: Translation, answers: Answers, extent: str) -> None:
        self.inductive: Final[dict[Candidate, None]] = {}
        """The candidates of all accepted invariants, in order."""
        self._translation: Final = translation
        self._machine: Final = translation.signature.machine
        self._answers: Final = answers
        self._extent: Final = extent

    @functools.cached_property
    def logic(self) -> Consequences:
        """Decides what follows from an invariant. The search shares it, so that no query is asked twice."""
        return Consequences(self._translation)

    def accept(self, name: str, invariant: Sequence[Candidate], staged: Argument | None = None) -> None:
        """Answer HOLDS for ``name`` if the logic confirms the proof, and otherwise do nothing.

        ``staged`` is the argument of a proof in stages, or None for one by induction alone.
        """
        if staged is None:
            is_proof = self._translation.proves(name, invariant)
        else:
            is_proof = proves_in_stages(self.logic, name, staged, invariant)
        if is_proof:
            self.inductive.update(dict.fromkeys(invariant))
            self._answers.rows[name] = self._holding(name, invariant, staged)

    def accept_invariant(self, invariant: Sequence[Candidate]) -> None:
        """Count ``invariant`` as proved if it is inductive, although it proves no selected property."""
        if self._translation.is_inductive(invariant):
            self.inductive.update(dict.fromkeys(invariant))

    def unproved_ends(self) -> dict[str, tuple[str, ...]]:
        """For each variable, the ends that no proof has: "lower", "upper" or both. Empty if nothing is proved."""
        if not self._answers.proved:
            return {}
        proved = _ends_among(self.inductive)
        found = {}
        for variable in self._machine.variables:
            sides = tuple(side for side in ("lower", "upper") if (variable.name, side) not in proved)
            if sides and isinstance(variable.domain, range):
                found[variable.label] = sides
        return found

    def proved_built_in(self) -> tuple[str, ...]:
        """Each proof also shows that no step writes a cell twice. IN_RANGE follows once all ends are proved."""
        if not self._answers.proved:
            return ()
        return (ONE_WRITE,) if self.unproved_ends() else NO_FAULT

    def _holding(self, name: str, invariant: Sequence[Candidate], staged: Argument | None) -> Claimed:
        """The row of the answer. It lists the guessed lemmas, and the other properties that the proof uses."""
        used = [candidate for candidate in invariant if candidate.claim != IN_RANGE]
        lemmas = tuple(self._lemma(candidate) for candidate in used if candidate.claim is None)
        claims = dict.fromkeys(candidate.claim for candidate in used)
        helpers = tuple(claim for claim in claims if claim is not None and claim != name)
        how = f"{_method_text(staged)} for {self._extent}"
        if lemmas:
            how += ", with 1 lemma" if len(lemmas) == 1 else f", with {len(lemmas)} lemmas"
        elif helpers:
            how += f", with {', '.join(helpers)}"

        # This is for the certificate, which takes an inductive property from the spec, and all else as lemmas.
        kind = self._answers.kinds[name]
        is_own_invariant = kind == PropertyKind.ALWAYS.value and staged is None
        others = [candidate for candidate in used if staged is not None or candidate.claim != name]
        argument = replace(
            staged or Argument(),
            invariants=(name,) if is_own_invariant else (),
            lemmas=tuple(map(_closed, others)),
            ends=_ends_among(invariant),
        )
        claimed = Claimed(
            verdict=PropertyVerdict(name, kind, Outcome.HOLDS, how),
            method=Method.ANY_SIZE,
            k=1,
            lemmas=lemmas,
            helped_by=helpers,
            seconds=self._translation.signature.deadline.spent,
            argument=argument,
        )
        return with_progress_text(claimed, argument, self._machine)

    @functools.cached_property
    def _source(self) -> SpecSource:
        return SpecSource(self._machine)

    def _lemma(self, candidate: Candidate) -> Lemma:
        symbols, body = candidate.symbols, candidate.body
        return Lemma(claim_text(symbols, body), atoms_in(body), source=self._source.lemma(symbols, body))


def _method_text(staged: Argument | None) -> str:
    if staged is None:
        return "inductive"
    if staged.rank:
        return "implied by a rank and the invariant"
    return "implied by fairness and the invariant" if staged.deductions else "implied by the invariant"


def _closed(candidate: Candidate) -> Expr:
    return Quantified("all", candidate.symbols, candidate.body) if candidate.symbols else candidate.body


def _ends_among(candidates: Iterable[Candidate]) -> frozenset[NamedEnd]:
    ends = (candidate for candidate in candidates if isinstance(candidate, End | OptionalEnd))
    return frozenset(NamedEnd(end.variable.name, "upper" if end.is_upper else "lower") for end in ends)
