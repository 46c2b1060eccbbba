"""No output of any command replaces a file that gangproof did not write as such an output."""

import json
import os
import re
import shlex
import shutil
from pathlib import Path

import click
import pytest

import gangproof
from gangproof.cli import cli, run
from gangproof.runtime.errors import FileError
from gangproof.runtime.files import OutputKind, check_outputs
from tests.helpers.gangproof.command_line import TOY
from tests.helpers.paths import ROOT

EXAMPLES = ROOT / "examples"
ANSWERED = (0, 1, 3, 4)
SIMULATE = "simulate --trace jobs.csv --nodes 2:gpu=2 --policy first-fit"
RANK = "compare cluster.json --policy first-fit --samples 2"
REPORTING = (
    "check toy.py",
    "sweep toy.py jobs=1..2 --workers 1",
    "mutants toy.py --generated",
    "prove toy.py",
    "verify-certificate toy.smt2 toy.py",
    f"scenario {EXAMPLES}/scenarios/yunikorn.json",
    "diff toy.py toy.py --new leak=true",
    f"conform gang {EXAMPLES}/gang-log/queue.jsonl",
    "review cluster.json cluster.json --fail-on-regression --json",
    "lint cluster.json",
)
REPEATABLE = (
    *(f"{command} --junit out.xml --sarif out.sarif" for command in REPORTING),
    *(
        f"check toy.py leak=true --trace out --trace-format {to}"
        for to in ("table", "json", "itf", "mermaid", "markdown")
    ),
    "check toy.py jobs=12 slots=12 --max-states 10 --checkpoint out",
    "check toy.py leak=true --html out",
    "diff toy.py toy.py --new leak=true --html out",
    "sweep toy.py jobs=1..2 --workers 1 --results out --csv out.csv --plot out.svg",
    "prove toy.py --certificate out",
    "prove toy.py --any-size --certificate out",
    *(f"export gang --to {to} --output out" for to in ("dot", "mermaid", "markdown", "tla", "promela")),
    "export volcano_reclaim --to promela --output out",  # its parameters take several lines
    "compare cluster.json --policy first-fit --html out --plots plots",
    "compare cluster.json --policy first-fit --time-limit 1 --worst-case out",
    f"{RANK} --html out --plots plots --time-limit 1 --worst-case worst",
    f"fuzz --policy {EXAMPLES}/own-scheduler/backfill.py:Forgetful --output out.json",
    f"fuzz --spec gang apps=3 --driver {EXAMPLES}/own-driver/driver.py:LostWakeUp --output out",
    f"{SIMULATE} --log out --jobs-csv out.csv --gantt out.svg",
    f"{SIMULATE} --policy best-fit --jobs-csv out",
    "snapshot --output out",
    "review cluster.json",
    "review cluster.json --output out",
    f"what-if {EXAMPLES}/stuck-gangs --add-nodes 1 gpu-1 --output out",
)
"""Commands that write each of their outputs, and replace it when they run again."""
NEED_AN_EMPTY_DIRECTORY = (
    "check yunikorn queues=two_leaves --manifests out",
    "review cluster.json --fixes out",
    f"review {EXAMPLES}/no-jobs-yet --draws 2 --workload out",
    "example reservation out",
)
ONLY_READ = {
    "check": ("--resume", "--spill"),  # --spill gets files without a name
    "compare": ("--nodes",),
    "fuzz": ("--property", "--replay"),
    "place": ("--nodes",),
    "replay": ("--trace",),
    "review": ("--common", "--nodes"),
    "schedule": ("--nodes",),
    "simulate": ("--trace", "--nodes", "--settings", "--throughputs"),
    "snapshot": ("--kubeconfig", "--ray-config", "--ray-python"),
    "what-if": ("--submit", "--patch", "--durations", "--nodes"),
}
KUBECTL = """#!/bin/sh
[ "$1" = get ] && exec echo '{"kind": "List", "items": []}'
echo 'nodes no v1 false Node'
echo 'pods po v1 true Pod'
"""
OF_OTHERS = {
    "manifest": "apiVersion: v1\nkind: Node\n",
    "spec": TOY,
    "page": '<!doctype html>\n<html lang="en">\n<head>\n<title>Gang review: my notes on gangproof</title>\n',
    "picture": '<svg xmlns="http://www.w3.org/2000/svg" width="1" height="1"><title>gangproof</title></svg>\n',
    "table": "name,arrival_s,duration_s,members,gpus\na,0,10,2,1\nb,1,10,2,1\n",
    "cluster": (EXAMPLES / "own-scheduler" / "cluster.json").read_text(),
    "dump": json.dumps({"apiVersion": "v1", "kind": "List", "metadata": {}, "items": []}, indent=4),
    "junit": '<?xml version="1.0" encoding="utf-8"?>\n<testsuites name="pytest tests"><testsuite name="gangproof">',
    "readme": "# Notes\n\nFrom gangproof:\n\n# toy\n\nJobs take slots. Explored: 3 states, 4 steps.\n",
    "module": "---- MODULE toy ----\n\\* The spec of my design\n====\n",
    "diagram": "digraph toy {\n  rankdir=LR;\n}\n",
    "query": "(set-logic ALL)\n(check-sat)\n",
    "binary": "\0\1\2",
}


@pytest.fixture
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The current directory, with the inputs of the commands."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=os.pathsep)
    Path("kubectl").write_text(KUBECTL)
    Path("kubectl").chmod(0o755)
    Path("toy.py").write_text(TOY)
    Path("jobs.csv").write_text(OF_OTHERS["table"])
    shutil.copy(EXAMPLES / "own-scheduler" / "cluster.json", tmp_path)
    return tmp_path


def contents(folder: Path) -> dict[Path, bytes]:
    return {file: file.read_bytes() for file in folder.rglob("*") if file.is_file()}


def test_every_option_that_takes_a_path_is_an_input_or_is_tested_here() -> None:
    context = click.Context(cli)
    tested = {(line.split()[0], word) for line in REPEATABLE + NEED_AN_EMPTY_DIRECTORY for word in line.split()}
    untested = [
        f"{name} {option.opts[-1]}"
        for name in cli.list_commands(context)
        for option in cli.get_command(context, name).params
        if isinstance(option, click.Option)
        if isinstance(option.type, click.Path | click.File)
        or re.search("FILE|DIR|PATH|FOLDER", option.metavar or "")
        or (not option.is_flag and re.match("(Also )?(write|save)", option.help or "", re.IGNORECASE))
        if option.opts[-1] not in (*ONLY_READ.get(name, ()), "--checkpoint-every")
        if (name, option.opts[-1]) not in tested
    ]
    assert not untested


@pytest.mark.extended(cases=9)
@pytest.mark.parametrize("line", REPEATABLE, ids=lambda line: line.replace(str(ROOT), ""))
def test_an_output_replaces_itself_and_no_file_of_the_user(line: str, folder: Path, capsys) -> None:
    if line.startswith("verify-certificate"):
        run(["prove", "toy.py", "--certificate", "toy.smt2"])
    inputs, words = contents(folder), shlex.split(line)
    assert run(words) in ANSWERED, capsys.readouterr().err
    written = contents(folder).keys() - inputs.keys()
    assert len(written) >= max(1, sum(word.startswith("out") for word in words))
    assert run(words) in ANSWERED, capsys.readouterr().err

    for file in written:
        file.write_text(OF_OTHERS["manifest"])
        capsys.readouterr()
        assert run(words) == 2
        assert file.name in capsys.readouterr().err
        assert file.read_text() == OF_OTHERS["manifest"]
        file.unlink()
    assert inputs.items() <= contents(folder).items()


@pytest.mark.extended
@pytest.mark.parametrize("line", NEED_AN_EMPTY_DIRECTORY)
def test_a_directory_with_files_is_refused(line: str, folder: Path) -> None:
    (folder / "out").mkdir()
    (folder / "out" / "README.md").write_text("mine")
    before = contents(folder)
    assert run(line.split()) == 2
    assert contents(folder) == before


@pytest.mark.parametrize("kind", OutputKind)
def test_no_file_of_another_author_is_taken_for_an_output(kind: OutputKind, tmp_path: Path) -> None:
    for name, text in OF_OTHERS.items():
        (tmp_path / name).write_text(text)
        with pytest.raises(FileError, match="would be overwritten"):
            check_outputs((tmp_path / name, kind))


@pytest.mark.parametrize("kind", OutputKind)
def test_an_output_of_release_0_11_is_replaced_only_by_its_own_kind(kind: OutputKind, tmp_path: Path) -> None:
    file = tmp_path / "out"
    for name, beginnings in json.loads((ROOT / "tests" / "data" / "outputs_of_0_11.json").read_text()).items():
        for beginning in beginnings:
            file.write_text(beginning)
            if name == kind.name:
                check_outputs((file, kind))
            else:
                with pytest.raises(FileError, match="would be overwritten"):
                    check_outputs((file, kind))


@pytest.mark.extended
@pytest.mark.parametrize(
    ("first", "second"),
    [
        (
            "compare cluster.json --policy first-fit --time-limit 1 --worst-case in/out.json",
            "compare in --policy first-fit --time-limit 1 --worst-case in/out.json",
        ),
        (
            f"{SIMULATE} --jobs-csv in/out.csv",
            "simulate --trace in/out.csv --column arrival=arrival_ms:ms,duration=duration_ms:ms --jobs-csv in/out.csv",
        ),
        (
            f"fuzz --spec gang apps=3 --driver {EXAMPLES}/own-driver/driver.py:LostWakeUp -o in/out",
            f"fuzz --spec gang apps=3 --driver {EXAMPLES}/own-driver/driver.py:LostWakeUp -o in/out --replay in/out",
        ),
    ],
    ids=["worst case", "jobs", "failure"],
)
def test_an_earlier_output_is_kept_if_it_is_the_input(first: str, second: str, folder: Path, capsys) -> None:
    (folder / "in").mkdir()
    run(first.split())
    before = contents(folder)
    assert run(second.split()) == 2
    assert "also uses it" in capsys.readouterr().err
    assert contents(folder) == before


def test_a_function_keeps_the_files_of_the_user(folder: Path) -> None:
    (folder / "Toy.cfg").write_text("SPECIFICATION Mine\n")
    before = contents(folder)
    for to, output in (("promela", "toy.py"), ("tla", ".")):
        with pytest.raises(FileError, match="would be overwritten"):
            gangproof.export("toy.py", to, output=output)
    assert contents(folder) == before
