"""A small spec whose parameters the tests of `--any` pass on in many ways."""

from typing import Any

from model.language import Machine, Sort, by_size, require, sum_


class Job(Sort):
    """A gang."""


def pool(jobs: Any, size: Any, quota: Any, limit: Any = None) -> Machine:
    """Gangs take pods while fewer than ``limit`` are in use, which should be the quota."""
    m = Machine("pool")
    m.sort(Job, jobs)
    need = m.constant("size", Job, size)
    held = m.variable("held", Job, by_size(lambda: range(quota + 2)), init=0)

    @m.action
    def take(j: Job) -> None:
        require(held[j] < need[j], sum_(held[k] for k in Job) < (quota if limit is None else limit))
        held[j] += 1

    @m.always
    def within_quota() -> Any:
        return sum_(held[j] for j in Job) <= quota

    return m


def rejecting(is_rejected: Any) -> None:
    if is_rejected:
        raise ValueError("rejected")
