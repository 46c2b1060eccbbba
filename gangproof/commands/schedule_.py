"""``gangproof schedule``: what a reference scheduler does with a cluster."""

from __future__ import annotations

import re
import time

import click

from gangproof.inputs import KUEUE, cluster_input, read_for_policies
from gangproof.output import paragraph, print_json, warn

RAY = "ray"
"""The one policy that does not read a cluster."""


@click.command("schedule")
@cluster_input
@click.option(
    "--policy",
    help="yunikorn (the design of 2020/21), yunikorn-current (today's code), volcano, kubernetes, kueue or ray. "
    "Default: the scheduler whose objects INPUT has, else yunikorn.",
)
@click.option(
    "--option",
    "given",
    multiple=True,
    metavar="NAME=VALUE",
    help="An option of the policy, such as edition=seed, scoring_strategy=MostAllocated or "
    "weights.NodeResourcesFit=5. Repeat for more.",
)
@click.option("--json", "as_json", is_flag=True, help="Answer in JSON.")
def command(paths: tuple[str, ...], gang_seed: int, policy: str | None, given: tuple[str, ...], as_json: bool) -> int:
    """Run a reference scheduler on INPUT: manifests, queues, openb CSV or native JSON.

    With --policy ray, INPUT is a JSON file with node types, instances and demand, or a RayCluster or cluster YAML with
    the node types and a JSON file with the rest: one decision of Ray's autoscaler, what it launches, what it terminates
    and what it cannot place.

    Exit status: 0 answered, 1 the independent judge refuses the placement, 2 bad input.
    """
    from gangproof.answers import placement_json, refusals_json
    from gangproof.names import known_policy
    from gangproof.namespace_usage import usage, usage_json, usage_text
    from gangproof.text.placement import placement_text, refusals_text
    from reference.schedulers import POLICIES, kueue
    from reference.validate import validate

    if policy is not None:
        known_policy(policy, KUEUE, RAY)
    options = dict(map(_option, given))
    if policy == RAY:
        from gangproof.ray_decision import decide

        if options:
            raise click.BadParameter(f"--option {given[0]}: the policy ray has no options")
        decide(paths, as_json)
        return 0
    cluster, warnings, (policy,) = read_for_policies(paths, gang_seed, (policy,) if policy else (), {}, options)
    if policy == KUEUE and options:
        raise click.BadParameter(f"--option {given[0]}: the policy kueue has no options")
    started = time.monotonic()
    placement = kueue.place(cluster) if policy == KUEUE else POLICIES[policy](cluster, **options).placement
    seconds = time.monotonic() - started
    refusals = validate(cluster, placement)
    shares = usage(cluster, placement)
    if as_json:
        answer = {
            "policy": policy,
            **placement_json(placement),
            "usage": usage_json(shares),
            "refusals": refusals_json(refusals),
            "seconds": round(seconds, 3),
            "warnings": warnings,
        }
        print_json(answer)
    else:
        admitted = f"{len(placement.admitted)} of {len(cluster.applications)} gangs admitted"
        edition = f", edition {options['edition']}" if "edition" in options else ""
        head = f"{policy}{edition}: {admitted} on {placement.nodes_used()} nodes ({seconds:.2f} s)"
        click.echo(paragraph(head) + "\n\n" + placement_text(cluster, placement))
        is_shared = len({row.queue for row in shares}) < len(shares)
        if policy == "volcano" and (is_shared or cluster.namespace_weights):
            click.echo("\n" + usage_text(shares))
    if refusals:
        warn([refusals_text(refusals)])
        return 1
    return 0


def _option(text: str) -> tuple[str, object]:
    name, equals, value = text.partition("=")
    if not equals or name in ("cluster", "cls"):  # those would be taken for the arguments before the options
        raise click.BadParameter(f"--option is NAME=VALUE with the name of an option, found {text!r}")
    if re.fullmatch("[0-9]{1,18}", value):
        return name, int(value)
    return name, {"true": True, "false": False}.get(value, value)
