"""Reads the requests of Ray's scheduler from files."""

from collections.abc import Sequence
from pathlib import Path

from gangproof.runtime.diagnostic import Diagnostic
from reference.parsing.files import read_text
from reference.parsing.roots import json_field
from reference.schedulers.ray.arithmetic import DOUBLES, Arithmetic
from reference.schedulers.ray.read import load_request, read_problem
from reference.schedulers.ray.request import SchedulingRequest


def load(path: Path | str, arithmetic: Arithmetic = DOUBLES) -> SchedulingRequest:
    """Read the request in a JSON file. Raises ManifestError."""
    file = Path(path)
    return read_problem(json_field(read_text(file), str(path)), arithmetic)


def load_files(
    paths: Sequence[Path | str], arithmetic: Arithmetic = DOUBLES
) -> tuple[SchedulingRequest, tuple[Diagnostic, ...]]:
    """Return the request in some files, and the warnings of `load_request`."""
    request, files = load_request(paths, arithmetic)
    return request, files.warnings
