"""No answer about a cluster or a table depends on the wording of our own sentences."""

import json

import pytest

from tests.helpers.paths import ROOT
from tests.helpers.scrambling import run_commands, scrambled, unscrambled

COMMANDS = [
    "lint examples/stuck-gangs --json",
    "schedule examples/volcano-queues --json",
    "schedule examples/ray-node-types --json",
    "place examples/podgroup-topology --json",
    "compare examples/greedy-loses",
    "compare examples/stranded-gpus other-scheduler.json",
    "compare examples/job-table/jobs.csv --nodes 8:gpu=8,cpu=96 --policy kubernetes --json",
    "explain-pending examples/stuck-gangs --json",
    "explain-pending examples/kueue-cohort job-segment --json",
    "explain-pending examples/user-limits ann-tune --json",
    "simulate examples/spark-gangs --policy yunikorn --seed 7",
    "what-if examples/volcano-weights/after --add-nodes 1 gpu-1 --gang pretrain --json",
    "review examples/stuck-gangs --json",
    "review examples/kueue-cohort --verbose -o report.html",
    "review examples/no-jobs-yet --draws 5 --json",
]
"""The searches are limited by steps, and each input is so small that the solver comes nowhere near its time limit."""
WAITING_POD = {
    "apiVersion": "v1",
    "kind": "Pod",
    "metadata": {"name": "rival", "namespace": "default"},
    "spec": {"schedulerName": "volcano", "containers": [{"name": "c", "resources": {"requests": {"cpu": 1}}}]},
}


def test_two_modules_do_not_agree_on_a_sentence_or_on_a_part_of_it() -> None:
    sentence = "its waiting pods are not placed"
    one, other = scrambled(sentence, "reference.one"), scrambled(sentence, "reference.other")
    assert len({sentence, one, other}) == 3
    assert scrambled("its waiting", "reference.one") not in one
    assert unscrambled(one) == sentence


@pytest.mark.slow
def test_scrambled_sentences_change_no_answer(tmp_path) -> None:
    (tmp_path / "examples").symlink_to(ROOT / "examples")
    (tmp_path / "other-scheduler.json").write_text(json.dumps(WAITING_POD))
    plain = run_commands(COMMANDS, is_scrambled=False, cwd=tmp_path, counts_steps=True)
    assert {output.status for output in plain} <= {0, 1, 3}
    assert run_commands(COMMANDS, is_scrambled=True, cwd=tmp_path, counts_steps=True) == plain
