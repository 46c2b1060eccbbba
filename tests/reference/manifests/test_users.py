"""Limits of users and groups in queues.yaml, and the user of an application."""

from collections.abc import Callable
from pathlib import Path

import pytest

from reference.cluster import NOBODY, Limit, Resources, User
from reference.manifests import LoadResult, ManifestError, load
from reference.manifests.native.write import to_native
from tests.helpers.reference.objects import YUNIKORN, gang, node, pod

Load = Callable[..., LoadResult]
INFO = YUNIKORN + "user.info"
ANN = {INFO: '{"user": "ann", "groups": ["ml", "ops"]}'}
TWO = "{users: ['*'], maxapplications: 2}"


def queues(partition: str = "", root: str = "", leaf: str = "") -> str:
    below = f"[{{name: default, limits: [{leaf}]}}]"
    return f"partitions: [{{limits: [{partition}], queues: [{{name: root, limits: [{root}], queues: {below}}}]}}]"


@pytest.mark.parametrize(("partition", "root"), [(TWO, ""), ("", TWO), (TWO, TWO)])
def test_limits_are_read_and_written(load_objects: Load, write: Callable[..., Path], partition: str, root: str) -> None:
    leaf = "{limit: x, users: ['idp/a#b'], groups: [ml, '*'], maxresources: {vcore: 5}, maxapplications: 1}"
    pods = gang(annotations=ANN), pod("p", "web", node="n1", annotations=ANN)
    result = load_objects(node(), *pods, queues=queues(partition, root, leaf))
    assert result.warnings == ()
    assert [queue.limits for queue in result.cluster.queues] == [
        (Limit(("*",), applications=2),),
        (Limit(("idp/a#b",), ("ml", "*"), Resources(vcore=5000), 1),),
    ]
    assert load(write("native.json", to_native(result.cluster))).cluster == result.cluster


@pytest.mark.parametrize(
    ("text", "where", "says"),
    [
        (queues(TWO, "{users: [ann], maxapplications: 2}"), "limits", "limits of the root queue differ"),
        (queues(TWO, leaf="{users: [ann], maxapplications: 3}"), "maxapplications", "must be 1 to 2"),
        (queues(TWO, leaf="{users: [ann], maxresources: {vcore: 1}}"), "limits[0]", "must be 1 to 2"),
        (
            queues("", "{groups: [ml], maxresources: {vcore: 1}}", "{groups: [ml], maxresources: {vcore: 2}}"),
            "maxresources",
            "the limit of group 'ml'",
        ),
    ],
)
def test_limits_that_yunikorn_refuses(refuse: Callable[..., ManifestError], text: str, where: str, says: str) -> None:
    error = refuse(node(), gang(), queues=text)
    assert error.where.endswith(where)
    assert says in str(error)


@pytest.mark.parametrize(
    ("info", "label", "user", "warnings"),
    [
        (ANN[INFO], "bob", User("ann", ("ml", "ops")), 0),
        ('{"User": "ann", "groups": null}', "", User("ann", ("ann",)), 0),
        ('{"groups": ["ml"]}', "bob", User("nobody", ("ml",)), 0),
        ("", "bob", User("bob", ("bob",)), 0),
        ("", "", NOBODY, 0),
        ("ann", "bob", NOBODY, 1),
        ('{"user": "ann", "groups": "ml"}', "", NOBODY, 1),
    ],
)
def test_the_user_of_a_pod(load_objects: Load, info: str, label: str, user: User, warnings: int) -> None:
    first = gang(annotations={INFO: info})
    first["metadata"]["labels"][YUNIKORN + "username"] = label
    result = load_objects(node(), first, queues=queues())
    assert (result.cluster.applications[0].user, len(result.warnings)) == (user, warnings)


def test_all_pods_count_for_the_user_of_the_oldest(load_objects: Load) -> None:
    later = pod("executor", "spark", node="n1", created="2026-01-02T00:00:00Z", annotations={INFO: '{"user": "sa"}'})
    driver = pod("driver", "spark", node="n1", created="2026-01-01T00:00:00Z", annotations=ANN)
    cluster = load_objects(node(), later, driver, pod("waits", "spark")).cluster
    assert [p.user.name for p in cluster.running] + [a.user.name for a in cluster.applications] == ["ann"] * 3
