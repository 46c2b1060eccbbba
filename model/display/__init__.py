"""Verdicts, traces and machines as HTML: what a notebook shows, and the parts that the review page reuses.

Everything is a plain table without scripts, so it stays readable where a viewer strips styles. No times are shown: the
same answer always gives the same HTML.
"""

from __future__ import annotations

import functools

from jinja2 import ChoiceLoader, Environment, PackageLoader, StrictUndefined

from model.display.charts import gantt, sequence
from model.language import Machine
from model.language.types import describe_domain
from model.trace import Trace, show, summary
from model.verdict import Verdict, typed


def counted(count: int, one: str, many: str = "") -> str:
    """``1 node``, ``1,213 nodes``; ``many`` for a plural that is not ``one`` with an s."""
    return f"{count:,} {one if count == 1 else many or one + 's'}"


@functools.cache
def environment(*packages: str) -> Environment:
    """The templates of ``packages`` and of this one. Every value is escaped."""
    found = Environment(
        loader=ChoiceLoader([PackageLoader(name) for name in (*packages, __name__)]),
        autoescape=True,
        undefined=StrictUndefined,
        trim_blocks=True,
        lstrip_blocks=True,
    )
    found.globals.update(gantt=gantt, sequence=sequence)
    found.filters.update(value=show, summary=summary, typed=typed, counted=counted, domain=describe_domain)
    return found


def html(subject: Verdict | Trace | Machine) -> str:
    """An HTML fragment with its styles."""
    kind = "verdict" if isinstance(subject, Verdict) else "trace" if isinstance(subject, Trace) else "machine"
    return environment().get_template(f"{kind}.html.j2").render({kind: subject})


__all__ = ["counted", "environment", "html"]
