"""Identifies a machine in checkpoints and sweep results, so that a changed spec is noticed."""

from __future__ import annotations

import hashlib
import json
from collections.abc import Iterator, Mapping
from pathlib import Path

from model.language.describe import describe
from model.language.machine import Machine


def digest(machine: Machine, prefix: str = "") -> str:
    """Return a hash of ``prefix`` and the machine. Docstrings do not count."""
    return _hash(machine, prefix, {})


def accepted_digests(machine: Machine, prefix: str = "") -> Iterator[str]:
    """Yield the digest, and those that the first release wrote for the same machine.

    That release also hashed the docstrings. ``released/docstrings.json`` has those that the bundled specs had then: for
    each spec a mapping, followed by the differences for other editions and parameters.
    """
    yield digest(machine, prefix)
    yield _hash(machine, prefix, None)
    variants = json.loads((Path(__file__).parent / "released/docstrings.json").read_bytes()).get(machine.name, ())
    for each in variants:
        yield _hash(machine, prefix, variants[0] | each)


def _hash(machine: Machine, prefix: str, docs: Mapping[str, str] | None) -> str:
    text = describe(machine, docs)
    if "-> Expr" not in text:  # stored digests of a spec with only leads_to properties lack this import
        text = text.replace("import Expr, ", "import ", 1)
    return hashlib.sha256(f"{prefix}{text}".encode()).hexdigest()
