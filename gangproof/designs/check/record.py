"""The data of a result of ``check``, from which its answer and its JSON are written."""

from dataclasses import dataclass
from pathlib import Path

from gangproof.designs.reproduction.result import Manifests
from model.results.verdict import Verdict


@dataclass(frozen=True, slots=True, kw_only=True, repr=False)
class CheckRecord(Verdict):
    """The engine's verdict, and the files that the command wrote."""

    checkpoint: Path | None = None
    """The checkpoint that this run wrote."""
    manifests: Manifests | None = None
    """What the option ``manifests`` wrote and found."""
