"""`make demo` gets its verdicts, and each result fits a screen."""

import re
import subprocess
import sys

import pytest

from gangproof.cli import run
from tests.helpers.paths import ROOT


@pytest.mark.slow
def test_each_result_fits_a_screen_and_the_named_pages_have_pictures(tmp_path):
    done = subprocess.run([sys.executable, ROOT / "examples/demo.py"], cwd=tmp_path, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr
    assert max(map(len, done.stdout.splitlines())) <= 80
    story = re.compile(r"^(?:\d\. (?:.+\n)+\n)?\$ gangproof (?:.*\\\n)*.*\n", re.MULTILINE)
    results = story.split(done.stdout.partition("To see the pictures")[0])[1:]
    expected = ("VIOLATED", "HOLDS", "HOLDS", "build/demo/busy", "16 GPUs", "PASSED")
    assert [words for words, result in zip(expected, results, strict=True) if words not in result] == []
    step_of_a_run = re.compile(r"^\d  .*\n", re.MULTILINE)
    assert max(len(step_of_a_run.sub("", result).strip().splitlines()) for result in results) <= 40
    pages = set(re.findall(r"build/demo/\w+\.html", done.stdout))
    assert len(pages) == 2
    assert all("svg" in (tmp_path / page).read_text() for page in pages)


def test_both_placements_are_printed(capsys):
    assert run(["compare", str(ROOT / "examples/greedy-loses"), "--placements"]) == 0
    rows = re.findall(r"^gpu-\d +(\w+ x \d) +(\w+ x \d)$", capsys.readouterr().out, re.MULTILINE)
    greedy, optimal = map(sorted, zip(*rows, strict=True))
    assert greedy == ["tune x 1", "tune x 1", "tune x 2"]
    assert optimal == ["train x 1", "train x 1", "tune x 4"]
