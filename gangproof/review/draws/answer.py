"""The drawn workloads in words: what breaks the configuration and what mends it, or what the test has covered."""

from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Final

from gangproof.output.document import (
    Block,
    Bullets,
    Code,
    Details,
    Headline,
    Hint,
    Labelled,
    Lines,
    Table,
)
from gangproof.output.text import to_text
from gangproof.review.draws.results import (
    Breaking,
    Draws,
    DrawsOutcome,
    SettingSearch,
    TriedSetting,
    Waits,
)
from gangproof.runtime.english import capitalised, counted
from gangproof.runtime.files import write_text
from reference.errors import one_line, series

_LISTED: Final = 2
"""The most reasons, queues or refuted settings that the short answer lists."""
_NOT_DRAWN: Final = (
    "The test does not cover gangs with several roles, elastic gangs, required topologies, other node selectors, "
    "or gangs that keep arriving."
)


def draws_headline(draws: Draws) -> Headline:
    """Answer whether a workload breaks the configuration."""
    if draws.breaking:
        return Headline(one_line(_violated(draws.breaking)))
    if draws.outcome is DrawsOutcome.PASSED:
        tried = counted(draws.tried, "random workload")
        gaps = f", but none had a gang in {series(draws.unreached, _LISTED)}" if draws.unreached else ""
        return Headline(
            one_line(f"PASSED: gangproof found no violation in {tried}{gaps}. That is a test, not a proof.")
        )
    return Headline(
        one_line(
            f"UNKNOWN: gangproof cannot tell whether a workload can break this configuration, "
            f"because {draws.why_unknown}."
        )
    )


def _violated(breaking: Breaking) -> str:
    flaw = breaking.summary
    if breaking.timeout_seconds is not None:
        flaw += f" (the {breaking.timeout_name}, {_duration(breaking.timeout_seconds)})"
    count = len(breaking.gangs)
    example = "this gang shows it"
    if count > 1:
        example = f"these {count} gangs show it when they are submitted together. Each starts when it is alone"
    return f"VIOLATED: under this configuration, {flaw}. gangproof tried random workloads, and {example}."


def _duration(seconds: int) -> str:
    minutes, rest = divmod(seconds, 60)
    if not (minutes and rest):
        return counted(rest, "second") if rest else counted(minutes, "minute")
    return f"{counted(minutes, 'minute')} {counted(rest, 'second')}"


def workload_blocks(breaking: Breaking) -> Iterator[Block]:
    """Yield the gangs of the workload, and its manifests where they can be folded away."""
    has_classes = any(gang.priority_class for gang in breaking.gangs)
    head = (
        "service or gang" if any(gang.is_service for gang in breaking.gangs) else "gang",
        "submitted to",
        "pods",
        "each pod",
    )
    rows = [(gang.name, gang.place, gang.pods, gang.pod, gang.priority_class or "none") for gang in breaking.gangs]
    yield Table((*head, "priority"), rows) if has_classes else Table(head, [row[:-1] for row in rows])
    as_users = [gang for gang in breaking.gangs if gang.submit_with]
    yield Lines([one_line(f"Submit {gang.name} with kubectl {gang.submit_with}") for gang in as_users])
    yield Details("The manifests of this workload", lambda: [Code(breaking.yaml)])


def setting_blocks(search: SettingSearch, *, verbose: bool = False) -> Iterator[Block]:
    """Yield the setting that removes the flaw with its price, or else say why there is none."""
    unsafe = [tried for tried in search.refuted if tried.stopped]
    if search.found:
        yield setting_sentence(search.found)
        yield from search.found.instructions.blocks()
    elif search.timed_out:
        yield Hint(
            "The time ran out before a setting that removes the flaw was found",
            command="To search longer, raise --time-limit",
        )
    elif search.gave_up:
        yield "The search gave up before it had tried every setting, so one that removes the flaw may exist."
    elif unsafe:
        yield "None of the settings that gangproof tried removes the flaw safely."
    elif search.refuted:
        yield "None of the settings that gangproof tried was shown to remove the flaw."
    else:
        yield "None of the usual settings applies to this flaw."
    if not search.found:
        yield from search.untried
    refuted = [*unsafe, *(tried for tried in search.refuted if not tried.stopped)]
    shown = refuted if verbose else [] if search.found else refuted[:_LISTED]
    yield Lines(list(map(_refutation, shown)))
    if search.workaround:
        yield Labelled("What to do instead", search.workaround)
    if verbose and not (search.found or search.timed_out):
        yield Hint(command="To search for changes of the jobs, review their manifests with --fixes DIR")


def setting_sentence(setting: TriedSetting) -> Block:
    """Say what to change, what new draws show afterwards, and what it costs.

    Draws are a test, so the best label is "probably". An undecided workload is no evidence, and may have the flaw.
    """
    decided = counted(setting.tried - setting.undecided, "new random workload")
    if setting.remaining:
        result = f"With this setting, the flaw is in none of {decided}, but {setting.remaining}."
    else:
        result = f"With this setting, there is no violation in {decided}."
    if setting.undecided:
        result += f" For {setting.undecided:,} more, gangproof cannot tell whether the flaw remains."
    effects = [result]
    if setting.waits:
        effects.append(_side_effects(setting.waits))
    if setting.prices:
        effects.append(f"Price: {', and '.join(setting.prices)}.")
    effects += [f"Caution: {caution}" for caution in setting.cautions]
    is_probable = setting.is_sure and not setting.undecided
    label = "This setting probably removes the flaw" if is_probable else "This setting may remove the flaw"
    return Lines([*_changes(label, setting.changes), Bullets(list(map(one_line, effects)))])


def _side_effects(waits: Waits) -> str:
    work = "the input's work" if waits.is_own_work else "mixed work"
    text = f"Side effects: in a simulation of {work}, everything that started before still starts"
    if waits.after == waits.before:
        return f"{text}, with the same mean wait."
    verb = "rises" if waits.after > waits.before else "falls"
    return (
        f"{text}. If each job runs for {_duration(waits.job_seconds)}, the mean wait of that work {verb} from "
        f"{_duration(waits.before)} to {_duration(waits.after)}."
    )


def write_setting(setting: TriedSetting, directory: Path, name: str) -> None:
    """Write the files of a setting into an existing directory, and a text with this name that says how to apply it."""
    lines = [to_text([setting_sentence(setting)]), *setting.instructions.write(directory)]
    write_text(directory / name, "\n".join(lines) + "\n")


def _changes(label: str, changes: Sequence[str]) -> Iterator[Block]:
    if len(changes) == 1:
        yield Labelled(label, one_line(f"{changes[0]}."))
        return
    yield Labelled(label, "make all of these changes." if changes[2:] else "make both of these changes.")
    yield from (one_line(f"({number}) {capitalised(change)}.") for number, change in enumerate(changes, 1))


def _refutation(setting: TriedSetting) -> Block:
    if setting.stopped:
        result = f"some work that starts without this change would not start, such as {setting.stopped[0]}"
    else:
        undecided = f"gangproof has no answer for {setting.undecided:,} of {counted(setting.tried, 'random workload')}"
        result = f"another random workload shows that {setting.remaining}" if setting.remaining else undecided
    changes = list(setting.changes[:_LISTED])
    if more := len(setting.changes[_LISTED:]):
        changes.append(f"make {counted(more, 'more change')}")
    return Labelled(
        f"Rejected as {'unsafe' if setting.stopped else 'not enough'}",
        one_line(f"If you {', and '.join(changes)}, {result}."),
    )


def refusal_blocks(draws: Draws) -> Iterator[Block]:
    """Yield the queues that have no quota for a request that most pods make, and the setting that adds it."""
    if not draws.refused_requests:
        return
    resources = " or ".join(sorted({name for names in draws.refused_requests.values() for name in names}))
    yield one_line(
        f"{'There is also a separate flaw. ' if draws.breaking else ''}"
        f"Pods that request {resources} never start in {series(draws.refused_requests, _LISTED)}, because there is no "
        f"quota for that.{'' if draws.admitting_setting else ' If your pods do, add a quota.'} "
        "The test used pods without such a request."
    )
    if setting := draws.admitting_setting:
        yield setting_sentence(setting)
        yield from setting.instructions.blocks()


def coverage_blocks(draws: Draws, cluster: str, *, verbose: bool = False) -> Iterator[Block]:
    """Yield what was tried for the ``cluster``, which is given in words, and what was undecided or left out."""
    lines: list[Block] = []
    if draws.tried and (verbose or not draws.breaking):
        lines += [
            one_line(
                f"The test ran {cluster}. The random workloads had {draws.kind}. Each gang starts when it is alone."
            ),
            _NOT_DRAWN,
        ]
        for undecided in draws.undecided[: None if verbose else _LISTED]:
            workloads = counted(undecided.workloads, "workload")
            lines.append(one_line(f"gangproof has no answer for {workloads}. For example, {undecided.reason}."))
        if others := sum(undecided.workloads for undecided in draws.undecided[_LISTED:] if not verbose):
            lines.append(
                Hint(f"It has no answer for {others:,} more, for other reasons", command="To list them, add --verbose")
            )
    for place, why in list(draws.unreached.items())[: None if verbose else _LISTED]:
        lines.append(Labelled(one_line(f"The test had no gang in {place}"), one_line(f"{why}.")))
    yield Lines(lines)
