"""Runs of the Kubernetes reference in a small scope, with the spec alongside."""

import copy
import functools
import re
from collections.abc import Hashable
from dataclasses import dataclass, field

from model.language import Machine
from model.semantics import State
from specs._support.loading import build_spec
from specs._support.walking import Call
from specs.kubernetes.conformance.binding import INTERNAL, Setup
from tests.helpers.specs.kubernetes_follower import Follower

Parameters = tuple[tuple[str, object], ...]
"""Parameters of the spec, hashable: name and value, sorted by name."""


def given(**values: object) -> Parameters:
    return tuple(sorted(values.items()))


@functools.lru_cache(maxsize=32)
def machine_for(parameters: Parameters) -> Machine:
    return build_spec("kubernetes", dict(parameters))


def offers_differ(subject: Setup, follower: Follower) -> set[Call]:
    """Return the events on which environment and spec disagree, except unbound ones and ties in activeQ."""
    offered = {call for call in subject.events() if call[0] != "decide"}
    enabled = follower.enabled()
    external = {call for call in enabled if call[0] not in INTERNAL}
    left_out = ("pop", "reject_invalid", "create_misfit")
    missing = {call for call in external - offered if call[0] not in left_out}
    waiting = set() if subject.scheduler.running else {call for call in enabled if call[0] in INTERNAL}
    return (offered - external) | missing | waiting


def play(parameters: Parameters, events: str, subject: Setup | None = None) -> list[Call]:
    """Perform the named events and return their actions. Raise AssertionError if one is not possible."""
    machine = machine_for(parameters)
    subject, follower = subject or Setup(machine), Follower(machine)
    taken: list[Call] = []
    for name, arguments in re.findall(r"(\w+)\((.*?)\)", events):
        event = (name, tuple(filter(None, arguments.split(","))))
        assert event in subject.events(), f"{event} may not happen now"
        taken += follower.follow(subject, event, subject.apply(event))
    return taken


@dataclass
class Walk:
    """Every run in a scope: the states of the spec in which the scheduler rests, and the actions taken."""

    resting: set[State] = field(default_factory=set)
    taken: set[str] = field(default_factory=set)
    pairs: int = 0


def walk(parameters: Parameters) -> Walk:
    """Visit every state of the scheduler and its environment. Raise at the first difference."""
    machine = machine_for(parameters)
    first = Setup(machine), Follower(machine)
    result = Walk()
    seen = {_fingerprint(*first)}
    waiting = [first]
    while waiting:
        subject, follower = waiting.pop()
        result.resting.add(follower.state)
        assert offers_differ(subject, follower) == set()
        for event in subject.events():
            after = subject.copy()
            alongside = copy.copy(follower)
            result.taken |= {name for name, _ in alongside.follow(after, event, after.apply(event))}
            pair = _fingerprint(after, alongside)
            if pair not in seen:
                seen.add(pair)
                waiting.append((after, alongside))
    result.pairs = len(seen)
    return result


def _fingerprint(subject: Setup, follower: Follower) -> Hashable:
    """All that decides what comes next."""
    return follower.state, subject.key()
