"""The command ``gangproof snapshot``."""

from __future__ import annotations

import shlex
import sys
from pathlib import Path
from typing import Any

import click

import gangproof
from gangproof.commands.options import Count
from gangproof.commands.terminal import warn
from gangproof.render.text import paragraph, table


@click.command("snapshot")
@click.option(
    "-o",
    "--output",
    required=True,
    metavar="FILE",
    type=click.Path(dir_okay=False, allow_dash=True, path_type=Path),
    help="Write JSON to FILE, or to standard output for -.",
)
@click.option("--context", metavar="NAME", help="Use this kubectl context instead of the current one.")
@click.option("--kubeconfig", type=click.Path(exists=True, dir_okay=False, path_type=Path), help="Use this kubeconfig.")
@click.option(
    "--timeout",
    type=Count(1, 86400),
    default=600,
    show_default=True,
    metavar="SECONDS",
    help="Limit each kubectl call.",
)
@click.option("--anonymize", is_flag=True, help="Replace names and labels. The answers stay the same.")
def command(output: Path, **options: Any) -> int:
    """Collect nodes, pods, workloads, queues and scheduler configuration with kubectl, read-only.

    Only the fields that bear on scheduling are kept, and Secrets are never requested. A resource that you may not list
    is reported, and becomes a caveat of every answer about the snapshot.

    Exit status: 0 written, 2 the cluster is unreachable or its nodes or pods cannot be listed.
    """
    to_stdout = output == Path("-")
    snapshot = gangproof.snapshot(None if to_stdout else output, **options)
    if denied := [each.resource for each in snapshot.missing if each.reason == "Forbidden"]:
        warn([paragraph(f"RBAC denied listing {', '.join(denied)}", 71, "  ")])
    warn([f"cannot list {each.resource}: {each.message}" for each in snapshot.missing if each.resource not in denied])
    if to_stdout:
        sys.stdout.buffer.writelines(line.encode() for line in snapshot.lines())
        return 0
    counts = {resource: len(listed) for resource, listed in snapshot.objects.items() if listed}
    click.echo(table(["resource", "objects"], list(counts.items())))
    names = "are anonymized" if options["anonymize"] else "are kept; --anonymize replaces them"
    click.echo(f"\nWrote {sum(counts.values())} objects. Names and labels {names}.")
    click.echo(f"Next: gangproof review {shlex.quote(str(output))} -o report.html")
    return 0
