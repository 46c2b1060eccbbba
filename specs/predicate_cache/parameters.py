"""The editions of the predicate_cache spec, and the limits of its parameters."""

import enum

from specs._support.parameters import check_size
from specs.predicate_cache.design import Constraint, First, Workload

MAX_JOBS = 4
MAX_PODS = 8


class Edition(enum.Enum):
    """The rule for pods without a role."""

    DESIGN = "design"
    """They share errors with all others of their job that have none."""
    CURRENT = "current"
    """Since August 2024: nothing is cached for them."""


def check_parameters(
    workload: Workload,
    constraint: Constraint,
    first: First,
    jobs: int,
    workers: int,
    room: int,
    spare_nodes: int = 0,
    spare_cpu_nodes: int = 0,
) -> None:
    """Raise ValueError for an invalid size, or a choice that the workload would ignore."""
    check_size("jobs", jobs, most=MAX_JOBS)
    check_size("workers", workers, most=MAX_PODS)
    check_size("room", room, most=MAX_PODS)
    check_size("spare_nodes", spare_nodes, least=0, most=MAX_PODS)
    check_size("spare_cpu_nodes", spare_cpu_nodes, least=0, most=MAX_PODS)
    if workload is not Workload.TRAINING:
        for name, value, usual in (("constraint", constraint, Constraint.SELECTOR), ("first", first, First.ANY)):
            if value is not usual:
                raise ValueError(
                    f"{name} requires workload=training: expected {usual.value} with workload={workload.value}, "
                    f"found {value.value}"
                )
