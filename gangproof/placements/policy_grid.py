"""Reads ``--policy``: several names, or one with a grid of options, as in ``easy:backfill=none,any:rule=best-fit``."""

import itertools
import math
import os
import re
import zlib
from collections.abc import Mapping
from typing import Final

from gangproof.inputs.objects import is_one_file
from gangproof.runtime.arguments import names_of, option_value, value_text
from gangproof.runtime.errors import UsageError
from gangproof.runtime.ranges import expanded
from reference.framework import PolicyLike, policy_names
from reference.framework.policy import PolicyName
from reference.framework.registry import EXEC

MAX_SETTINGS: Final = 1000

type PolicyWithOptions = PolicyLike | tuple[PolicyLike, Mapping[str, object]]
type Setting = tuple[PolicyLike | None, dict[str, object]]


def settings_of(policy: PolicyWithOptions | None) -> list[Setting]:
    """Return the policy with each combination of its options. In a pair, a list or a range gives several values."""
    grid: dict[str, list[object]] = {}
    if isinstance(policy, tuple):
        policy, options = policy
        grid = {name: _values_in(given) for name, given in options.items()}
    elif not isinstance(policy, str) or _is_one_name(policy):
        return [(policy, {})]
    elif "=" not in policy:
        return [(name, {}) for name in names_of(policy) or [policy]]
    else:
        policy, *assignments = re.split(r":(?=[\w.-]+=)", policy)
        for name, _, text in (each.partition("=") for each in assignments):
            for part in re.split(r"(?<!\\),", text):
                if re.match(r"\w+=", part) and not text.startswith(part):
                    raise UsageError(f"separate the options of a policy by colons, as in {policy}:{name}=...:{part}")
                grid.setdefault(name, []).extend(map(option_value, expanded(name, part.replace("\\,", ","))))
    if reserved := grid.keys() & {"cluster", "cls"}:  # these are the names of positional arguments
        raise UsageError(f"{min(reserved)!r} is not the name of an option")
    if not 1 <= (count := math.prod(map(len, grid.values()))) <= MAX_SETTINGS:
        raise UsageError(f"the options of a policy must have 1 to {MAX_SETTINGS:,} combinations, not {count:,}")
    return [(policy, dict(zip(grid, values, strict=True))) for values in itertools.product(*grid.values())]


def _values_in(given: object) -> list[object]:
    """A list of Kubernetes objects is one configuration."""
    return list(given) if isinstance(given, list | range) and not is_one_file(given) else [given]


def _is_one_name(text: str) -> bool:
    """A command, a registered name or a path may contain commas and equals signs of its own."""
    if isinstance(text, PolicyName) or text.startswith(EXEC) or text in policy_names():
        return True
    return os.path.isfile(re.sub(r":\w+$", "", text))  # noqa: PTH113 - never raises


def one_setting[P](policy: P, options: Mapping[str, object] | None) -> tuple[P | str, Mapping[str, object] | None]:
    """Return the policy of a command that runs only one, and ``options`` together with its own."""
    if not isinstance(policy, str):
        return policy, options
    (name, own), *others = settings_of(policy)
    if others:
        raise UsageError(f"`policy` {policy} names several; give one at a time, or give them to gangproof compare")
    assert isinstance(name, str)
    return name, {**(options or {}), **own} if own else options


def setting_text(options: Mapping[str, object]) -> str:
    """Return a policy's own options as on the command line."""
    return ":".join(f"{name}={option_text(name, value)}" for name, value in options.items())


def option_text(name: str, value: object) -> str:
    """A configuration in memory is too long for a label, so it gets a checksum that tells it from the others."""
    if name == "config" and (isinstance(value, Mapping) or is_one_file(value)):
        return f"<{zlib.crc32(repr(value).encode()):08x}>"
    return value_text(value)
