"""A log in a pipe is read whole, though its beginning was looked at to tell the format."""

import subprocess

import pytest

from gangproof.cli import run
from tests.helpers.paths import ROOT

EXAMPLES = ROOT / "examples"


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    ("spec", "file"),
    [("gang", "gang-log/queue.jsonl"), ("kubernetes pods=2 nodes=2 misfits=0", "logs/kubernetes.json")],
)
def test_a_pipe_gets_the_answer_of_the_file(
    spec: str, file: str, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    command = ["conform", *spec.split(), "--json"]
    expected = run([*command, str(EXAMPLES / file)]), capsys.readouterr()
    assert expected[1].out
    monkeypatch.setattr("specs._support.logs._PIECE", 300)
    with subprocess.Popen(["cat", EXAMPLES / file], stdout=subprocess.PIPE) as cat:
        assert cat.stdout is not None
        assert (run([*command, f"/dev/fd/{cat.stdout.fileno()}"]), capsys.readouterr()) == expected
