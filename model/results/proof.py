"""`Proof`, the result of `prove`: a `Claimed` for each property, and what the proofs cover.

For example, a proof may say that ``quota_never_exceeded`` holds for any number of jobs and every quota, that
``every_gang_ends`` was left to `check`, and that no run was seen to take the action ``preempt``. Its outcome is the
worst among its properties, but it is green only if that is earned: a property about an action that can never fire says
nothing, and a warning about the spec puts all its proofs in doubt.

A proof is about one machine, or *for any size*: for any number of jobs, nodes and so on. One *for any value* also
leaves numeric parameters open. A `PropertyVerdict` has a property's name, its outcome and any violating run. A
*certificate* is a file with which another solver can check the proof.

The results are plain records. The provers in `model.prove` fill them, and ``to_json`` gives the output of ``--json``.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING, Any, Protocol

from gangproof.runtime.diagnostic import Diagnostic, diagnostics_json
from model.language.terms.properties import NO_FAULT
from model.results.claimed import Claimed, SearchElsewhere
from model.results.doubts import earned
from model.results.finding import as_finding
from model.results.json_types.proofs import CertificateStatusJson, ProofJson
from model.results.leading import MainProperty, MainVerdict, leading_violation, main_verdicts
from model.results.proof_extent import AnySize
from model.results.property_verdict import doubted, property_named, trace_json
from model.results.verdict import Outcome, PropertyVerdict

if TYPE_CHECKING:
    from model.language import Machine


def assumptions(proved: Collection[str]) -> tuple[str, ...]:
    """Return those of `values_in_range` and `one_write_per_cell` that are not among ``proved``.

    A step that violates one of these has no successor, so the other properties say nothing about what would follow it.
    """
    return tuple(name for name in NO_FAULT if name not in proved)


class ProofSubject(Protocol):
    """What a proof for any size is about. The certificate is made from it."""

    @property
    def machine(self) -> Machine:
        """The machine, with every action that the spec has at any of the sizes."""

    def extent(self) -> AnySize:
        """The sizes and values that a proof about ``machine`` covers."""


@dataclass(frozen=True, slots=True)
class CertificateStatus:
    """The certificate at ``path`` proves the ``claims``, or is not written because of the ``problem``."""

    path: Path
    claims: tuple[str, ...] = ()
    problem: str | None = None
    has_older_file: bool = False

    @property
    def warning(self) -> str | None:
        """A sentence that says why the certificate is not written, or None if it is written."""
        if self.problem is None:
            return None
        older = ". An older file is still there, which is not from this run" if self.has_older_file else ""
        return f"{self.path} is not written: {self.problem}{older}"

    def to_json(self) -> CertificateStatusJson:
        """As JSON."""
        return {
            "file": str(self.path),
            "written": self.problem is None,
            "claims": list(self.claims),
            "problem": self.problem,
            "older_file_remains": self.has_older_file,
        }


@dataclass(frozen=True, slots=True, kw_only=True)
class Searched:
    """Where the prover has looked for violations."""

    length: int = -1
    """All runs of up to so many steps, at one size. It is -1 if no such search has run."""
    elsewhere: tuple[SearchElsewhere, ...] = ()
    """For any size, the searches at other parameters that followed a failed induction."""
    violated_beside: tuple[Claimed, ...] = ()
    """For any size, the violations of unselected properties that a search came across."""
    starved: tuple[Mapping[str, Any], ...] = ()
    """For any size, the drawn parameters at which a run gets stuck, and some action can never happen."""
    sound: tuple[Mapping[str, Any], ...] = ()
    """For any size, the drawn parameters at which every action happens, and no fault was found."""


@dataclass(frozen=True, slots=True, kw_only=True)
class FaultySteps:
    """What the proofs show about steps that leave a variable's range, or write it twice."""

    ruled_out: tuple[str, ...] = ()
    """Those of `values_in_range` and `one_write_per_cell` that were proved, selected or not."""
    unbounded: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    """For each variable, the ends of its range that are not proved: "lower", "upper" or both. No proof uses them, so
    the proved properties hold even if the variable goes beyond."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Unreached:
    """What no run was seen to reach, although the spec does not *excuse* that by saying that it expects it."""

    never_fired: tuple[str, ...] = ()
    """The actions that are proved to fire at no size or value that the proof covers."""
    not_seen_to_fire: tuple[str, ...] = ()
    """The actions that no searched run takes."""
    fired_only_with_zeros: tuple[str, ...] = ()
    """The actions that were seen to fire only where the search had set a number to 0."""
    without_case: tuple[str, ...] = ()
    """The properties with a premise, the ``a`` of ``implies(a, b)``, that no searched run makes true.

    An excused one is listed too if it is a main property, or if more than half of all properties have such a premise.
    """


@dataclass(frozen=True, slots=True, kw_only=True)
class Proof:
    """The result of `prove` for the spec of this name."""

    spec: str
    parameters: Mapping[str, Any]
    """Those that ``any_size`` leaves open only say where violations and lemmas were searched."""
    claimed: tuple[Claimed, ...]
    left_out: tuple[str, ...]
    """The properties that are left to `check`, such as liveness."""
    seconds: float
    main: tuple[MainProperty, ...] = field(default=(), repr=False, compare=False)
    """The properties that the spec marks as its point."""
    warnings: tuple[Diagnostic, ...] = ()
    searched: Searched = field(default=Searched(), repr=False)
    faulty_steps: FaultySteps = field(default_factory=FaultySteps)
    unreached: Unreached = field(default=Unreached(), repr=False)
    any_size: AnySize | None = None
    """The sizes and values that the proofs cover. It is None for a proof about one machine."""
    why_fixed: Mapping[str, str] = field(default_factory=dict, repr=False)
    """For any value, why each of these numeric parameters could not be left open."""
    subject: ProofSubject | None = field(default=None, repr=False, compare=False)
    certificate: CertificateStatus | None = field(default=None, repr=False)
    """What became of the certificate, if one was asked for."""

    def __post_init__(self) -> None:
        object.__setattr__(self, "claimed", tuple(map(self._doubted, self.claimed)))

    def _doubted(self, claim: Claimed) -> Claimed:
        """Withdraw a proof, with its lemmas, if a warning says that the spec may not mean what its author intends."""
        verdict = doubted(claim.verdict, self.warnings)
        return claim if verdict is claim.verdict else Claimed(verdict, seconds=claim.seconds)

    @property
    def properties(self) -> tuple[PropertyVerdict, ...]:
        """The verdicts alone."""
        return tuple(claim.verdict for claim in self.claimed)

    @property
    def length(self) -> int:
        """The length up to which all runs were searched at one size, or -1."""
        return self.searched.length

    @property
    def searches(self) -> tuple[SearchElsewhere, ...]:
        """The searches for a counterexample at other sizes and values."""
        return self.searched.elsewhere

    @property
    def unbounded(self) -> Mapping[str, tuple[str, ...]]:
        """For each variable, the ends of its range that are not proved."""
        return self.faulty_steps.unbounded

    @property
    def main_verdicts(self) -> list[MainVerdict]:
        """The verdicts that lead the answer."""
        return main_verdicts(self.main, self.properties)

    @property
    def outcome(self) -> Outcome:
        """The worst outcome, in the order VIOLATED, UNKNOWN, VACUOUS, HOLDS."""
        found = {verdict.outcome for verdict in self.properties}
        if self.unreached.never_fired:
            found.add(Outcome.VACUOUS)
        worst_first = (Outcome.VIOLATED, Outcome.UNKNOWN, Outcome.VACUOUS)
        worst = next((outcome for outcome in worst_first if outcome in found), Outcome.HOLDS)
        # `earned` turns HOLDS into UNKNOWN if a warning puts the spec in doubt.
        return earned(worst, self.warnings)

    @property
    def other_faults(self) -> list[str]:
        """Those of ``violated_beside`` that the spec does not mark as known."""
        return [claim.verdict.name for claim in self.searched.violated_beside if not claim.verdict.is_known]

    @property
    def assumes(self) -> tuple[str, ...]:
        """Those of `values_in_range` and `one_write_per_cell` that are not in ``claimed`` and have no proof.

        No HOLDS rests on them.
        """
        return assumptions([*(verdict.name for verdict in self.properties), *self.faulty_steps.ruled_out])

    @property
    def first_violation(self) -> PropertyVerdict | None:
        """The violated property with the shortest trace."""
        violated = [
            verdict for verdict in self.properties if verdict.outcome is Outcome.VIOLATED and verdict.trace is not None
        ]
        # A violated verdict is false. `as_finding` returns a true copy, so that ``if proof.first_violation`` works.
        return as_finding(min(violated, key=lambda verdict: len(verdict.trace or ()), default=None))

    @property
    def leading_violation(self) -> PropertyVerdict | None:
        """The violation to show first. One that the spec marks as known comes last."""
        return as_finding(leading_violation(self.properties, main=self.main))

    def __getitem__(self, name: str) -> Claimed:
        """The answer for one property. KeyError if there is none of that name."""
        property_named(self.spec, self.properties, name)  # raises the KeyError, with the known names
        return next(claim for claim in self.claimed if claim.verdict.name == name)

    def to_json(self) -> ProofJson:
        """The JSON of ``gangproof prove``."""
        return {
            "spec": self.spec,
            "parameters": dict(self.parameters),
            "verdict": self.outcome.value,
            "main": [verdict.to_json() for verdict in self.main_verdicts],
            "properties": [claim.to_json() for claim in self.claimed],
            "left_out": list(self.left_out),
            "left_out_violated": {
                claim.verdict.name: claim.found_by.to_json()
                for claim in self.searched.violated_beside
                if claim.found_by
            },
            "never_fired": list(self.unreached.never_fired),
            "not_seen_to_fire": list(self.unreached.not_seen_to_fire),
            "fired_only_with_zeros": list(self.unreached.fired_only_with_zeros),
            "without_case": list(self.unreached.without_case),
            "why_fixed": {name: str(why) for name, why in self.why_fixed.items()},
            "assumes": list(self.assumes),
            "unbounded": {variable: list(sides) for variable, sides in self.faulty_steps.unbounded.items()},
            "length": self.searched.length,
            "seconds": round(self.seconds, 3),
            "any_size": None if self.any_size is None else self.any_size.to_json(),
            "searches": [search.to_json() for search in self.searched.elsewhere],
            "warnings": list(map(str, self.warnings)),
            "diagnostics": diagnostics_json(self.warnings),
            "certificate": None if self.certificate is None else self.certificate.to_json(),
            **trace_json(self.first_violation),
        }
