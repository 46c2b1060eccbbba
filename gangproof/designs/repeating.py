"""The commands that an answer suggests: to find a violation again, and to cover every value."""

import inspect
import shlex
from collections.abc import Mapping, Sequence
from dataclasses import replace

from gangproof.designs.specs import Instance
from gangproof.runtime.arguments import value_text
from gangproof.runtime.errors import UserError
from model.language.terms.parameters import takes_any_keyword
from model.results.claimed import Claimed, SearchElsewhere
from model.results.main_properties import provable, theorem_of, why_unprovable
from model.results.proof import Proof
from model.results.verdict import Verdict
from specs._support.families import SpecFamily
from specs._support.proved_design import for_any_values


def with_commands(proof: Proof, instance: Instance, family: SpecFamily) -> Proof:
    """Return ``proof`` with its commands. An auxiliary invariant gets none, because only the prover reads it."""
    auxiliary = {claim.name for claim in family.machine.auxiliaries}

    # A function with **sizes may compute a default from the other parameters, so its command names all open values.
    is_forwarding = takes_any_keyword(inspect.unwrap(instance.written))
    opened = {name: value for name, value in family.parameters.items() if is_forwarding and name in family.any_values}

    def with_command(claimed: Claimed) -> Claimed:
        name = claimed.verdict.name
        if claimed.found_by is None or name in auxiliary:
            return claimed
        return replace(claimed, command=_command(instance, opened, claimed.found_by, name))

    return replace(proof, claimed=tuple(map(with_command, proof.claimed)))


def command_for_any_values(instance: Instance, only: Sequence[str]) -> str:
    """Return how to repeat a proof with a bare ``--any``, or nothing if that would be refused."""
    if not instance.machine.parameters:
        return ""
    try:
        machine = for_any_values(instance, ()).machine
    except UserError:
        return ""
    if why_unprovable(machine):
        return ""
    if not (set(provable(machine.with_auxiliary())).issuperset(only) and (only or theorem_of(machine))):
        return ""
    if not isinstance(instance.spec, str):
        return "any_values=True"
    selection = ["--only", ",".join(only)] if only else []
    return shlex.join(["gangproof", "prove", *instance.arguments, "--any", *selection])


def command_for_draws(instance: Instance, only: Sequence[str], draws: int) -> str:
    """Return the `check` of the properties ``only`` in so many drawn sets."""
    selection = {"only": ",".join(only)} if only else {}
    return _call("check", instance, instance.values, {"draws": draws, **selection})


def command_for_ranges(instance: Instance, only: Sequence[str], ranges: Mapping[str, str]) -> str:
    """Return the `check` of the properties ``only`` in these ``ranges``, which are texts such as ``1..3``."""
    return _call("check", instance, {**instance.values, **ranges}, {"only": ",".join(only)})


def check_command(instance: Instance, verdict: Verdict, shown: str | None = None) -> str:
    """Return the plain `check` of ``instance`` that gives ``verdict``, with the trace of the property ``shown``."""
    options: dict[str, object] = (
        {"only": ",".join(dict.fromkeys(verdict.selection.names))} if verdict.selection.names else {}
    )
    if not verdict.coverage.complete and verdict.coverage.distinct_states:
        options["max_states"] = verdict.coverage.distinct_states
    call = _call("check", instance, instance.values, options)
    return call if shown is None else _showing(call, instance, shown)


def trace_commands(spec: object, verdict: Verdict) -> dict[str, str]:
    """Return for each property with a trace the plain `check` that shows it. A machine is called by its name."""
    commands = {}
    for result in (result for result in verdict.properties if result.trace is not None):
        part, is_leading = verdict.scope_of(result), result == verdict.leading_violation
        if not isinstance(spec, Instance):
            commands[result.name] = f"gangproof.check({verdict.spec})[{result.name!r}]"
        elif part is None:
            commands[result.name] = check_command(spec, verdict, None if is_leading else result.name)
        elif part.command and is_leading:
            commands[result.name] = part.command
        else:
            changed = part.verdict.changed_parameters.items()
            values = {name: tuple(value) if isinstance(value, list) else value for name, value in changed}
            commands[result.name] = _showing(_call("check", spec, values, {}), spec, result.name)
    return commands


def _command(instance: Instance, opened: Mapping[str, object], search: SearchElsewhere, name: str) -> str:
    values = {**instance.values, **opened, **search.parameters}
    verb, options = "check", {} if search.is_complete else {"max_states": search.states}
    if search.walks:
        verb, options = "simulate", {"walks": search.walks, "steps": search.steps}
    return _showing(_call(verb, instance, values, options), instance, name)


def _showing(call: str, instance: Instance, name: str) -> str:
    return f"{call} --property {shlex.quote(name)}" if isinstance(instance.spec, str) else f"{call}[{name!r}]"


def _call(verb: str, instance: Instance, values: Mapping[str, object], options: Mapping[str, object]) -> str:
    """A spec that was given as a function gets a call in Python."""
    # A function cannot be quoted. Without it the command is still right, because its values meet the assumption.
    if verb != "simulate" and instance.restriction and instance.restriction.assumption.function is None:
        options = {**options, "assume": instance.assumption}
    if not isinstance(instance.spec, str):
        keywords = [f"{key}={python_text(value)}" for key, value in {**values, **options}.items()]
        return f"gangproof.{verb}({', '.join([instance.name, *keywords])})"
    arguments = ["gangproof", verb, instance.name, *(f"{key}={value_text(value)}" for key, value in values.items())]
    for option, value in options.items():
        arguments += [f"--{option.replace('_', '-')}", str(value)]
    return shlex.join(arguments)


def python_text(value: object) -> str:
    """A member of an enum may be given by its text, which needs no import."""
    return repr(value if isinstance(value, int | tuple) else value_text(value))
