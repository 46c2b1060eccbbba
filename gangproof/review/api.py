"""Reviews a cluster, or a change to it."""

from __future__ import annotations

import shlex
from collections.abc import Mapping, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path

from gangproof.analysis.verification.budget import DefaultLimit, chosen_total, time_share, total_limit
from gangproof.inputs.in_memory import is_given
from gangproof.inputs.job_table import paths_with_table
from gangproof.inputs.kinds import Nodes
from gangproof.inputs.loading import RAY, Input, check_system, paths_of, policy_name
from gangproof.inputs.setups import without_config
from gangproof.placements.place.api import objectives_of
from gangproof.placements.policy_grid import one_setting, setting_text
from gangproof.review.build import Review, ReviewLimits, build, with_fixes
from gangproof.review.difference import compare_reviews
from gangproof.review.draws.answer import write_setting
from gangproof.review.draws.results import TriedSetting
from gangproof.review.fixes.report import write_fixes
from gangproof.review.page import render
from gangproof.review.result import Reviewed
from gangproof.review.subject import Subject, read, read_one_or_two
from gangproof.runtime.arguments import StrPath, with_checked_limits
from gangproof.runtime.errors import FileError, UsageError
from gangproof.runtime.files import (
    OutputKind,
    check_empty_directory,
    check_outputs,
    make_directory,
    write_directory,
    write_text,
)
from gangproof.runtime.progress import shows_progress
from reference.framework import PolicyLike
from reference.manifests import System
from reference.parsing.pipes import pipes_read_once

TIME_LIMIT = DefaultLimit(60)
CHECK_TIME_LIMIT = DefaultLimit(30)


@with_checked_limits
@pipes_read_once()
@shows_progress()
def review_cluster(
    *paths: Input,
    nodes: Nodes = (),
    columns: Mapping[str, str] | None = None,
    output: StrPath | None = None,
    fixes: StrPath | None = None,
    policy: PolicyLike | None = None,
    options: Mapping[str, object] | None = None,
    objectives: Sequence[str] = (),
    common: Input = (),
    require_pair: bool = False,
    time_limit: float = TIME_LIMIT,
    check_time_limit: float = CHECK_TIME_LIMIT,
    total_time_limit: float | None = None,
    system: str | None = None,
    gang_seed: int = 1,
    gangs: Sequence[str] = (),
    skip_waiting: bool = False,
    draws: int | None = None,
    seed: int = 0,
    workload: StrPath | None = None,
) -> Reviewed:
    """Check whether a cluster's gangs can deadlock or wait forever, and find fixes.

    The review makes four checks: gangs do not deadlock, every gang can start, gangs keep their minimum number of pods,
    and queues stay within their quotas. It also compares the scheduler's placement with the best possible one, and
    looks for known mistakes in the manifests. If the input has no gangs, the review tries random workloads.

    To review a change, such as a new queue configuration, pass two paths that are each a whole cluster: first the
    cluster before the change, and then the cluster after it. The review then reports what the change fixes and what it
    breaks.

    Args:
        *paths: A snapshot, or files and directories of manifests.
        nodes: The nodes, if the input is a table of jobs or has no Node objects. Give a table of nodes, or a
            description such as ``"16:gpu=8"``.
        columns: For a table of jobs, which of your columns holds each field, as with ``--column``.
        output: The file for the HTML report. By default, no report is written.
        fixes: A new or empty directory. The review searches for fixes, and writes them there as patches.
        policy: The policy to compare with the best placement. The default is the cluster's own scheduler.
        options: The options of that policy.
        objectives: What makes one placement better than another, with the most important first.
        common: The files that the clusters before and after a change share.
        require_pair: Require two clusters, and make the result false for a regression instead of for any violation.
        time_limit: The seconds for the solver, for the search for fixes, and for the random workloads.
        check_time_limit: The seconds for each of the four checks.
        total_time_limit: The seconds for the whole call. The default is 180, or no limit if you set another limit.
        system: The scheduler to ask about, such as ``"volcano"``. By default, gangproof infers it from the input.
        gang_seed: The seed with which the pods of an openb trace are grouped into gangs.
        gangs: With `fixes`, the gangs to start first, even if they only have to wait.
        skip_waiting: With `fixes`, leave out the other gangs that only have to wait.
        draws: How many random workloads to try. The default is 100 or more for an input without gangs, and else none.
        seed: The seed of the random workloads.
        workload: A new or empty directory for the manifests of a random workload that violates a check.

    Returns:
        A result that is true only if the review found no violation and left nothing undecided.

        - ``checks``: The four checks
        - ``result["no_deadlock"]``: One check, by its name
        - ``changes``: If you passed two clusters, the differences between their reviews
        - ``draws``: The result of the test with random workloads, if there was one
        - ``workload``: The manifests of a random workload that violates a check

    Example:
        >>> result = gangproof.review_cluster(gangproof.example("stuck-gangs"))
        >>> result["no_deadlock"].outcome.name
        'VIOLATED'
        >>> bool(result["quotas_honoured"])
        True
    """
    check_system(system)
    policy, options = one_setting(policy, options)
    policy = policy_name(policy, RAY)
    inputs = paths_with_table(paths, nodes, columns, system)
    shared = paths_of(common) if is_given(common) else []
    chosen = objectives_of(objectives)
    if policy and options and without_config(policy, options) != options:
        command = shlex.join(
            ["gangproof", "compare", *inputs, *shared, "--policy", f"{policy}:{setting_text(options)}"]
        )
        raise UsageError(f"a review is about the configuration in its input. To try another, run {command}")
    check_outputs((output, OutputKind.PAGE))
    gangs = [gangs] if isinstance(gangs, str) else gangs
    _prepare_fixes(fixes, gangs)
    if workload is not None:
        check_empty_directory(Path(workload), [Path(path) for path in (output, fixes) if path is not None])
    budget = ReviewLimits(check_seconds=check_time_limit, place_seconds=time_limit)
    total = chosen_total(total_time_limit, time_limit, check_time_limit)
    with total_limit(total, max(time_limit, check_time_limit)):
        subjects = _subjects(inputs, shared, System(system) if system else None, gang_seed, require_pair=require_pair)
        is_drawn = _wants_draws(subjects, draws, has_directory=workload is not None)

        def reviewed(subject: Subject) -> Review:
            review = build(subject, policy, budget, options=options, objectives=chosen)
            if not (is_drawn and review.checks):
                return review
            from gangproof.review.draws.api import with_draws  # it imports the remedies, which takes long

            return with_draws(review, draws, seed, time_limit)

        with time_share(1 if fixes is None else 2 / 3):
            changed = compare_reviews(*(partial(reviewed, each) for each in subjects)) if len(subjects) == 2 else None
            review = changed.after if changed else reviewed(subjects[0])
        if fixes is not None or (output is not None and changed is None):
            review = with_fixes(
                review, time_limit=time_limit, quick=fixes is None, gangs=gangs, skip_waiting=skip_waiting
            )
            changed = replace(changed, after=review) if changed else None
    breaking = review.draws.breaking if review.draws else None
    if fixes is not None and review.fixes is not None:
        _write_fixes(review, Path(fixes), review.draws.setting if review.draws else None)
    if workload is not None and breaking:
        write_directory(Path(workload), {"workload.yaml": breaking.yaml})
    if output is not None:
        write_text(Path(output), render(review, changed), OutputKind.PAGE)
    return Reviewed(review, changed, fails_on_regression=require_pair)


def _wants_draws(subjects: Sequence[Subject], draws: int | None, *, has_directory: bool) -> bool:
    """Return false if the review is only about the gangs of the input."""
    if draws and (why := next(filter(None, (subject.why_no_draws for subject in subjects)), "")):
        raise UsageError(f"`draws` cannot be used: {why}")
    if draws or not any(subject.has_gangs for subject in subjects):
        return True
    if has_directory:
        raise UsageError(
            "`workload` saves a random workload, but an input with gangs gets those only if you add `draws`"
        )
    return False


def _write_fixes(review: Review, directory: Path, setting: TriedSetting | None) -> None:
    """The setting against a drawn workload has a text of its own, unless it is all that there is."""
    assert review.fixes is not None
    has_others = bool(review.fixes.problems or review.placed.plan)
    if has_others or setting is None:
        write_fixes(review.fixes, directory, review.placed.plan)
    if setting is not None:
        write_setting(setting, directory, "setting.txt" if has_others else "README.txt")


def _prepare_fixes(directory: StrPath | None, gangs: Sequence[str]) -> None:
    if gangs and directory is None:
        raise UsageError("`gangs` names the gangs to search fixes for, so it needs `fixes`")
    if directory is not None and make_directory(Path(directory)):
        raise FileError(
            f"{directory} is not empty. Name a new directory for the fixes, so that old and new patches do not mix"
        )


def _subjects(
    inputs: Sequence[str], shared: Sequence[str], system: System | None, gang_seed: int, *, require_pair: bool
) -> Sequence[Subject]:
    """Read one cluster, or BEFORE and AFTER."""
    if shared:
        subjects = [replace(read([path, *shared], system, gang_seed), title=path) for path in inputs]
    else:
        subjects = read_one_or_two(inputs, system, gang_seed)
    if (shared or require_pair) and len(subjects) != 2:
        name = "common" if shared else "require_pair"
        raise UsageError(f"`{name}` needs two whole inputs, BEFORE and AFTER, not {len(subjects)}")
    return subjects
