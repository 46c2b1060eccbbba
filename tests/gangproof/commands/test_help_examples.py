"""The examples in ``--help`` are commands that work."""

import re
import shlex
from pathlib import Path

import click
import pytest

from gangproof.cli import cli, run

CONTEXT = click.Context(cli)
COMMANDS = cli.list_commands(CONTEXT)


@pytest.fixture(autouse=True)
def narrow_terminal(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("COLUMNS", "80")


def examples(name: str, capsys: pytest.CaptureFixture[str]) -> list[list[str]]:
    capsys.readouterr()
    assert run([name, "--help"]) == 0
    text = capsys.readouterr().out
    assert max(map(len, text.splitlines())) <= 80
    found = [shlex.split(line)[1:] for line in text.rpartition("Example:\n")[2].splitlines()]
    assert {each[0] for each in found} == {name}
    return found


@pytest.mark.parametrize("name", COMMANDS)
def test_examples_use_existing_options(name: str, capsys: pytest.CaptureFixture[str]) -> None:
    command = cli.get_command(CONTEXT, name)
    assert command is not None
    used = {word for each in examples(name, capsys) for word in each if word.startswith("-")}
    assert used <= {option for parameter in command.params for option in parameter.opts}


def test_no_arguments_prints_the_help(capsys: pytest.CaptureFixture[str]) -> None:
    assert run(["--help"]) == 0
    expected = capsys.readouterr().out
    assert run([]) == 2
    assert capsys.readouterr().err == expected


def test_the_first_screen_has_the_main_commands_and_no_rare_one(capsys: pytest.CaptureFixture[str]) -> None:
    assert run(["--help"]) == 0
    listed = [line.split()[0] if line.strip() else "" for line in capsys.readouterr().out.splitlines()]
    assert set(COMMANDS) <= set(listed)
    assert {"check", "prove", "compare", "diff", "example"} <= set(listed[:24])
    assert not {"migrate", "slice", "replay", "scenario", "verify-certificate"} & set(listed[:24])


@pytest.mark.extended
def test_the_commands_of_the_three_uses_run(
    capsys: pytest.CaptureFixture[str], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    assert run(["--help"]) == 0
    lines = re.findall(r"^ {7}(gangproof .*)", capsys.readouterr().out, re.MULTILINE)
    assert len(lines) == 3
    for command in " && ".join(lines).split(" && "):
        assert run(shlex.split(command)[1:]) == 0, command


@pytest.mark.slow
def test_examples_run_in_order(
    capsys: pytest.CaptureFixture[str], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    assert run(["example", "scenarios"]) == run(["example", "gang-log"]) == run(["example", "spark-gangs"]) == 0
    Path("spark-gangs").rename("own-cluster")
    pod = "{restartPolicy: Never, containers: [{name: c, resources: {requests: {cpu: 1}}}]}"
    job = f"{{apiVersion: batch/v1, kind: Job, metadata: {{name: new}}, spec: {{template: {{spec: {pod}}}}}}}"
    Path("job.yaml").write_text(job)  # the user's own manifest
    assert run(["check", "yunikorn", "apps=3", "--max-states=1000", "--checkpoint=old.checkpoint"]) == 3
    for name in COMMANDS:
        if name != "snapshot":  # needs a cluster; the bundled example stands in for its output
            for each in examples(name, capsys):
                status = run(["own-cluster" if word == "cluster.json" else word for word in each])
                assert status in (0, 1, 3), (each, capsys.readouterr().err)


@pytest.mark.extended
def test_the_commands_in_messages_use_existing_options() -> None:
    accepted = {name: {flag for p in cli.get_command(CONTEXT, name).params for flag in p.opts} for name in COMMANDS}
    root = Path(__file__).parents[3]
    packages = ("gangproof", "model", "reference", "solver_placement", "specs")
    files = [file for package in packages for file in (root / package).rglob("*") if file.suffix in (".py", ".j2")]
    printed = {
        (name, flag)
        for file in files
        for name, arguments in re.findall(r"gangproof ([a-z-]+) ([^`\";,<\n]*)", file.read_text("utf-8"))
        for flag in re.findall(r"--[a-z-]+", arguments)
        if name in accepted and flag != "--help"
    }
    assert printed
    assert [(name, flag) for name, flag in printed if flag not in accepted[name]] == []
