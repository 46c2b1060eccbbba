"""Identifies a machine in checkpoints and sweep results, so that a changed spec is noticed."""

import hashlib
import json
from collections.abc import Iterator, Mapping
from pathlib import Path

from model.language.machine.machine import Machine
from model.language.printing.describe import describe


def digest(machine: Machine, prefix: str = "") -> str:
    """Return a hash of ``prefix`` and the machine. Docstrings do not count."""
    return digest_of_text(prefix + _text(machine, {}))


def accepted_digests(machine: Machine, prefix: str = "") -> Iterator[str]:
    """Yield the digest, and those that the first release wrote for the same machine."""
    return (digest_of_text(prefix + text) for text in accepted_texts(machine))


def accepted_texts(machine: Machine) -> Iterator[str]:
    """Yield the text that `digest` hashes, and then those of the first release. Each takes long to write.

    That release also hashed the docstrings. docstrings.json has those that the bundled specs had then: for
    each spec a mapping, followed by the differences for other editions and parameters.
    """
    yield _text(machine, {})
    yield _text(machine, None)
    variants = json.loads(Path(__file__).with_name("docstrings.json").read_bytes()).get(machine.name, ())
    for differences in variants:
        yield _text(machine, variants[0] | differences)


def digest_of_text(text: str) -> str:
    """Return the hash that stored files use."""
    return hashlib.sha256(text.encode()).hexdigest()


def _text(machine: Machine, docs: Mapping[str, str] | None) -> str:
    text = describe(machine, docs)
    if "-> Expr" not in text:  # stored digests of a spec with only leads_to properties lack this import
        text = text.replace("import Expr, ", "import ", 1)
    return text
