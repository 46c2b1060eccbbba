"""``gangproof schedule``: predict what a scheduler does with a cluster."""

from __future__ import annotations

import click

from gangproof.commands.options import cluster_input, new_warnings, policy_options, read_snapshot, system_option
from gangproof.commands.terminal import print_json, warn
from gangproof.names import known_policy
from gangproof.render.text import paragraph
from reference.framework import policy_names

RAY = "ray"
"""Ray's autoscaler reads node types and demand instead of a cluster."""


@click.command("schedule")
@cluster_input
@system_option
@click.option("--policy", help=f"One of {', '.join(policy_names())}, ray.  [default: the cluster's own scheduler]")
@policy_options
@click.option("--json", "as_json", is_flag=True, help="Print JSON.")
def command(
    paths: tuple[str, ...],
    gang_seed: int,
    system: str | None,
    policy: str | None,
    options: dict[str, object],
    as_json: bool,
) -> int:
    """Predict which gangs of INPUT start, where they run, and which pods are evicted for them.

    With --policy ray, INPUT has Ray's node types and demand, and the answer is one decision of its autoscaler.

    Exit status: 0 answered, 1 placement validation failed, 2 bad input.
    """
    from gangproof.api.schedule import schedule
    from gangproof.render.placement import placement_text, refusals_text, snapshot_text
    from gangproof.render.placement_json import placement_json, refusals_json, snapshot_json
    from gangproof.render.usage import usage, usage_json, usage_text

    if policy is not None:
        known_policy(policy, RAY)
    if policy == RAY:
        from gangproof.render.ray import decide

        if options:
            raise click.BadParameter(f"--option {next(iter(options))}: the policy ray has no options")
        decide(paths, as_json)
        return 0
    cluster, warnings = read_snapshot(paths, gang_seed, system)
    result = schedule(cluster, policy, options)
    warnings += new_warnings(cluster, result.caveats)
    placement = result.placement
    shares = usage(cluster, placement)
    if as_json:
        answer = {
            "policy": result.policy,
            **placement_json(placement),
            **snapshot_json(cluster, placement, result.caveats),
            "usage": usage_json(shares),
            "refusals": refusals_json(result.refusals),
            "seconds": round(result.seconds, 3),
            "warnings": warnings,
        }
        print_json(answer)
    else:
        admitted = f"{len(placement.admitted)} of {len(placement.admitted) + len(placement.pending)} gangs admitted"
        edition = f", edition {options['edition']}" if "edition" in options else ""
        head = f"{result.policy}{edition}: {admitted} on {placement.nodes_used()} nodes ({result.seconds:.2f} s)"
        text = paragraph(head) + "\n\n" + placement_text(cluster, placement)
        is_shared = len({row.queue for row in shares}) < len(shares)
        if result.policy == "volcano" and (is_shared or cluster.namespace_weights):
            text += "\n\n" + usage_text(shares)
        click.echo(text + snapshot_text(cluster, placement, result.caveats))
    if result.refusals:
        warn([refusals_text(result.refusals)])
        return 1
    return 0
