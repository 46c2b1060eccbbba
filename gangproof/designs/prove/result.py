"""The result of ``prove``."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from typing import TYPE_CHECKING

from gangproof.designs.prove.answer import proof_blocks
from gangproof.designs.prove.json import prove_answer
from gangproof.designs.prove.record import ProofRecord
from gangproof.output.answer import Answer, Json
from gangproof.output.document import Block

if TYPE_CHECKING:
    pass


@dataclass(frozen=True, slots=True, kw_only=True)
class Proved(Answer, ProofRecord):
    """A verdict for each safety property, with its lemmas or its counterexample."""

    json_format = Json("prove", prove_answer)

    @property
    def exit_status(self) -> int:
        """That of the outcome."""
        return self.outcome.exit_status

    def document(self, *, verbose: bool = False) -> Iterator[Block]:
        """Yield the answer. ``verbose`` adds how each property was proved."""
        return proof_blocks(self, verbose=verbose)
