"""The command ``gangproof snapshot``."""

from __future__ import annotations

import shlex
import sys
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

import gangproof
from gangproof.commands.messages import echo
from gangproof.commands.options import Count
from gangproof.commands.terminal import print_result, warn
from gangproof.output.text import paragraph

if TYPE_CHECKING:
    from gangproof.review.snapshots.snapshot_ray import RaySnapshot

_FILE = click.Path(exists=True, dir_okay=False, path_type=Path)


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
    help="Limit each call of kubectl or Ray.",
)
@click.option("--anonymize", is_flag=True, help="Replace names and labels. The answers stay the same.")
@click.option("--ray", metavar="ADDRESS", help="Collect a Ray cluster instead: its GCS as HOST:PORT, or auto.")
@click.option("--ray-config", type=_FILE, help="The cluster YAML or RayCluster.  [default: the autoscaler's own file]")
@click.option("--ray-python", type=_FILE, help="A Python with Ray.  [default: that of the ray command]")
def command(output: Path, ray: str | None, **options: Any) -> int:
    """Save a cluster's nodes, pods, queues and scheduler settings in one file.

    The command only reads, through kubectl. It keeps only the fields that affect scheduling, and never requests
    Secrets. If you may not list a resource, it warns you, and each later answer that depends on that resource says so.

    With --ray, collect Ray's nodes, demand and node types through your own installation of Ray, read-only.

    Exit status: 0 written, 2 the cluster is unreachable or its nodes or pods cannot be listed.
    """
    from gangproof.review.snapshots.snapshot_ray import RaySnapshot

    to_stdout = output == Path("-")
    snapshot = gangproof.snapshot(None if to_stdout else output, ray=ray, **options)
    names = "are anonymized" if options["anonymize"] else "are kept. To replace them, add --anonymize"
    if isinstance(snapshot, RaySnapshot):
        return _ray(snapshot, output, names)
    if to_stdout:
        warn(snapshot.warnings)
        sys.stdout.buffer.writelines(line.encode() for line in snapshot.lines())
        return 0
    print_result(snapshot, as_json=False)
    echo(f"\nWrote {sum(map(len, snapshot.objects.values()))} objects. Names and labels {names}.")
    echo(f"To review the cluster, run: gangproof review {shlex.quote(str(output))}")
    return 0


def _ray(snapshot: RaySnapshot, output: Path, names: str) -> int:
    to_stdout = output == Path("-")
    if not snapshot.configuration:
        warn(["the node types are missing: name the cluster YAML or the RayCluster with --ray-config"])
    if to_stdout:
        sys.stdout.writelines(snapshot.lines())
        return 0
    nodes = len(snapshot.content["status"]["cluster_resource_state"]["node_states"])
    types = f", and the node types of {snapshot.configuration}" if snapshot.configuration else ""
    echo(paragraph(f"Wrote {nodes} nodes with their demand{types}. Names and labels {names}."))
    echo(f"To see why work is pending, run: gangproof explain-pending {shlex.quote(str(output))}")
    return 0
