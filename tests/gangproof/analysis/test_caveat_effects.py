"""A caveat's effects decide what it puts in doubt. Its subject does so only in files that have no effects."""

import json
from dataclasses import replace

import pytest

from gangproof.analysis.support import Support
from gangproof.output.json_views import plain
from reference.cluster import Application, Caveat, Cluster, Effect, Node, Queue, QueueTree, Resources, TaskGroup
from reference.errors import InputError
from reference.manifests import load, to_native

CPU = Resources({"vcore": 1000})
CLUSTER = Cluster(
    nodes=(Node("n", CPU),),
    queues=QueueTree(Queue("root", children=(Queue("root.a"),))),
    applications=(Application("job", "root.a", (TaskGroup("all", 1, CPU),)),),
)


def stored(tmp_path, document):
    path = tmp_path / "cluster.json"
    path.write_text(json.dumps(document))
    return load([path]).cluster.caveats


def test_a_caveat_blocks_unless_it_says_otherwise():
    assert Support(CLUSTER, [Caveat("affinity", "why", "job")]).against_start("job") == "why"
    evicting = Support(CLUSTER, [Caveat("anything", "why", effects=Effect.EVICTS)])
    assert (evicting.against_start("job"), list(evicting.eviction_doubts())) == (None, ["why"])


def test_one_effect_does_not_hide_another():
    both = Support(CLUSTER, [Caveat("x", "why", effects=Effect.BLOCKS | Effect.BLOCKS_LATER | Effect.TERMINATES)])
    assert both.against_start("job", at_once=True) == "why"
    assert both.may_stay_pending("job")


def test_effects_change_neither_equality_nor_answers_in_json():
    one, other = Caveat("a", "b", "c"), Caveat("a", "b", "c", effects=Effect.NONE)
    assert len({one, other}) == 1
    assert not other < one
    assert plain(other) == {"subject": "a", "text": "b", "gang": "c"}


@pytest.mark.parametrize("omit_defaults", [False, True])
def test_a_file_keeps_every_effect(tmp_path, omit_defaults):
    effects = [Effect.NONE, *Effect, Effect.BLOCKS | Effect.EVICTS]
    caveats = tuple(Caveat("affinity", str(each.value), effects=each) for each in effects)
    read = stored(tmp_path, to_native(replace(CLUSTER, caveats=caveats), omit_defaults=omit_defaults))
    assert {each.text: each.effects for each in read} == {each.text: each.effects for each in caveats}


@pytest.mark.parametrize(
    ("subject", "blocks", "evicts"),
    [
        ("affinity", False, False),
        ("PriorityClass high", False, False),
        ("tolerationSeconds", False, True),
        ("action shuffle", True, True),
        ("plugin task-topology", False, False),
        ("plugin other", True, False),
        ("spec.resourceClaims", True, False),
    ],
)
def test_a_file_without_effects_means_what_it_did(tmp_path, subject, blocks, evicts):
    support = Support(CLUSTER, stored(tmp_path, to_native(CLUSTER) | {"caveats": [{"subject": subject, "text": "t"}]}))
    assert (bool(support.against_start("job")), any(support.eviction_doubts())) == (blocks, evicts)


def test_an_unknown_effect_is_refused(tmp_path):
    with pytest.raises(InputError, match="blocks"):
        stored(tmp_path, to_native(CLUSTER) | {"caveats": [{"subject": "a", "text": "t", "effects": ["block"]}]})
