"""``gangproof lint``: a configuration before it ships."""

from __future__ import annotations

import textwrap

import click

from gangproof.ci.options import Reports, with_reports
from gangproof.ci.suites import of_lint
from gangproof.commands.options import system_option
from gangproof.commands.terminal import print_json, warn
from gangproof.render.text import WIDTH


@click.command("lint")
@click.argument("paths", nargs=-1, required=True, metavar="INPUT...")
@system_option
@click.option("--json", "as_json", is_flag=True, help="Print JSON.")
@with_reports
def command(paths: tuple[str, ...], system: str | None, as_json: bool, reports: Reports) -> int:
    """Find gangs that cannot be admitted or that can deadlock.

    INPUT is manifests, a queue configuration, native JSON, or a Ray cluster YAML. docs/lint.md lists the rules.

    Exit status: 0 no findings, 1 findings, 2 bad input.
    """
    from gangproof.linting import SOURCES, lint

    result = lint(paths, system)
    warnings = [str(each) for each in result.warnings]
    warn(warnings)
    if as_json:
        findings = [
            {"rule": f.rule.value, "where": list(f.where), "why": f.why, "source": SOURCES[f.rule]}
            for f in result.findings
        ]
        print_json({"findings": findings, "warnings": warnings})
    else:
        click.echo(_counted(len(result.findings)))
        for f in result.findings:
            click.echo(f"\n{f.where[0]}: {f.rule.value}")
            click.echo(textwrap.fill(f.why, WIDTH, initial_indent="  ", subsequent_indent="  ", break_on_hyphens=False))
            for other in dict.fromkeys(f.where[1:]):
                click.echo(f"  see {other}")
    reports.write(lambda: of_lint(paths, result))
    return 1 if result.findings else 0


def _counted(count: int) -> str:
    return {0: "nothing found", 1: "1 finding"}.get(count, f"{count} findings")
