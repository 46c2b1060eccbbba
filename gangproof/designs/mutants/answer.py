"""The answer of ``mutants``, for those that a spec lists."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import TypedDict

from gangproof.designs.blocks import claim_sentences, heading, run_blocks
from gangproof.output.answer import Answer, Json
from gangproof.output.document import Block, Headline, Lines, Table
from model.explain.evidence import with_evidence
from model.results.json_types.mutants import TrialJson
from specs._support.design_rules import cited_rules
from specs._support.parameters import shown
from specs._support.subjects import subjects_text
from specs._support.trials import Fate, Trial
from specs.mutant import Mutant
from specs.registry import SHIPPED


class MutantsAnswer(TypedDict):
    """Each mutant, and the property that catches it."""

    mutants: list[TrialJson]


def mutants_answer(result: MutantReport) -> MutantsAnswer:
    """Write the answer of ``mutants``."""
    return {"mutants": [trial.to_json(trace=result.selected is not None) for trial in result.trials]}


@dataclass(frozen=True, slots=True)
class MutantReport(Answer):
    """One trial for each mutant, whose ``fate`` is caught, survives or unknown."""

    trials: tuple[Trial, ...]
    mutants: Mapping[tuple[str, str], Mutant] = field(repr=False)
    """By spec and name."""
    selected: str | None = None
    """The name that was asked for."""

    json_format = Json("mutants", mutants_answer)

    @property
    def exit_status(self) -> int:
        """1 if a mutant survives, or else 3 if one is undecided."""
        fates = {trial.fate for trial in self.trials}
        if Fate.SURVIVES in fates:
            return 1
        return 3 if Fate.UNKNOWN in fates else 0

    def document(self) -> Iterator[Block]:
        """Yield the trial of each selected mutant, or a table of all for each spec."""
        if self.selected:
            for trial in self.trials:
                yield from _trial(self.mutants[trial.spec, trial.name], trial)
            return
        yield Headline(_summary(self.trials))
        for spec in dict.fromkeys(trial.spec for trial in self.trials):
            trials = [trial for trial in self.trials if trial.spec == spec]
            yield Lines([heading(f"{spec}: {len(trials)}", {}, subjects_text(trial.about for trial in trials))])
            rows = [(trial.name, "-" if trial.steps is None else trial.steps, _breaks(trial)) for trial in trials]
            yield Table(("mutant", "steps", "violates"), rows)


def _summary(trials: Sequence[Trial]) -> str:
    caught = sum(t.fate is Fate.CAUGHT for t in trials)
    reports = len({t.report for t in trials if t.report})
    how_many = "all" if caught == len(trials) > 1 else f"{caught} of"
    survive = [t.name for t in trials if t.fate is Fate.SURVIVES]
    unknown = [t.name for t in trials if t.fate is Fate.UNKNOWN]
    clauses = [f"{how_many} {len(trials)} mutants are caught ({sum(t.seconds for t in trials):.0f} s of exploration)"]
    clauses += [f"reported bugs reproduced: {reports}"]
    clauses += [f"SURVIVE: {', '.join(survive)}"] if survive else []
    clauses += [f"UNKNOWN: {', '.join(unknown)}"] if unknown else []
    return f"{'; '.join(clauses)}."


def _breaks(trial: Trial) -> str:
    if trial.fate is not Fate.CAUGHT:
        return f"{trial.fate.value.upper()}: {trial.because}"
    return f"{trial.told.name} ({trial.report})" if trial.report else trial.told.name


def _trial(mutant: Mutant, trial: Trial) -> Iterator[Block]:
    """Yield the source, the fault and the trace of one mutant."""
    parameters = {name: shown(value) for name, value in mutant.parameters.items()}
    lines = [
        heading(trial.spec, parameters, trial.about),
        f"{trial.report}: {trial.source}" if trial.report else trial.source,
        *(cited_rules(trial.source) if trial.spec in SHIPPED else ()),
        f"fault: {trial.what}",
        f"{trial.fate.value}: {trial.told.name}, {trial.told.how}",
        f"{trial.because}." if trial.because else "",
        f"It also violates {', '.join(trial.also)}." if trial.also else "",
    ]
    yield Lines(lines)
    if trial.told.trace is not None:
        (told,) = with_evidence(mutant.make(), [trial.told])
        yield Lines(claim_sentences(told))
        yield from run_blocks(told)


def listed_blocks(mutants: Mapping[tuple[str, str], Mutant]) -> Iterator[Block]:
    """Yield a table of the mutants of each spec, for ``--list``."""
    for spec in dict.fromkeys(spec for spec, _ in mutants):
        own = [mutant for (of, _), mutant in mutants.items() if of == spec]
        rows = [(mutant.name, mutant.report or "-", f"{mutant.violated}: {mutant.source}") for mutant in own]
        yield f"{spec}: {len(rows)}"
        yield Table(("mutant", "report", "violates"), rows)
        if spec in SHIPPED:
            yield Lines(list(cited_rules(" ".join(row[-1] for row in rows))))
