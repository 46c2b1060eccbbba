"""``gangproof prove``: what holds in runs of any length, with Z3."""

from __future__ import annotations

import signal
from pathlib import Path

import click
from click.core import ParameterSource

from gangproof.ci.options import Reports, with_reports
from gangproof.ci.suites import of_proof
from gangproof.commands.terminal import Bar, Interrupts, print_json, warn
from gangproof.sizes import Seconds
from model.limits import LENGTH, LONGEST_K, MOST_ATOMS, MOST_K, SAMPLES


@click.command("prove")
@click.argument("spec")
@click.argument("parameters", nargs=-1, metavar="[NAME=VALUE]...")
@click.option("--property", "only", metavar="NAME", multiple=True, help="Prove only this property; may be repeated.")
@click.option(
    "--method",
    type=click.Choice(["induction", "spacer"]),
    default="induction",
    show_default=True,
    help="Use k-induction with lemmas, or z3's Horn clause engine.",
)
@click.option(
    "--k",
    "most_k",
    type=click.IntRange(1, LONGEST_K),
    default=MOST_K,
    show_default=True,
    help="Maximum induction depth to try.",
)
@click.option(
    "--max-k",
    type=click.IntRange(1, LONGEST_K),
    default=MOST_K,
    show_default=True,
    help="Maximum accepted induction depth.",
)
@click.option(
    "--max-atoms",
    type=click.IntRange(0, 10**6),
    default=MOST_ATOMS,
    show_default=True,
    help="Maximum accepted number of comparisons in an invariant.",
)
@click.option(
    "--length",
    type=click.IntRange(0, 1000),
    default=LENGTH,
    show_default=True,
    help="Maximum length of the runs that are searched for counterexamples.",
)
@click.option("--strengthen/--no-strengthen", default=True, show_default=True, help="Infer lemmas if induction fails.")
@click.option(
    "--samples",
    type=click.IntRange(1, 10**7),
    default=SAMPLES,
    show_default=True,
    help="Maximum number of states to infer lemmas from.",
)
@click.option(
    "--any-size",
    is_flag=True,
    help="Prove for any number of elements of each sort. yunikorn, kubernetes and volcano use their slices.",
)
@click.option("--time-limit", type=Seconds(), help="Stop with UNKNOWN after this many seconds.")
@click.option(
    "--certificate",
    metavar="FILE",
    type=click.Path(dir_okay=False, path_type=Path),
    help="Write an SMT-LIB proof certificate. See `gangproof verify-certificate`.",
)
@click.option("--json", "as_json", is_flag=True, help="Print JSON.")
@with_reports
def command(
    spec: str,
    parameters: tuple[str, ...],
    only: tuple[str, ...],
    method: str,
    most_k: int,
    max_k: int,
    max_atoms: int,
    length: int,
    strengthen: bool,
    samples: int,
    any_size: bool,
    time_limit: float | None,
    certificate: Path | None,
    as_json: bool,
    reports: Reports,
) -> int:
    """Prove the safety properties of SPEC for runs of any length.

    SPEC is a name from `gangproof list`, or FILE.py:FUNCTION.

    Properties of kind always and step, and the built-in ones, are proved by k-induction, with inferred lemmas if
    needed. Short runs are searched for a shortest counterexample to the rest. Use `gangproof check` for liveness and
    reachability. A property is vacuous if its premise is proved never to hold. Ctrl-C prints the results so far.

    A proof that exceeds --max-k or --max-atoms is reported as unknown, with its size. Lemmas and supporting properties
    count towards --max-atoms, and a quantified comparison counts once.

    --any-size uses one induction step and tracks sums as counters. Size parameters then only set where counterexamples
    and lemmas are searched. If SPEC has a slice (an abstraction), the slice is proved, and refinement is checked at the
    given sizes only.

    --method spacer gets invariants from z3's Horn clause engine and checks them again. --k, --strengthen and --samples
    apply only to induction.

    Exit status: 0 holds, 1 violated, 2 bad input, 3 unknown, 4 vacuous.
    """
    from gangproof.names import known_property
    from gangproof.render.proof import assumed, proof_text
    from model.proof import Method
    from model.prove import prove
    from model.prove.needs import Limits
    from specs._support.loading import load_spec

    if any_size:
        return _any_size(spec, parameters, only, samples, time_limit, as_json, reports)
    if ParameterSource.COMMANDLINE is click.get_current_context().get_parameter_source("max_k"):
        most_k = max(most_k, max_k)
    machine = load_spec(spec, parameters)
    for name in only:
        known_property(machine, name)
    if certificate is not None:
        from model.prove.certificate.making import may_be_written, write_certificate

        may_be_written(certificate)
    # SIGTERM ends it as usual: the solver hears of Ctrl-C only.
    with Bar() as bar, Interrupts(signal.SIGINT) as interrupts:
        proof = prove(
            machine,
            properties=only,
            most_k=most_k,
            length=length,
            strengthen=strengthen,
            samples=samples,
            time_limit=time_limit,
            progress=bar.show,
            method=Method.SPACER if method == "spacer" else Method.INDUCTION,
            stop=interrupts.stop,
            limits=Limits(max_k, max_atoms),
        )
    if as_json:
        print_json({**proof.to_json(), "slice": None})
    else:
        click.echo(proof_text(machine, proof))
    if only and proof.outcome.exit_status == 0:
        warn(assumed(only))
    reports.write(lambda: of_proof([spec, *parameters], machine, proof))
    if certificate is not None:
        written = write_certificate(machine, proof, certificate)
        if written is None:
            warn([f"nothing is proved by induction, so {certificate} is not written"])
        else:
            click.echo(
                f"certificate of {len(written.claims)} of {len(proof.claimed)} properties: {certificate}", err=True
            )
    return proof.outcome.exit_status


def _any_size(
    spec: str,
    parameters: tuple[str, ...],
    only: tuple[str, ...],
    samples: int,
    time_limit: float | None,
    as_json: bool,
    reports: Reports,
) -> int:
    from gangproof.names import known_property
    from gangproof.render.any_size import any_size_text, slice_json, without_slice
    from gangproof.render.proof import assumed
    from model.prove.any_size import SAMPLES as SAMPLES_OF_EACH
    from model.prove.any_size import prove_any_size
    from model.prove.solving import INTERRUPTED, Deadline, OutOfTime
    from specs._support.families import load_family

    def given(name: str) -> bool:
        return click.get_current_context().get_parameter_source(name) is ParameterSource.COMMANDLINE

    for name in ("most_k", "max_k", "max_atoms", "length", "strengthen", "method", "certificate"):
        if given(name):
            option = {"most_k": "--k"}.get(name, f"--{name.replace('_', '-')}")
            if name == "certificate":
                raise click.UsageError(
                    "--certificate cannot be combined with --any-size: a certificate covers one size"
                )
            raise click.UsageError(f"{option} cannot be combined with --any-size, which uses one induction step")
    family = load_family(spec, parameters)
    for name in only:
        known_property(family.machine, name)
    ended = False
    with Bar() as bar, Interrupts(signal.SIGINT) as interrupts:
        deadline, report, why = Deadline(time_limit, lambda: ended or interrupts.stop()), None, None
        try:
            report = family.compare(bar.update, deadline)
        except OutOfTime as out:
            why = str(out)
            ended = why == INTERRUPTED  # which z3 may have been told alone
        proof = prove_any_size(
            family.build,
            family.parameters,
            properties=only,
            samples=samples if given("samples") else SAMPLES_OF_EACH,
            progress=bar.show,
            deadline=deadline,
        )
    if why is not None:
        proof = without_slice(proof, f"refinement was not checked: {why}")
    elif report is not None and not report.is_slice:
        proof = without_slice(proof)
    if as_json:
        print_json({**proof.to_json(), "slice": slice_json(family, report)})
    else:
        click.echo(any_size_text(family, report, proof))
    if only and proof.outcome.exit_status == 0:
        warn(assumed(only))
    reports.write(lambda: of_proof([spec, *parameters, "--any-size"], family.machine, proof))
    return proof.outcome.exit_status
