"""Gangs are found and shown by the names that users gave to their workloads."""

import html
import json
from pathlib import Path

import pytest

import gangproof
from gangproof.cli import run
from gangproof.runtime.display_names import DisplayNames
from reference.cluster import Placement

GROUP = "podgroup-61a314c7"
SPEC = {"schedulerName": "volcano", "restartPolicy": "Never", "containers": [{"resources": {"requests": {"cpu": 6}}}]}


def stored(version, kind, name, owner=None, annotations=None, **parts):
    metadata = {"name": name, "namespace": "ml", "uid": name, "annotations": annotations}
    metadata["ownerReferences"] = [dict(zip(("kind", "name"), owner, strict=True))] if owner else []
    return {"apiVersion": version, "kind": kind, "metadata": metadata, **parts}


def pod(name, **spec):
    group = {"scheduling.k8s.io/group-name": GROUP}
    return stored("v1", "Pod", name, ("Job", "nightly-1"), group, spec=SPEC | spec, status={})


@pytest.fixture
def snapshot(tmp_path: Path) -> Path:
    job = {"parallelism": 2, "template": {"spec": SPEC}}
    objects = [
        stored("v1", "Node", "n1", status={"allocatable": {"cpu": 8, "pods": 9}}),
        stored("batch/v1", "Job", "nightly-1", ("CronJob", "nightly"), spec=job),
        stored("scheduling.volcano.sh/v1beta1", "PodGroup", GROUP, ("Job", "nightly-1"), spec={"minMember": 2}),
        pod("nightly-1-abcde", nodeName="n1"),
        pod("nightly-1-fghij"),
    ]
    (tmp_path / "cluster.json").write_text(json.dumps(objects))
    return tmp_path / "cluster.json"


@pytest.mark.parametrize(
    "name", [GROUP, "nightly-1", "ml/nightly-1", "nightly", "nightly-1-abcde", "ml/nightly-1-fghij"]
)
def test_any_name_selects_the_gang(name: str, snapshot: Path) -> None:
    assert [each.gang for each in gangproof.explain_pending(snapshot, name).pending] == [f"ml/{GROUP}"]


def test_an_unknown_name_is_answered_with_the_owner(snapshot: Path) -> None:
    with pytest.raises(gangproof.UserError, match="waits: ml/nightly-1"):
        gangproof.explain_pending(snapshot, "other/nightly-1")


@pytest.mark.parametrize("command", ["explain-pending", "schedule", "review"])
def test_text_shows_the_owner_and_json_has_both_names(command: str, snapshot: Path, capsys) -> None:
    page = ["-o", str(snapshot.with_name("page.html"))] if command == "review" else []
    run([command, str(snapshot), *page])
    for text in (capsys.readouterr().out, *(Path(each).read_text() for each in page[1:])):
        assert "ml/nightly-1" in text
        assert f"ml/{GROUP}" not in text
    run([command, str(snapshot), "--json"])
    [gang] = json.loads(capsys.readouterr().out)["outlooks" if page else "pending"]
    assert (gang["gang"], gang["owner"]) == (f"ml/{GROUP}", "ml/nightly-1")


@pytest.mark.parametrize(
    "words",
    [
        "explain-pending",
        "schedule",
        "place --gang nightly",
        "compare",
        "simulate --policy volcano",
        "what-if --gang nightly",
        "what-if --gang nightly-1-abcde --add-nodes 1 n1",
    ],
)
def test_every_answer_names_the_owner_and_the_releases(words: str, snapshot: Path, capsys) -> None:
    scheduler = {"nodeName": "n1", "containers": [{"image": "volcanosh/vc-scheduler:v1.13.0"}]}
    objects = [*json.loads(snapshot.read_text()), stored("v1", "Pod", "volcano-scheduler", spec=scheduler, status={})]
    snapshot.write_text(json.dumps(objects))
    command, *options = words.split()
    run([command, str(snapshot), *options])
    text = " ".join(capsys.readouterr().out.split())
    assert "ml/nightly-1" in text
    assert GROUP not in text
    assert text.count("Volcano 1.13.0, modelled as") == 1
    run([command, str(snapshot), *options, "--json"])
    answer = json.loads(capsys.readouterr().out)
    assert answer["release"]["running"] == "1.13.0"
    assert (answer.get("owners") or {g["gang"]: g["owner"] for g in answer["pending"]}) == {
        f"ml/{GROUP}": "ml/nightly-1"
    }


@pytest.mark.parametrize("answer", [gangproof.schedule, gangproof.place, gangproof.compare, gangproof.explain_pending])
def test_a_notebook_shows_the_owner_and_the_releases(answer, snapshot: Path) -> None:
    for text in answer(snapshot)._repr_mimebundle_().values():
        assert "ml/nightly-1" in text or answer is gangproof.compare  # it lists only placed pods
        assert f"ml/{GROUP}" not in text
        assert "modelled as" in text


def test_lint_shows_the_owner(snapshot: Path, capsys) -> None:
    snapshot.write_text(snapshot.read_text().replace('"cpu": 6', '"cpu": 60'))
    assert run(["lint", str(snapshot)]) == 1
    assert "ml/nightly-1" in (text := capsys.readouterr().out)
    assert GROUP not in text


@pytest.mark.parametrize("command", ["schedule", "place"])
def test_placed_pods_are_shown_by_their_owner(command: str, snapshot: Path, capsys) -> None:
    snapshot.write_text(snapshot.read_text().replace('"cpu": 6', '"cpu": 2'))
    run([command, str(snapshot)])
    assert "ml/nightly-1/nightly-1 x1" in capsys.readouterr().out


def test_the_steps_on_the_page_show_the_owner(snapshot: Path) -> None:
    fitting = json.loads(snapshot.read_text().replace('"cpu": 6', '"cpu": 2').replace('"nodeName": "n1"', '"x": 0'))
    large = SPEC | {"containers": [{"resources": {"requests": {"cpu": 60}}}]}
    snapshot.write_text(json.dumps([*fitting, stored("v1", "Pod", "large", spec=large, status={})]))
    run(["review", str(snapshot), "-o", str(page := snapshot.with_name("page.html"))])
    assert "gets 2 pods for nightly-1" in page.read_text()
    assert f"for {GROUP}" not in page.read_text()


def test_an_answer_names_the_release_of_a_system_with_a_stand_in(tmp_path: Path) -> None:
    scheduler = {"nodeName": "n1", "containers": [{"image": "ghcr.io/nvidia/kai-scheduler/scheduler:v0.9.3"}]}
    objects = [
        stored("v1", "Node", "n1", status={"allocatable": {"cpu": 8, "pods": 9}}),
        stored("v1", "Pod", "scheduler", spec=scheduler, status={}),
        stored("v1", "Pod", "train", spec=SPEC | {"schedulerName": "kai-scheduler"}, status={}),
    ]
    (tmp_path / "cluster.json").write_text(json.dumps(objects))
    assert str(gangproof.schedule(tmp_path / "cluster.json").release) == "kai 0.9.3, modelled as volcano (a stand-in)"


def test_the_message_of_the_scheduler_is_quoted_as_it_is(snapshot: Path) -> None:
    message = f"no room for ml/{GROUP} at present"
    objects = json.loads(snapshot.read_text().replace('"cpu": 6', '"cpu": 2'))
    objects[-1]["status"] = {"conditions": [{"type": "PodScheduled", "status": "False", "message": message}]}
    snapshot.write_text(json.dumps(objects))
    for report in (gangproof.explain_pending(snapshot), gangproof.explain_pending(snapshot, "nightly-1")):
        text = " ".join(str(report).split())
        assert message in text
        assert f"ml/{GROUP}" not in text.replace(message, "")


@pytest.mark.extended
@pytest.mark.parametrize("cpu", [2, 60])
def test_a_review_and_its_page_quote_the_scheduler_as_it_is(cpu: int, snapshot: Path, capsys) -> None:
    message = f"can't place <pods of {GROUP}> for ml/{GROUP} at present"
    objects = json.loads(snapshot.read_text().replace('"cpu": 6', f'"cpu": {cpu}'))
    objects[-1]["status"] = {"conditions": [{"type": "PodScheduled", "status": "False", "message": message}]}
    snapshot.write_text(json.dumps(objects))
    run(["review", str(snapshot), "--verbose", "-o", str(page := snapshot.with_name("page.html"))])
    run(["explain-pending", str(snapshot), "nightly-1"])
    for text in (" ".join(capsys.readouterr().out.split()), html.unescape(page.read_text())):
        assert text.count(message) == text.count("can't place") > 0
        assert "ml/nightly-1" in text


def test_the_reason_of_a_users_policy_stays_as_it_is(snapshot: Path) -> None:
    def refuse(cluster):
        return Placement((), (), pending={app.name: f"{app.name} is too late" for app in cluster.applications})

    text = " ".join(str(gangproof.schedule(snapshot, policy=refuse)).split())
    assert f"ml/{GROUP} is too late" in text
    assert "ml/nightly-1" in text


@pytest.mark.parametrize(
    ("text", "shown"),
    [
        (f"any words about {GROUP}.", "any words about nightly."),
        (f"ml/{GROUP}/{GROUP} x2", "ml/nightly/nightly x2"),
        (f"delete PodGroup ml/{GROUP}", None),
        (f"PodGroup '{GROUP}'", None),
        (f"label={GROUP} in {GROUP}.yaml, ml/{GROUP}-0 and other/{GROUP}", None),
    ],
)
def test_a_name_is_replaced_only_where_it_means_the_gang(text: str, shown: str | None) -> None:
    assert DisplayNames({f"ml/{GROUP}": "ml/nightly"}).in_text(text) == (shown or text)
