"""Reads the content of a JSON or YAML file into documents."""

from pathlib import Path

from reference.parsing.document import Field
from reference.parsing.files import EmptyFileError, format_of
from reference.parsing.json_stream import json_documents
from reference.parsing.progress import Progress
from reference.parsing.yaml_stream import yaml_documents


def format_of_bytes(path: Path, data: bytes) -> str:
    """Return ``json``, ``yaml`` or ``csv``."""
    return format_of(path, data[:1024].decode(errors="replace"))


def read_documents(path: Path, data: bytes, progress: Progress | None = None) -> list[Field]:
    """Return the pruned documents in ``data``, the result of ``read_bytes(path)``. Raise ManifestError."""
    if format_of_bytes(path, data) == "json":
        roots = list(json_documents(data, str(path), progress or Progress()))
    else:
        roots = yaml_documents(data, str(path), progress or Progress())
    if not roots:
        raise EmptyFileError("the file is empty", "", str(path))
    return roots
