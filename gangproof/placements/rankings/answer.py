"""The answer of ``compare --samples``, and its JSON."""

from collections.abc import Iterator
from fractions import Fraction
from itertools import takewhile
from typing import Final

from gangproof.output.document import Block, Code, Figure, Headline, Hint, Lines, Medium, Only, Section, Table
from gangproof.output.json_views import DIAGNOSTICS, View, each
from gangproof.output.text import percent
from gangproof.placements.compare.answer.losses import nothing_placed_hint
from gangproof.placements.compare.answer.notes import caveat_paragraphs
from gangproof.placements.rankings.advice import advised, does_harm, shown_policies, subject_of
from gangproof.placements.rankings.record import RankedPolicy, RankingRecord
from gangproof.placements.real_scheduler import doubt_sentences
from gangproof.placements.wording.amounts import resource_noun
from gangproof.placements.wording.placement import (
    VALIDATION_KEY,
    doubts_first,
    release_line,
    unknown_text,
    validation_line,
)
from gangproof.runtime.english import counted
from reference.errors import one_line, series
from reference.framework.registry import is_external

_WORST_INPUTS: Final = (
    "The worst workload found for each policy is saved, although a worse one may exist. To look at one, run:"
)
_SHOWN_CAVEATS: Final = 3
_SHOWN_OWN_POLICIES: Final = 2


def ranking_document(ranking: RankingRecord, *, verbose: bool = False) -> Iterator[Block]:
    """Yield the answer, the plot, the table, and what they cover."""
    if ranking.input_doubts:
        yield Headline(unknown_text(ranking.input_doubts).rstrip())
    yield Lines(list(_sentences(ranking)))
    if ranking.samples:
        yield Figure("The loss of each policy in each workload", lambda: _plot(ranking))
        yield _ranking_table(ranking, verbose=verbose)
        yield from _scope(ranking, verbose=verbose)
    if command := _worst_command(ranking):
        yield Section(_WORST_INPUTS, [Code(command)])
    caveats = doubts_first(ranking.caveats)
    yield Only(Medium.TERMINAL, [Lines(caveat_paragraphs(caveats, None if verbose else _SHOWN_CAVEATS))])
    yield Only(~Medium.TERMINAL, [Lines(caveat_paragraphs(caveats, None))])
    yield validation_line(ranking.has_unapplied_manifests)
    yield release_line(ranking.release)


def _plot(ranking: RankingRecord) -> str:
    from gangproof.placements.rankings.figure import dot_plot

    return dot_plot(ranking)


def _sentences(ranking: RankingRecord) -> Iterator[str]:
    """Yield any doubt about the model, the loss of the subject and what does better, and the other limits."""
    yield from doubt_sentences(ranking.subject, ranking.doubts)
    if ranked := [policy for policy in ranking.policies if policy.rank]:
        yield from _losses(ranking, ranked)
    for policy in ranking.policies:
        if policy.failure:
            yield one_line(
                f"INVALID: {policy.name} is not ranked, because it failed: {' '.join(policy.failure.splitlines())}"
            )
    if ranking.ended_by and ranking.samples:
        yield f"The {ranking.ended_by} ended the run early, with {counted(ranking.samples, 'workload')} done."
    elif ranking.ended_by:
        yield f"UNKNOWN: the {ranking.ended_by} ended the run before the first workload was done."
    yield from (group.text for group in ranking.left_out)
    yield from (rule.text for rule in ranking.dropped_rules)


def _losses(ranking: RankingRecord, ranked: list[RankedPolicy]) -> Iterator[str]:
    subject = subject_of(ranking)
    resource = resource_noun(ranking.resource)
    if subject.optimal_samples == ranking.samples:
        yield f"{subject.name} starts every gang in {counted(ranking.samples, 'random workload')} that fit."
    elif subject.worst_loss:
        yield (
            f"On average, {subject.name} leaves {_mean(subject)} of the requested {resource} waiting, "
            "although all would fit."
        )
    else:
        yield f"{subject.name} starts all requested {resource}, but leaves other gangs waiting that would fit."
    yield from _held_back(subject)
    advice = advised(ranking)
    own = [policy for policy in ranked if is_external(policy.policy) and policy not in (subject, advice)]
    for policy in filter(None, (advice, *own[:_SHOWN_OWN_POLICIES])):
        excess = policy.excess_over(subject)
        wins = f"{sum(share < 0 for share in excess):,} of {counted(ranking.samples, 'workload')}"
        yield (
            f"{policy.name} leaves {_mean(policy)} waiting. It does better in {wins}, and worse in "
            f"{sum(share > 0 for share in excess):,}."
        )
        if policy.setting:
            yield f"To get that result, {policy.setting}."
    # The table would suggest a setting that stands above the advised one.
    above = takewhile(lambda policy: policy not in (advice, subject), shown_policies(ranking))
    if harmful := [policy.name for policy in above if policy.policy == subject.policy and does_harm(policy, subject)]:
        yield f"gangproof does not advise {series(harmful, 3)}, because other gangs would then wait."
    for policy in ranked:
        if is_external(policy.policy) and not policy.started:
            yield f"{policy.name} starts no gang at all. {nothing_placed_hint(ranking.snapshot)}"


def _held_back(policy: RankedPolicy) -> Iterator[str]:
    if held := sum(sample.held_back for sample in policy.samples):
        share = Fraction(held, sum(sample.waiting for sample in policy.samples))
        part = "all" if share == 1 else percent(share)
        yield (
            f"The scheduler's rules, such as quotas or fair shares, cause {part} of that loss. Another policy may "
            "rank higher only because it ignores those rules."
        )
        yield one_line(f"For example, {policy.held_back_example}.")


def _mean(policy: RankedPolicy) -> str:
    assert policy.loss
    return percent(policy.loss.mean)


def _ranking_table(ranking: RankingRecord, *, verbose: bool = False) -> Table:
    """Return a row for each policy."""
    head = ["policy", "rank", "mean loss, %", "worst, %", "gangs waiting"]
    if is_searched := any(policy.worst_case for policy in ranking.policies):
        head.insert(-1, "searched")
    rows = []
    for policy in ranking.policies if verbose else shown_policies(ranking):
        mean = "INVALID"
        if loss := policy.loss:
            mean = _share(loss.mean) + ("" if loss.margin is None else f" ± {100 * loss.margin:.1f}")
        row = [policy.name, str(policy.rank or "-"), mean, _share(policy.worst_loss)]
        if is_searched:
            row.append(_share(policy.worst_case.loss if policy.worst_case else None))
        rows.append([*row, "-" if policy.waiting_gangs is None else percent(policy.waiting_gangs)])
    return Table(head, rows)


def _share(value: Fraction | None) -> str:
    return "-" if value is None else percent(value).removesuffix(" %").rjust(len("100.0"))


def _scope(ranking: RankingRecord, *, verbose: bool = False) -> list[Block]:
    """Return what was measured, and what was not."""
    hidden = 0 if verbose else len(ranking.policies) - len(shown_policies(ranking))
    variants = counted(hidden, "similar setting")
    resource = resource_noun(ranking.resource)
    return [
        f"gangproof tried {counted(ranking.samples, 'random workload')}, made of copies of your "
        f"{counted(ranking.shapes, 'job')}. Each workload arrives at once on your "
        f"{counted(len(ranking.snapshot.nodes), 'idle node')}, and asks for {percent(ranking.fill)} of the {resource} "
        f"on average. The loss is the share of the requested {resource} that the policy leaves waiting. Policies share "
        "a rank if their difference may be chance.",
        f"The seed is {ranking.seed}, and ± gives the 95 % confidence interval." if verbose else "",
        Hint(
            command="To compare waiting times, run `gangproof simulate`"
            + f". --verbose adds {variants}" * bool(hidden),
            python="To compare waiting times, call `compare_over_time`" + f". The rows add {variants}" * bool(hidden),
        ),
    ]


def _worst_command(ranking: RankingRecord) -> str | None:
    """Return the command that repeats a failure, or else the subject's worst input."""
    policies = sorted(ranking.policies, key=lambda policy: (not policy.failure, policy.name != ranking.subject))
    return next((policy.worst_case.command for policy in policies if policy.worst_case), None)


_POLICY = View(
    "RankedPolicy",
    """loss, worst_loss and waiting_gangs are shares from 0 to 1. In optimal_samples, every gang starts. A policy with a
    failure has no rank.""",
    "name rank loss worst_loss waiting_gangs optimal_samples failure setting worst_case samples",
)
RANKING = View(
    "RankingAnswer",
    """The policies, best first, on the same random workloads. Each fits, and is one burst onto idle nodes. GPUs and
    CPUs are in thousandths. ended_by is set if samples or worst cases are missing. doubts has the jobs about which the
    real scheduler may decide otherwise than its model, with the reason.""",
    "resource samples seed shapes fill ended_by doubts dropped_rules left_out caveats warnings release",
    DIAGNOSTICS,
    VALIDATION_KEY,
    policies=each("policies", _POLICY),
)
