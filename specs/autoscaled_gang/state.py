"""The sorts, variables and helpers of the autoscaled gang spec."""

import enum
from dataclasses import dataclass

from model.language import (
    Expr,
    Machine,
    Sort,
    all_,
    among,
    first,
    implies,
    ite,
    sum_,
)
from specs.autoscaled_gang.life_cycle import (
    ACCEPTS_PLACEHOLDERS,
    GONE,
    ON_THE_WAY,
    Instance,
)
from specs.ray.design import Status


class App(Sort):
    """An application: one gang. Earlier elements are submitted earlier."""


class AppState(enum.Enum):
    """Life cycle of an application."""

    NEW = 0
    ACCEPTED = 1
    RUNNING = 2
    FINISHED = 3


class Policy(enum.Enum):
    """How the queue sorts its applications."""

    FIFO = "fifo"
    FAIR = "fair"


@dataclass
class State:
    """The parameters of `autoscaled_gang`, and the variables that they give ``m``."""

    m: Machine
    apps: int
    size: int
    instances: int
    capacity: int
    policy: Policy
    retries: int
    max_concurrent_launches: int
    kuberay: bool

    def __post_init__(self) -> None:
        self.app = self.m.variable("app", App, AppState, init=AppState.NEW)
        self.instance = self.m.variable("instance", Instance, Status, init=Status.ABSENT)
        self.placeholders = self.m.variable("placeholders", (App, Instance), range(self.size + 1), init=0)
        self.failures = self.m.variable("failures", Instance, range(self.retries + 1), init=0)

    def reserved(self, a: App) -> Expr:
        """The allocated placeholders of ``a``."""
        return sum_(self.placeholders[a, i] for i in Instance)

    def waits(self, a: App) -> Expr:
        """Submitted, and some placeholder is pending."""
        return (self.app[a] == AppState.ACCEPTED) & (self.reserved(a) < self.size)

    def demand(self) -> Expr:
        """The pending placeholders of all applications. The autoscaler ignores their order."""
        return sum_(ite(self.app[a] == AppState.ACCEPTED, self.size - self.reserved(a), 0) for a in App)

    def used(self, i: Instance) -> Expr:
        """The placeholders on ``i``."""
        return sum_(self.placeholders[a, i] for a in App)

    def gone(self, i: Instance) -> Expr:
        """Whether the record of ``i`` is free."""
        return among(self.instance[i], *GONE)

    def accepts(self, i: Instance) -> Expr:
        """Whether ``i`` takes placeholders."""
        return among(self.instance[i], *ACCEPTS_PLACEHOLDERS)

    def supply(self) -> Expr:
        """Room for placeholders, now and on the way."""
        return sum_(
            ite(self.accepts(i) | among(self.instance[i], *ON_THE_WAY), self.capacity - self.used(i), 0)
            for i in Instance
        )

    def next_by_policy(self, a: App) -> Expr:
        """Whether the queue's order lets ``a`` have a node now.

        FIFO starts an application when no earlier one waits, and finishes reserving it first. FAIR serves the
        application that holds least, with ties in any order.
        """
        if self.policy is Policy.FIFO:
            return (self.reserved(a) > 0) | first(a, self.waits)
        return all_(implies(self.waits(b), self.reserved(a) <= self.reserved(b)) for b in App)
