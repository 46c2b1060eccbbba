"""A small spec with one invariant, which `slack` breaks if there are more jobs than the limit."""

from model.language import Machine, Sort, count_, require


class Job(Sort):
    """A gang."""


def pool(jobs: int = 2, limit: int = 2, slack: int = 0) -> Machine:
    """Jobs start while fewer than ``limit + slack`` run."""
    m = Machine("pool")
    m.sort(Job, jobs)
    runs = m.variable("runs", Job, bool, init=False)

    @m.action
    def start(j: Job):
        require(~runs[j], count_(runs[k] for k in Job) < limit + slack)
        runs[j] = True

    @m.action
    def finish(j: Job):
        require(runs[j])
        runs[j] = False

    @m.always
    def limit_is_kept():  # intended
        return count_(runs[j] for j in Job) <= limit

    m.scope("crowded", "More jobs than the limit.", jobs=3)
    return m
