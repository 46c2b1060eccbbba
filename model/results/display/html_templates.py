"""The HTML templates of a run's timeline. The review's page reuses them.

A timeline is a plain table, without scripts, so it stays readable where a viewer strips styles.
"""

import contextlib
import functools
import sys
from collections.abc import Mapping
from importlib.util import cache_from_source
from pathlib import Path

import jinja2
from jinja2 import ChoiceLoader, Environment, FileSystemBytecodeCache, PackageLoader, StrictUndefined
from jinja2.bccache import Bucket

from gangproof.output.html import data_uri
from gangproof.runtime.english import counted
from model.results.display.charts import bars, gantt, sequence
from model.results.trace import Value, show, summary
from model.results.wording import assignment, typed


def _shown_changes(changed: Mapping[str, tuple[Value, Value]]) -> list[tuple[str, str, str]]:
    return [(cell, show(before), show(after)) for cell, (before, after) in changed.items()]


class _CompiledTemplates(FileSystemBytecodeCache):
    """Keeps compiled templates where and when Python keeps compiled modules."""

    def __init__(self) -> None:
        super().__init__(str(Path(cache_from_source(__file__)).parent), f"%s.jinja-{jinja2.__version__}.cache")

    def dump_bytecode(self, bucket: Bucket) -> None:
        if not sys.dont_write_bytecode:
            with contextlib.suppress(OSError):
                super().dump_bytecode(bucket)


@functools.cache
def environment(*packages: str) -> Environment:
    """The templates of ``packages`` and of this one. Every value is escaped."""
    found = Environment(
        loader=ChoiceLoader([PackageLoader(name) for name in (*packages, "model.results.display", "gangproof.output")]),
        autoescape=True,
        undefined=StrictUndefined,
        trim_blocks=True,
        lstrip_blocks=True,
        bytecode_cache=_CompiledTemplates(),
    )
    found.globals.update(bars=bars, gantt=gantt, sequence=sequence)
    found.filters.update(value=show, summary=summary, typed=typed, assignment=assignment, counted=counted)
    found.filters.update(shown_changes=_shown_changes, data_uri=data_uri)
    return found
