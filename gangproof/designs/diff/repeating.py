"""The command that compares two specs at one set of a larger search."""

import shlex
from collections.abc import Mapping, Sequence

from gangproof.designs.diff.sides import Side, as_given
from gangproof.designs.repeating import python_text
from gangproof.runtime.arguments import value_text


def diff_command(
    sides: Sequence[Side], names: Sequence[str] = (), *, shown: str | None = None, is_new_alone: bool = False
) -> str:
    """The plain `diff` of the properties ``names``, or a `check` if the old spec rejects the set.

    It has the run of the property ``shown``. Specs that were given as functions get a call in Python.
    """
    verb = "check" if is_new_alone else "diff"
    places = (0, 1) if len(sides) == 2 else (1,)  # a single side is the new spec
    arguments = [_argument(side, place) for side, place in zip(sides, places, strict=True)]
    if is_new_alone:
        sides, arguments = sides[-1:], arguments[-1:]
    values = [side.given for side in sides]
    shared = {name: value for own in values for name, value in own.items() if _is_shared(name, value, sides, values)}
    per_side = {
        role: {name: value for name, value in given.items() if name not in shared}
        for role, given in zip(("old", "new"), values, strict=False)
    }
    # With parameters for one side, a single spec is compared with itself.
    if any(per_side.values()) and sides[0].spec == sides[-1].spec:
        sides, arguments = sides[:1], arguments[:1]
    if all(isinstance(side.spec, str) for side in sides):
        command = [as_given(side.spec) for side in sides]
        command += [f"{name}={value_text(value)}" for name, value in shared.items()]
        for role, given in per_side.items():
            command += [word for name, value in given.items() for word in (f"--{role}", f"{name}={value_text(value)}")]
        command += ["--only", ",".join(names)] if names else []
        command += ["--property", shown] if shown else []
        return shlex.join(["gangproof", verb, *command])
    arguments += [f"{name}={python_text(value)}" for name, value in shared.items()]
    for role, given in per_side.items():
        if items := ", ".join(f"{name!r}: {python_text(value)}" for name, value in given.items()):
            arguments.append(f"{role}_parameters={{{items}}}")
    if names:
        arguments.append(f"only={list(names)!r}")
    call = f"gangproof.{verb}({', '.join(arguments)})"
    if shown is None:
        return call
    return f"{call}[{shown!r}]" if is_new_alone else f"print({call}.text({shown!r}))"


def _argument(side: Side, place: int) -> str:
    """A machine may have the name of the function that built it, but that function would take the new values."""
    if side.instance is None:
        return f"result.machines[{place}]"
    return repr(side.spec) if isinstance(side.spec, str) else as_given(side.spec)


def _is_shared(name: str, value: object, sides: Sequence[Side], values: Sequence[Mapping[str, object]]) -> bool:
    """Whether each side that has the parameter ``name`` gets this ``value``."""
    having = [given for side, given in zip(sides, values, strict=True) if name in side.accepts]
    return all(name in given and given[name] == value for given in having)
