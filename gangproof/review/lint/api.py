"""Finds known mistakes in manifests and queue configurations."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from gangproof.inputs.job_table import paths_with_table
from gangproof.inputs.kinds import Nodes
from gangproof.inputs.loading import Input, asks_ray, check_system
from gangproof.review.lint.answer import Linted
from gangproof.review.lint.rules import Finding, Rule, cluster_findings, ray_findings
from gangproof.runtime.progress import shows_progress
from reference.manifests import load
from reference.parsing.pipes import pipes_read_once


@shows_progress()
def lint(
    *paths: Input, system: str | None = None, nodes: Nodes = (), columns: Mapping[str, str] | None = None
) -> Linted:
    """Find known mistakes in manifests, such as a gang that exceeds its quota.

    Lint runs no scheduler, so it is fast, and it needs no nodes.

    Args:
        *paths: Files and directories of manifests, a queue configuration, a snapshot, or a Ray cluster YAML.
        system: The scheduler to ask about, such as ``"volcano"``. By default, gangproof infers it from the input.
        nodes: The nodes, if the input is a table of jobs or has no Node objects. Give a table of nodes, or a
            description such as ``"16:gpu=8"``.
        columns: For a table of jobs, which of your columns holds each field, as with ``--column``.

    Returns:
        A result that is true if lint has found no mistake.

        - ``findings``: The mistakes
        - ``findings[i].rule``: The kind of mistake
        - ``findings[i].where``: The places at which it occurs
        - ``findings[i].why``: A sentence that explains it

    Example:
        >>> result = gangproof.lint(gangproof.example("stuck-gangs"))
        >>> [finding.rule.value for finding in result.findings]
        ['leaves-starve-each-other']
    """
    check_system(system)
    with pipes_read_once():
        files = paths_with_table(paths, nodes, columns, system)
        if asks_ray(files, system):
            return _lint_ray(files)
        result = load([*files], require_nodes=False, system=system)
    warnings = tuple(warning for warning in result.warnings if warning not in result.findings)
    return Linted(
        findings=cluster_findings(result, files[0]),
        warnings=warnings,
        display_names=result.cluster.display_names(),
        has_unapplied_manifests=result.cluster.has_unapplied_manifests,
    )


def _lint_ray(paths: Sequence[str]) -> Linted:
    from reference.schedulers.ray.cluster_files import read_files

    files = read_files(paths)
    findings = [*ray_findings(files.cluster)] if files.cluster else []
    findings += [Finding(Rule.OBJECT, (mistake.field.location,), mistake.text) for mistake in files.mistakes]
    return Linted(tuple(findings), files.warnings, has_unapplied_manifests=files.has_unapplied_manifests)
