"""Verdicts, traces and machines as HTML: what a notebook shows, and the parts that the review page reuses.

Everything is a plain table or an image, without scripts, so it stays readable where a viewer strips styles.
No times are shown: the same answer always gives the same HTML.
"""

from __future__ import annotations

import contextlib
import functools
import sys
from collections.abc import Mapping
from importlib.util import cache_from_source
from pathlib import Path
from typing import TYPE_CHECKING, Any

import jinja2
from jinja2 import ChoiceLoader, Environment, FileSystemBytecodeCache, PackageLoader, StrictUndefined
from jinja2.bccache import Bucket

from gangproof.output.html import data_uri
from gangproof.output.text import counted
from model.results.display.charts import bars, gantt, sequence
from model.results.trace import Trace, Value, show, summary
from model.results.verdict import PropertyVerdict
from model.results.wording import assignment, typed

if TYPE_CHECKING:
    from model.language import Machine


def _domain(domain: Any) -> str:
    from model.language.terms.types import describe_domain  # a review needs no spec language

    return describe_domain(domain)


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
        loader=ChoiceLoader([PackageLoader(name) for name in (*packages, __name__, "gangproof.output")]),
        autoescape=True,
        undefined=StrictUndefined,
        trim_blocks=True,
        lstrip_blocks=True,
        bytecode_cache=_CompiledTemplates(),
    )
    found.globals.update(bars=bars, gantt=gantt, sequence=sequence)
    found.filters.update(
        value=show, summary=summary, typed=typed, assignment=assignment, counted=counted, domain=_domain
    )
    found.filters.update(shown_changes=_shown_changes, data_uri=data_uri)
    return found


def html(subject: PropertyVerdict | Trace | Machine) -> str:
    """An HTML fragment with its styles."""
    kinds = {PropertyVerdict: "property", Trace: "trace"}
    kind = next((kind for cls, kind in kinds.items() if isinstance(subject, cls)), "machine")
    return environment().get_template(f"{kind}.html.j2").render({kind: subject})


__all__ = ["environment", "html"]
