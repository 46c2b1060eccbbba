"""Checks whether a log is a run of a spec, that is, of a state machine that models a system. Start at `conform`.

A log may omit steps and arguments, and several records may have the same timestamp. The check therefore tracks every
state that the spec may be in (`candidates`). `log` and `jsonl` define the input, `naming` maps the log's names to the
spec's elements, such as its jobs and nodes, and `answer` has the result.
"""

from model.conform.answer import Broken, Conformance, Divergence, Ending
from model.conform.conform import Limits, conform
from model.conform.jsonl import parse_log
from model.conform.log import Log, Pattern, Record

__all__ = [
    "Broken",
    "Conformance",
    "Divergence",
    "Ending",
    "Limits",
    "Log",
    "Pattern",
    "Record",
    "conform",
    "parse_log",
]
