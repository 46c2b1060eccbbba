"""Words the answer for a claim that is inductive with learned lemmas.

For example: "inductive at k = 1, with 2 lemmas and 1 property of 7 atoms". An *atom* is one comparison.
"""

from collections.abc import Sequence

from model.language import Machine
from model.prove.claims import Claim
from model.prove.ground_printer import GroundPrinter
from model.prove.needs import claim_atoms
from model.prove.strengthen.learn import Learned
from model.results.claimed import Claimed, Method
from model.results.lemmas import Lemma
from model.results.verdict import Outcome, PropertyVerdict


def proof_with_lemmas(
    machine: Machine, claim: Claim, claims: Sequence[Claim], learned: Learned, *, from_states: int | None
) -> Claimed:
    """The answer for ``claim``, which may rest on other ``claims``.

    ``from_states`` is the number of reachable states if the lemmas were generalised from all of them.
    """
    rests_on, words = learned.rests_on(claim.name), GroundPrinter(machine)
    lemmas = tuple(
        Lemma(words.lemma(lemma.clauses, lemma.schema), lemma.atoms, lemma.clauses, lemma.schema)
        for lemma in learned.lemmas_of(claim.name)
    )
    helpers = tuple(other.name for other in claims if other.name in rests_on and other is not claim)
    helping = sum(claim_atoms(machine, name) for name in helpers)
    atoms = sum(lemma.atoms for lemma in lemmas) + helping
    used = [_count(len(lemmas), "lemma")] if lemmas else []
    if helpers:
        used.append(f"{len(helpers)} {'property' if len(helpers) == 1 else 'properties'}")
    how = f"inductive at k = 1, with {' and '.join(used)} of {_count(atoms, 'atom')}"
    if from_states is not None:
        how += f", generalised from all {_count(from_states, 'reachable state')}"
    verdict = PropertyVerdict(claim.name, claim.kind, Outcome.HOLDS, how)
    return Claimed(verdict, Method.LEMMAS, k=1, lemmas=lemmas, helped_by=helpers, helping=helping)


def _count(number: int, what: str) -> str:
    return f"1 {what}" if number == 1 else f"{number:,} {what}s"
