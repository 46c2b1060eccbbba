"""Patches and durations as people write them."""

import json

import pytest

from gangproof.analysis.editing.source import Source
from gangproof.review.whatif.changes import changed
from gangproof.review.whatif.durations import Durations
from gangproof.runtime.errors import UsageError
from reference.errors import InputError
from tests.helpers.gangproof.fix_objects import node, saved, stored, volcano_job, volcano_queue


def source_of(folder, is_live=False):
    queue = volcano_queue("team", capability={"cpu": "2"})
    return Source.read(
        [str(saved(folder, [node(4), stored(queue) if is_live else queue, volcano_job("x", 3, "team")]))]
    )


def with_patch(folder, text, target="queue/team", name="change.yaml", is_live=False):
    (folder / name).write_text(text)
    return changed(source_of(folder, is_live), [], [f"{target}={folder / name}"], {}, [], None).cluster


@pytest.mark.parametrize("target", ["queues/team", "queues.scheduling.volcano.sh/team"])
@pytest.mark.parametrize("name", ["more.patch", "more.diff", "more"])
def test_the_names_of_target_and_file_do_not_matter(target, name, tmp_path):
    text = "---\nspec: {capability: {cpu: 3}}\n"
    assert with_patch(tmp_path, text, target, name).queues == with_patch(tmp_path, text).queues
    assert with_patch(tmp_path, text).queues != source_of(tmp_path).cluster.queues


def test_a_diff_is_known_by_its_content(tmp_path):
    with pytest.raises(UsageError):
        with_patch(tmp_path, "--- a/q.yaml\n+++ b/q.yaml\n@@ -1 +1 @@\n-a\n+b\n")


@pytest.mark.parametrize("is_live", [False, True])
@pytest.mark.parametrize(
    "text",
    [
        "spec:\n  capability:\n    cpu: plenty\n",
        "spec:\n  capability:\n    $patch: delete\n",
        "- {op: add, path: /spec/weight, value: 2}\n\n- {op: add, path: /spec/capability, value: {cpu: plenty}}\n",
    ],
)
def test_a_bad_value_is_blamed_on_the_patch(text, is_live, tmp_path):
    with pytest.raises(InputError) as caught:
        with_patch(tmp_path, text, is_live=is_live)
    assert (caught.value.file, caught.value.line) == (str(tmp_path / "change.yaml"), 3)


@pytest.mark.parametrize(
    "steps",
    [
        [{"op": "copy", "from": "/spec", "path": f"/spec/{i}"} for i in range(60)],
        [{"op": "add", "path": "/spec" + "/a" * i, "value": {}} for i in range(1, 300)],
    ],
)
def test_a_patch_that_grows_without_bound_is_refused(steps, tmp_path):
    with pytest.raises(InputError, match=r"too much|levels deep"):
        with_patch(tmp_path, json.dumps(steps), name="change.json")


@pytest.mark.parametrize(
    ("text", "seconds"),
    [("2d", 172800), ("1.5d 1s", 129601), ("2h 15m", 8100), ("45 m", 2700), ("600", 600)]
    + [(bad, None) for bad in ("1 30m", "1d soon", "d", "0", "-1d", "1..d", "")],
)
def test_durations(text, seconds, tmp_path):
    (file := tmp_path / "durations.json").write_text(json.dumps({"x": text}))
    if seconds is None:
        with pytest.raises(InputError):
            Durations(source_of(tmp_path), str(file))
    else:
        assert Durations(source_of(tmp_path), str(file)).of("default/x", []).longest == seconds
