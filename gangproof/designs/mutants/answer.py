"""The answer of ``mutants``, for those that a spec lists."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import TypedDict

from gangproof.designs.blocks import claim_sentences, heading, run_blocks
from gangproof.output.answer import Answer, Json
from gangproof.output.document import Block, Headline, Hint, Lines, Table
from gangproof.runtime.english import counted
from model.explain.evidence import with_evidence
from model.results.json_types.mutants import TrialJson
from specs._support.design_rules import cited_rules
from specs._support.parameters import shown
from specs._support.subjects import subjects_text
from specs._support.trials import Fate, Trial
from specs.mutant import Mutant
from specs.registry import SHIPPED

_FATES = {
    Fate.CAUGHT: "is caught by",
    Fate.SURVIVES: "survives. It should be caught by",
    Fate.UNKNOWN: "is undecided. It should be caught by",
}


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
        summary, specs = Headline(_summary(self.trials)), dict.fromkeys(trial.spec for trial in self.trials)
        if len(specs) != 1:
            yield summary
        for spec in specs:
            trials = [trial for trial in self.trials if trial.spec == spec]
            title = heading(spec, {}, subjects_text(trial.about for trial in trials))
            yield Lines([title, summary if len(specs) == 1 else ""])
            yield Table(("mutant", "caught by"), [(trial.name, _breaks(trial)) for trial in trials])
        if self.trials:
            example = min(self.trials, key=lambda trial: trial.fate is Fate.CAUGHT).name
            advice = "To see the mistake and the run of one mutant,"
            yield Hint(command=f"{advice} add --mutant {example}", python=f"{advice} pass mutant={example!r}")


def _summary(trials: Sequence[Trial]) -> str:
    caught = sum(trial.fate is Fate.CAUGHT for trial in trials)
    total = counted(len(trials), "mutant")
    how_many = f"all {total}" if caught == len(trials) > 1 else f"{caught} of {total}"
    sentences = [f"The properties catch {how_many}. A mutant is a copy of a spec with one deliberate mistake."]
    if reports := len({trial.report for trial in trials if trial.report}):
        sentences.append(f"The mutants reproduce {counted(reports, 'reported bug')}.")
    if survivors := [trial.name for trial in trials if trial.fate is Fate.SURVIVES]:
        sentences.append(f"These SURVIVE, which means that they are not caught: {', '.join(survivors)}.")
    if undecided := [trial.name for trial in trials if trial.fate is Fate.UNKNOWN]:
        sentences.append(f"These are UNKNOWN, because a limit was reached: {', '.join(undecided)}.")
    return " ".join(sentences)


def _breaks(trial: Trial) -> str:
    if trial.fate is not Fate.CAUGHT:
        return f"{trial.fate.value.upper()}: {trial.because}"
    return f"{trial.told.name} ({trial.report})" if trial.report else trial.told.name


def _trial(mutant: Mutant, trial: Trial) -> Iterator[Block]:
    """Yield the source, the fault and the trace of one mutant."""
    parameters = {name: shown(value) for name, value in mutant.parameters.items()}
    lines: list[Block] = [
        heading(trial.spec, parameters, trial.about),
        Headline(f"The mutant {trial.name} {_FATES[trial.fate]} {trial.told.name} ({trial.told.how})."),
        f"It stands for {trial.report}: {trial.source}"
        if trial.report
        else f"It stands for this fault: {trial.source}",
        *(cited_rules(trial.source) if trial.spec in SHIPPED else ()),
        f"The mistake in the spec: {trial.what}",
        f"The reason: {trial.because}." if trial.because else "",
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
        yield f"{spec} has {counted(len(rows), 'mutant')}. Each is a copy of the spec with one deliberate mistake."
        yield Table(("mutant", "bug report", "the property that should catch it, and the fault"), rows)
        if spec in SHIPPED:
            yield Lines(list(cited_rules(" ".join(row[-1] for row in rows))))
