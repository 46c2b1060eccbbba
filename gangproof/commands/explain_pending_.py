"""``gangproof explain-pending``: explain why gangs are pending."""

from __future__ import annotations

from dataclasses import asdict
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from gangproof.api.inputs import is_ray_input
from gangproof.commands.options import new_warnings, policy_options, read_snapshot, system_option
from gangproof.commands.terminal import print_json, warn
from gangproof.sizes import Seconds

if TYPE_CHECKING:
    from collections.abc import Sequence

    from gangproof.api.pending import PendingReport
    from solver_placement.explain import Constraint, Explanation

UNKNOWN = 3
RAY = "ray"


@click.command("explain-pending")
@click.argument("paths", nargs=-1, metavar="INPUT...")
@click.argument("gang", required=False)
@click.option("--gang-seed", type=int, default=1, show_default=True, help="Seed that groups a trace's pods into gangs.")
@system_option
@click.option("--policy", "--after", metavar="POLICY", help="Scheduler to ask.  [default: the cluster's own]")
@policy_options
@click.option("--alone", is_flag=True, help="Ask no scheduler, only whether GANG fits beside the running pods.")
@click.option("--time-limit", type=Seconds(), default=10.0, show_default=True, help="Time limit in seconds.")
@click.option("--json", "as_json", is_flag=True, help="Print JSON.")
def command(
    paths: tuple[str, ...],
    gang: str | None,
    gang_seed: int,
    system: str | None,
    policy: str | None,
    options: dict[str, object],
    alone: bool,
    time_limit: float,
    as_json: bool,
) -> int:
    """Explain why GANG is pending, whether waiting will help, and which changes make it fit.

    Without GANG, summarise all pending gangs by cause.

    Exit status: 0 answered, 2 bad input, 3 part of the answer is unknown.
    """
    from gangproof.api.pending import fit_alone, why_infeasible, why_pending
    from gangproof.names import known_policy
    from gangproof.render.pending import pending_text
    from reference.schedulers.ray import load_files

    if gang is None:
        raise click.UsageError("Missing argument 'INPUT...'.")
    if policy is not None:
        known_policy(policy, RAY, option="--after")
    if _is_input(gang, paths, system):
        paths, gang = (*paths, gang), None
    if alone and (gang is None or policy or options):
        raise click.UsageError("--alone needs a GANG, and takes neither --policy nor --option")
    if policy == RAY or (policy is None and system in (None, RAY) and is_ray_input(paths)):
        if options or alone:
            raise click.UsageError("Ray's autoscaler takes neither --option nor --alone")
        request, told = load_files(paths)
        warn(warnings := [str(each) for each in told])
        report = why_infeasible(request, gang)
    else:
        cluster, warnings = read_snapshot(paths, gang_seed, system)
        if alone and gang is not None:
            report = fit_alone(cluster, gang, time_limit)
        else:
            report = why_pending(cluster, gang, policy, options, time_limit)
        warnings += new_warnings(cluster, report.caveats)
    if as_json:
        print_json({**_json(report), "warnings": warnings})
    else:
        click.echo(pending_text(report))
    return 0 if report.is_decided else UNKNOWN


def _is_input(last: str, others: tuple[str, ...], system: str | None) -> bool:
    """Return whether the last argument is a path. A gang wins over a directory of the same name."""
    from reference.errors import InputError
    from reference.manifests import load

    if not others or last == "-" or last.endswith((".yaml", ".yml", ".json")):
        return True
    try:
        if not Path(last).is_dir():
            return Path(last).exists()
        return not any(last in (name, name.partition("/")[2]) for name in load(others, system=system).cluster.gangs())
    except OSError:  # a gang's name can be too long for a file name
        return False
    except InputError:
        return True


def _json(report: PendingReport) -> dict[str, Any]:
    return {
        **(_explanation(report.explanation) if report.explanation else {}),
        "after": report.policy,
        "pending": [
            {
                "gang": each.gang,
                "reason": str(each.reason),
                "code": each.reason.code.value,
                "details": dict(each.reason.details),
                "outlook": each.outlook.value,
                "advice": each.advice,
                "message": each.message,
                "bound": each.bound,
                "minimum": each.minimum,
            }
            for each in report.pending
        ],
        "admitted": list(report.starting),
        "to_launch": dict(report.to_launch),
        "caveats": [asdict(each) for each in report.caveats],
    }


def _explanation(found: Explanation) -> dict[str, Any]:
    return {
        "gang": found.gang,
        "status": found.status.value,
        "blocking": _constraints(found.blocking),
        "other_blocking": [_constraints(each) for each in found.other_blocking],
        "corrections": [
            {
                "constraints": _constraints(each.constraints),
                "steps": list(each.steps),
                "placements": _placements(each.placement),
            }
            for each in found.corrections
        ],
        "placements": [] if found.placement is None else _placements(found.placement),
        "minimal": found.minimal,
        "complete": found.complete,
        "in_time": found.in_time,
        "questions": found.questions,
        "seconds": round(found.seconds, 3),
    }


def _placements(placement: Any) -> Any:
    from gangproof.render.placement_json import placement_json

    return placement_json(placement)["placements"]


def _constraints(constraints: Sequence[Constraint]) -> list[dict[str, str]]:
    return [{"kind": c.kind.value, "where": c.where, "what": c.what, "text": c.text} for c in constraints]
