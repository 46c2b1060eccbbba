"""The result of a replay as text."""

from __future__ import annotations

from gangproof.designs.check.answer import with_spec_line
from gangproof.designs.explain_text import explanation_text
from gangproof.designs.replay import Replay
from gangproof.output.text import WIDTH
from model.results.trace import in_steps


def replay_text(result: Replay) -> str:
    """Return the verdict, the guard of a disabled action, and the valid part of the run."""
    if result.problem is None:
        lines = [f"VALID run of {result.spec}: {in_steps(result.steps)}"]
    else:
        lines = [f"INVALID run of {result.spec}: {result.problem}"]
    if result.trace is not None:
        if result.disabled is not None:
            lines += ["", explanation_text(None, None, result.disabled, f"after step {len(result.trace)}")]
        lines += [] if result.problem is None else ["", "valid prefix:", ""]
        lines += ["", str(result.trace)] if result.trace.violated else [result.trace.table(WIDTH)]
    return with_spec_line("\n".join(lines), result.spec, result.about)
