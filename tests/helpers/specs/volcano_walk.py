"""Runs of Volcano's reference in a small scope, with the spec alongside."""

import functools
from collections.abc import Callable
from typing import Any

from gangproof.designs.drivers.reference.volcano_events import Environment, Move
from model.language import Machine
from specs._support.loading import build_spec
from specs.volcano import Edition, Layout
from tests.helpers.specs.volcano_follower import Follower

Parameters = tuple[tuple[str, object], ...]


@functools.lru_cache(maxsize=64)
def machine_for(given: Parameters) -> Machine:
    """One machine per parameter set."""
    kinds: dict[str, Callable[[Any], object]] = {"edition": Edition, "layout": Layout}
    return build_spec("volcano", {name: kinds.get(name, lambda v: v)(value) for name, value in given})


class Walk(Environment):
    """The same with a follower, for scripted and exhaustive runs."""

    def __init__(self, given: Parameters) -> None:
        super().__init__(machine_for(given))
        self.follower = Follower(self.machine, self.subject, self.scheduler)

    def session(self) -> None:
        self.scheduler.run_session()
        assert self.scheduler.check_invariants() == []

    def take(self, move: Move) -> None:
        self.follower.follow(self.apply(move))
        assert self.scheduler.check_invariants() == []
