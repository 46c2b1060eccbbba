"""Writes editions.md beside each spec with editions: the properties that they answer differently."""

import importlib
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from types import MappingProxyType
from typing import Final

from model.explore import explore
from model.language import Machine, PropertyKind
from model.language.terms.properties import DOES_NOT_APPLY
from model.results.verdict import Outcome, PropertyVerdict, Verdict
from specs._support.editions import editions
from specs._support.loading import load_spec
from specs.registry import SHIPPED, spec_function

CITED = re.compile(r"\b(?:[YRVTK]\d+|YUNIKORN-\d+|[a-z][a-z-]*#\d+)\b")
"""A rule of a design or a report."""


@dataclass(frozen=True)
class Scope:
    """Parameters that mean the same in every edition: ``common``, and what an edition needs besides."""

    what: str
    common: str = ""
    own: Mapping[str, str] = field(default_factory=dict)

    def of(self, edition: str) -> str:
        """The parameters, as one types them after ``edition=...``."""
        return f"{self.common} {self.own.get(edition, '')}".strip()


SCOPES: Final[Mapping[str, tuple[Scope, ...]]] = MappingProxyType(
    {
        "yunikorn": (
            Scope("One gang of two that fits", "apps=1 size=2"),
            Scope(
                "Two gangs, a quota for one of them, no timeout",
                "apps=2 size=2 quota=2 timers=off",
                {"current": "leaf_quota=2"},
            ),
            Scope("A gang of three, and nodes for two pods", "apps=1 size=3 capacity=1"),
            Scope("A gang that is larger than the quota", "apps=1 size=5"),
        ),
        "kubernetes": (
            Scope("Two gangs on two nodes", "pods=2 nodes=2 misfits=0"),
            Scope("A group may lose pods while its cycle runs", "pods=2 nodes=3 misfits=0 late=true"),
        ),
        "volcano": (
            Scope("The default parameters"),
            Scope("A gang larger than its queue's deserved share", "capacity=3"),
            Scope("A bind fails", "bind_failures=1"),
            Scope("A job grows by one pod", "scale_ups=1"),
            Scope("Pods end one by one", "slow_ends=1"),
        ),
        "predicate_cache": (
            Scope("Pods are annotated with their replica type"),
            Scope("Pods have no annotation", "annotation=none"),
            Scope("All pods have the same annotation", "annotation=one_role"),
        ),
        "ray": (
            Scope("One job, two instances", "jobs=1"),
            Scope("max_workers changes", "instances=1 max_workers=1 jobs=1 reconfigure=true"),
            Scope("Something else drains nodes", "instances=1 max_workers=1 jobs=1 drains=true"),
            Scope("A minimum of one worker", "instances=2 max_workers=1 jobs=1 min_workers=1"),
            Scope("Ray may start late", "instances=1 max_workers=1 jobs=1 late_start=true"),
        ),
    }
)
"""For each spec what is asked of all of its editions."""

NAMES: Final[Mapping[tuple[str, str], tuple[str, ...]]] = MappingProxyType(
    {
        ("yunikorn", "design"): ("", "policy=fair", "size=3,5", "queues=two_leaves"),
        ("yunikorn", "current"): (
            "duplicates=1 deletions=1 bind_failures=1 preemptions=1 node_removals=1",
            "app_removals=1 restarts=1 max_apps=1",
            "style=hard real=2 capacity=4",
            "size=5",
            "split_timeout=true user_limit=2 config_updates=1 autoscaler=true async_asks=true",
        ),
    }
)
"""Scopes that together have every action and property of an edition, where those above do not."""


def page(spec: str) -> Path:
    """Where the page is."""
    return Path(str(importlib.import_module(SHIPPED[spec]).__file__)).parent / "editions.md"


def written(spec: str) -> str:
    """The page."""
    names = editions(spec_function(spec))
    parts = [
        f"# {spec}: differences between editions",
        "A number is the length of the shortest counterexample or witness. `make generated` writes this page.",
    ]
    for scope in SCOPES[spec]:
        parts.append(_answers(scope, {e: explore(_load(spec, e, scope.of(e))) for e in names}))
    return "\n\n".join(parts) + "\n"


def _load(spec: str, edition: str, parameters: str) -> Machine:
    return load_spec(spec, [f"edition={edition}", *parameters.split()])


def _answers(scope: Scope, verdicts: Mapping[str, Verdict]) -> str:
    stated = {e: {p.name: p for p in v.properties} for e, v in verdicts.items()}
    rows = [["distinct states", *(f"{v.coverage.distinct_states:,}" for v in verdicts.values())]]
    for name in dict.fromkeys(n for own in stated.values() for n in own):
        answers = [_answer(own.get(name)) for own in stated.values()]
        given = {each for each in answers if each}
        if len(given) > 1 or (not all(answers) and not all(t.startswith(("holds", "reached")) for t in given)):
            rows.append([f"`{name}`", *(each or "not stated" for each in answers)])
    names = list(verdicts)
    asked = [f"`{scope.of(e)}`" if scope.of(e) else "the defaults" for e in verdicts]
    how = asked[0] if len(set(asked)) == 1 else "; ".join(f"{a} for {e}" for e, a in zip(names, asked, strict=True))
    return f"## {scope.what}\n\nParameters: {how}.\n\n{_table(['property', *names], rows)}"


def _answer(p: PropertyVerdict | None) -> str:
    if p is None or p.how == DOES_NOT_APPLY:
        return ""
    if p.outcome is Outcome.VIOLATED:
        return f"violated {len(p.trace)}" if p.trace is not None else "violated"
    if p.outcome is Outcome.HOLDS and p.kind == PropertyKind.SOMETIMES.value and p.trace is not None:
        return f"reached {len(p.trace)}"
    return p.outcome.value


def _table(head: Sequence[str], rows: Sequence[Sequence[str]]) -> str:
    heading, *body = (f"| {' | '.join(cells)} |" for cells in [head, *rows])
    return "\n".join([heading, "|---" * len(head) + "|", *body])
