"""A gang that is alone on full nodes holds all their capacity. That compares a sum inside a row of another sum."""

import pytest

from model.language import Machine, Sort, all_, require, sum_
from model.parameters.family.open_family import family_of
from model.parameters.smt.solving import Deadline
from model.prove.any_size.certificate.check import Checks
from model.prove.any_size.certificate.obligations import Outline
from model.prove.any_size.certificate.queries import Level
from model.prove.certificate.check import Answer
from model.results.argument import Argument


class Job(Sort):
    pass


class Node(Sort):
    pass


def filling(jobs: int = 2, nodes: int = 2) -> Machine:
    m = Machine("filling")
    m.sort(Job, jobs)
    m.sort(Node, nodes)
    pods = m.variable("pods", (Job, Node), range(3), init=0)
    is_short = m.scalar("is_short", bool, init=False)

    @m.action
    def bind(j: Job, n: Node):
        require(sum_(pods[k, n] for k in Job) < 2)
        pods[j, n] += 1

    @m.action
    def give_up(j: Job):
        require(all_(sum_(pods[k, n] for k in Job) >= 2 for n in Node))
        require(all_((k == j) | (pods[k, n] == 0) for k in Job for n in Node))
        is_short.next = sum_(pods[j, n] for n in Node) < sum_(2 for _ in Node)

    @m.always
    def holds_everything():
        return ~is_short

    return m


@pytest.mark.extended
def test_a_gang_alone_on_full_nodes_holds_everything() -> None:
    family = family_of(filling, {"jobs": 2, "nodes": 2})
    checks = Checks(family, Outline({"holds_everything": Argument()}, ()), Deadline(None))
    assert checks.solve().answer is Answer.VERIFIED
    assert Level.INNER_SUMS in {query.strategy.level for query in checks.queries}
