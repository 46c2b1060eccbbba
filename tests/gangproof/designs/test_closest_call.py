"""A property may be content with any of many calls. The answer explains the closest one, and not the first."""

import gangproof
from model.language import Machine, Sort, any_, require


class Job(Sort):
    """A job."""


def only_the_last_job_waits() -> Machine:
    m = Machine("queue")
    m.sort(Job, 7, ordered=True)
    waits = m.variable("waits", Job, bool, init=False)
    used = m.scalar("used", range(3), init=2)
    size = m.constant("size", Job, (9, 9, 9, 9, 9, 9, 1))

    @m.action
    def submit(j: Job) -> None:
        require(size[j] == 1, ~waits[j])
        waits[j] = True

    @m.action
    def start(j: Job) -> None:
        require(is_waiting=waits[j], fits=used + size[j] <= 2)
        waits[j] = False

    @m.always
    def some_job_can_start():
        return ~any_(waits[j] for j in Job) | any_(m.enabled(start, j) for j in Job)

    return m


def test_the_call_that_only_a_decision_stops_is_explained():
    text = str(gangproof.check(only_the_last_job_waits, only=["some_job_can_start"]))
    assert "start(job7) cannot happen" in text
    assert "start(job1) cannot happen" not in text
