"""``gangproof slice``: whether a spec's slice, the machine that proofs about any size speak of, is one at this size."""

from __future__ import annotations

import textwrap
from typing import TYPE_CHECKING

import click

from gangproof.commands.terminal import Bar, print_json
from gangproof.render.text import WIDTH, table

if TYPE_CHECKING:
    from model.language import Machine
    from specs._support.slices import Slice
    from specs._support.slices.check import SliceReport


@click.command("slice")
@click.argument("spec")
@click.argument("parameters", nargs=-1, metavar="[NAME=VALUE]...")
@click.option(
    "--max-states",
    type=click.IntRange(min=1),
    default=2_000_000,
    show_default=True,
    help="Reject a spec with more states.",
)
@click.option("--json", "as_json", is_flag=True, help="Print JSON.")
def command(spec: str, parameters: tuple[str, ...], max_states: int, as_json: bool) -> int:
    """Check that a bundled spec refines its abstraction, called its slice.

    `gangproof prove --any-size` proves properties of the slice. They carry over to SPEC if every step of SPEC is a step
    of the slice or leaves the slice's state unchanged. This command checks that at the given sizes. It also proves that
    the slice's properties imply those of SPEC, and reports bad input if they do not.

    Other commands accept the slice as SPEC:slice, as in `gangproof check yunikorn:slice`.

    Exit status: 0 refines, 1 a step does not refine, 2 bad input.
    """
    from specs._support.loading import load_sliced
    from specs._support.slices.check import compare

    slice_, full, small = load_sliced(spec, parameters)
    with Bar() as bar:
        report = compare(slice_, full, small, max_states=max_states, progress=bar.update)
    if as_json:
        print_json(
            {
                "spec": full.name,
                "parameters": dict(full.parameters),
                "slice": small.name,
                "slice_parameters": dict(small.parameters),
                "verdict": "slice" if report.is_slice else "no slice",
                **report.to_json(),
                "follows": {name: list(others) for name, others in slice_.follows.items()},
                "removed": dict(slice_.removed),
            }
        )
    else:
        click.echo(_text(slice_, full, small, report))
    return 0 if report.is_slice else 1


def _text(slice_: Slice, full: Machine, small: Machine, report: SliceReport) -> str:
    scope = " ".join(f"{name}={value}" for name, value in small.parameters.items())
    if report.first_bad is not None:
        return f"{_filled(f'NO SLICE of {full.name}: {small.name} {scope}')}\n\n{report.first_bad.text}"
    claims = [p.name for p in full.properties if p.name in slice_.follows]
    names = [*(v.name for v in full.variables), *(a.name for a in full.actions)]
    counts = (
        f"All {report.steps:,} steps compared; {report.stutters:,} change nothing that the slice sees. "
        f"{report.states:,} states, {report.slice_states:,} for the slice."
    )
    lines = [
        _filled(f"A SLICE of {full.name}: {small.name} {scope}"),
        _filled(counts),
        "",
        table(("action", "in the slice"), [(name, ", ".join(seen)) for name, seen in report.seen_as.items()], WIDTH),
        "",
        table(("property", "follows in the slice from"), [(n, ", ".join(slice_.follows[n])) for n in claims], WIDTH),
        "",
        table(("left out", "because"), [(n, slice_.removed[n]) for n in names if n in slice_.removed], WIDTH),
    ]
    return "\n".join(lines)


def _filled(text: str) -> str:
    return textwrap.fill(text, WIDTH, subsequent_indent="  ")
