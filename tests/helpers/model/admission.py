"""One gang at a time is admitted under a quota, and then takes its pods one by one."""

from model.language import Machine, Sort, all_, by_size, require, sum_


class Job(Sort):
    """A gang."""


def design(jobs: int = 2, size: int | tuple[int, ...] = 2, quota: int = 4, *, swaps_early: bool = False) -> Machine:
    """With ``swaps_early``, an admitted gang holds both placeholders and pods."""
    m = Machine("admission")
    m.sort(Job, jobs)
    need = m.constant("size", Job, size)
    count = by_size(lambda: range(quota + 2))
    admitted = m.variable("admitted", Job, bool, init=False)
    held = m.variable("placeholders", Job, count, init=0)
    pods = m.variable("pods", Job, count, init=0)

    def used():
        return sum_(held[j] + pods[j] for j in Job)

    @m.action
    def admit(j: Job):
        require(all_(~admitted[k] for k in Job), held[j] + pods[j] == 0, need[j] <= quota - used())
        admitted[j] = True

    @m.action
    def reserve(j: Job):
        require(admitted[j], held[j] + pods[j] < need[j])
        held[j] += 1

    @m.action
    def start(j: Job):
        require(admitted[j], held[j] + pods[j] == need[j])
        admitted[j] = False

    @m.action
    def swap(j: Job):
        require(held[j] > 0, ~admitted[j] | swaps_early)
        held[j] -= 1
        pods[j] += 1

    @m.always
    def within_quota():
        return used() <= quota

    return m
