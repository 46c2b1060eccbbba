"""User and group limits: the current YuniKorn obeys them, and the validator agrees independently."""

import random
from dataclasses import replace

import pytest
from hypothesis import given, settings

from reference.cluster import Assignment, Cluster, Limit, Placement, Queue, QueueTree, RunningPod, User
from reference.schedulers import schedule
from reference.validate import Rule, validate
from tests.helpers.reference.all_policies import SUPPORTED_FEATURES
from tests.helpers.reference.rich_clusters import rich_clusters
from tests.helpers.reference.tiny_clusters import cluster, gang, units
from tests.helpers.samples import example_count

pytestmark = pytest.mark.extended

POLICY = "yunikorn-current"
ANN, BOB, EVE, JOE = User("ann", ("ml", "ops")), User("bob", ("ops",)), User("eve", ("web",)), User("joe")
ONE = units(1)


def question(root: list[Limit], leaf: list[Limit], users: list[User]) -> Cluster:
    """A gang of one unit for each of ``users``, named 0, 1, ...; only limits are in the way."""
    queues = Queue("root", limits=tuple(root), children=(Queue("root.a", limits=tuple(leaf)), Queue("root.ab")))
    gangs = (replace(gang(str(i), "root.a", 1, submitted=i), user=user) for i, user in enumerate(users))
    return cluster([99], QueueTree(queues), *gangs)


def pending(asked: Cluster) -> dict[str, str]:
    """Return the pending gangs. The placement must be valid, and invalid with any one gang more."""
    found = schedule(asked, POLICY).placement
    assert validate(asked, found) == []
    for name, why in found.pending.items():
        more = tuple(sorted([*found.admitted, name]))
        others = {each: "waits" for each in found.pending if each != name}
        broken = validate(asked, Placement(tuple(Assignment(each, "g0", "n0", 1) for each in more), more, others))
        assert {each.rule for each in broken} == {Rule.USER_LIMIT}
        assert any(each.where.partition(" in ")[0] in why for each in broken)
    return dict(found.pending)


@pytest.mark.parametrize(
    ("root", "leaf", "users", "says"),
    [
        ([], [Limit(("*",), (), ONE)], [ANN, BOB, ANN], "limit of user ann in queue root.a: the user"),
        ([], [Limit(("ann",), (), units(2)), Limit(("*",), (), ONE)], [ANN, ANN, BOB, BOB], "user bob"),
        ([Limit(("ann",), applications=1)], [], [BOB, BOB, ANN, ANN], "ann has reached maxapplications 1"),
        ([], [Limit((), ("ops", "ml"), ONE)], [ANN, EVE, BOB], "group ops"),
        ([Limit((), ("ops",), ONE)], [Limit((), ("ml",), ONE)], [ANN, BOB, BOB], "group ops in queue root:"),
        ([], [Limit((), ("ml", "*"), ONE)], [ANN, BOB, JOE, EVE], "group *"),
    ],
    ids=["each user", "named before *", "parent", "first group", "one group only", "group * is shared"],
)
def test_only_the_last_gang_waits(root: list[Limit], leaf: list[Limit], users: list[User], says: str) -> None:
    ((name, why),) = pending(question(root, leaf, users)).items()
    assert int(name) == len(users) - 1
    assert says in why


def test_scheduler_and_validator_agree_beside_running_pods() -> None:
    chance, everyone = random.Random(1), [ANN, BOB, EVE, JOE]
    named = [Limit(users=(n,)) for n in ("ann", "bob", "*")] + [Limit(groups=(n,)) for n in ("ml", "ops", "*")]

    def limits() -> list[Limit]:
        some = chance.sample(named, chance.randrange(4))
        return [replace(each, resources=units(chance.randrange(4)), applications=chance.randrange(4)) for each in some]

    decided_by_pods = 0
    for _ in range(80):
        asked = question(limits(), limits(), chance.choices(everyone, k=5))
        pods = tuple(
            RunningPod(f"p{i}", "n0", chance.choice(["root.a", "root.ab"]), ONE, chance.choice(["", "x"]), user=user)
            for i, user in enumerate(chance.choices(everyone, k=3))
        )
        decided_by_pods += pending(asked).keys() != pending(replace(asked, running=pods)).keys()
    assert decided_by_pods >= 10


@settings(max_examples=example_count(80, full=3000))
@given(rich_clusters(SUPPORTED_FEATURES[POLICY], max_apps=5))
def test_many_random_placements_are_valid(asked: Cluster) -> None:
    assert validate(asked, schedule(asked, POLICY).placement) == []
