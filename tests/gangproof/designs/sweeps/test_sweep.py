"""Sweeps on local processes: each point is what `check` says, and a kept result is reused only while it is true."""

import csv
import shutil
import sys
from pathlib import Path
from xml.etree import ElementTree

import pytest

import gangproof
from gangproof.cli import run
from gangproof.designs.sweeps.grid import read_grid
from gangproof.designs.sweeps.journal import open_journal
from gangproof.designs.sweeps.points import Options, Point, check_point
from gangproof.designs.sweeps.source import source_of
from model.results.errors import FileError
from specs._support.parameters import Parameter
from tests.helpers.gangproof.command_line import TOY, answer

Capture = pytest.CaptureFixture[str]


@pytest.mark.parametrize(
    ("words", "values"),
    [
        ("n=-1..1", ("-1", "0", "1")),
        ("n=2..7..2,9", ("2", "4", "6", "9")),
        ("n=3 n=03,1", ("3", "1")),
        ("flag=True,false", ("true", "false")),
        ("size=3,2 size=1..2", ("3,2", "1", "2")),
    ],
)
def test_values(words: str, values: tuple[str, ...]) -> None:
    known = [Parameter("n", (int,), 1), Parameter("flag", (bool,), False), Parameter("size", (int, tuple), 1)]
    assert list(read_grid(known, words.split()).values.values()) == [values]


@pytest.mark.extended
def test_each_point_is_what_check_says(toy: str, tmp_path: Path, capsys: Capture) -> None:
    files = [f"--csv={tmp_path / 'a.csv'}", f"--plot={tmp_path / 'a.svg'}"]
    status, found, _ = answer(capsys, "sweep", toy, "jobs=1..3", "leak=false,true", "--workers=2", *files)
    assert (status, found["verdict"]) == (1, "violated")
    rows = csv.DictReader((tmp_path / "a.csv").read_text().splitlines())
    cells = ElementTree.parse(tmp_path / "a.svg").findall("{*}g")
    grid = [(jobs, leak) for jobs in "123" for leak in ("false", "true")]
    for (jobs, leak), point, row, cell in zip(grid, found["points"], rows, cells, strict=True):
        _, alone, _ = answer(capsys, "check", toy, f"jobs={jobs}", f"leak={leak}")
        assert point["parameters"] == {"jobs": jobs, "leak": leak}
        assert point["properties"] == {p["name"]: p["verdict"] for p in alone["properties"]}
        assert (point["parameters"] | point["properties"]).items() <= row.items()
        for key in ("verdict", "distinct_states", "transitions", "depth"):
            assert (point[key], row[key]) == (alone[key], str(alone[key]))
        assert [text.text for text in cell.findall("{*}text")] == [alone["verdict"], str(alone["distinct_states"])]


def test_a_point_that_the_spec_refuses_does_not_stop_the_others(capsys: Capture) -> None:
    status, found, _ = answer(capsys, "sweep", "gang", "apps=0,2", "--workers=1")
    assert (status, [p["verdict"] for p in found["points"]]) == (2, ["invalid", "holds"])


@pytest.mark.extended
def test_which_points_are_reused(toy: str, tmp_path: Path) -> None:
    def again(jobs: list[int], **options: object) -> tuple[int, str]:
        found = gangproof.sweep(toy, {"jobs": jobs}, workers=1, results=tmp_path / "results", **options)
        return found.reused, found.worst.verdict

    assert again([2, 9], max_states=4) == (0, "unknown")
    assert again([2, 9]) == (1, "holds")
    assert again([9, 3, 2]) == (2, "holds")
    assert again([2], symmetry=True) == (0, "holds")
    (tmp_path / "my_spec.py").write_text("# a comment changes nothing\n" + TOY)
    assert again([2]) == (1, "holds")
    (tmp_path / "my_spec.py").write_text(TOY.replace("< slots", "<= slots"))
    assert again([2]) == (0, "violated")


@pytest.mark.extended
def test_results_that_were_cut_off_anywhere_go_on(tmp_path: Path) -> None:
    path, point = tmp_path / "results", Point({"jobs": "1"}, "holds", "")
    with open_journal(path) as journal:
        journal.add(point)
        journal.add(point)
        with pytest.raises(FileError, match="in use by another sweep"), open_journal(path):
            pass
    whole = path.read_bytes()
    for length in range(0, len(whole), 7):
        path.write_bytes(whole[:length])
        with open_journal(path) as journal:
            journal.add(point)
        with open_journal(path) as journal:
            assert journal.points == [point] * max(1, whole[:length].count(b"\n"))


def test_a_worker_needs_no_file_and_remembers_no_neighbour(tmp_path: Path) -> None:
    folder = tmp_path / "project"
    for extra, verdict in ((0, "holds"), (1, "violated")):
        (folder / "swept_parts").mkdir(parents=True)
        (folder / "swept_parts" / "__init__.py").touch()
        (folder / "swept_parts" / "sizes.py").write_text(f"EXTRA = {extra}")
        (folder / "mine.py").write_text("from swept_parts.sizes import EXTRA" + TOY.replace("+ leak", "+ EXTRA"))
        source = source_of(str(folder / "mine.py"))
        shutil.rmtree(folder)
        assert check_point(source, {}, Options()).verdict == verdict


def test_a_neighbour_in_a_folder_without_init_is_sent(tmp_path: Path) -> None:
    (tmp_path / "parts").mkdir()
    (tmp_path / "parts" / "a.py").write_text("from . import b")
    (tmp_path / "parts" / "b.py").write_text("import json, parts.a")
    (tmp_path / "parts" / "unused.py").touch()
    (tmp_path / "mine.py").write_text("from parts import a")
    assert sorted(source_of(f"{tmp_path}/mine.py:f").files) == ["mine.py", "parts/a.py", "parts/b.py"]


@pytest.mark.extended
def test_a_worker_that_dies_is_reported(toy: str, tmp_path: Path, capsys: Capture) -> None:
    (tmp_path / "my_spec.py").write_text(TOY.replace('"Jobs take slots."', "import os; os._exit(9)"))
    assert run(["sweep", toy, "jobs=1,2", "--workers=2"]) == 2
    assert "a worker died" in capsys.readouterr().err


@pytest.mark.parametrize(
    ("words", "message"),
    [
        ("apps", "not NAME=VALUES"),
        ("app=1", "no parameter 'app'"),
        ("apps=3..1", "'3..1' is not a range"),
        ("apps=1..3..0", "'1..3..0' is not a range"),
        ("apps=1,", "must be an integer, not ''"),
        ("apps=1..999 quota=1..999", "998,001 configurations"),
        ("apps=1 --address=there", "needs --backend"),
        ("apps=1 --backend=dask", "pip install distributed"),
        ("apps=1 --plot=a.png", "end in .svg"),
        ("apps=1 --results=a --csv=a", "written twice"),
        ("apps=1 --results=notes", "not a results file"),
    ],
)
def test_mistakes(words: str, message: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: Capture) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setitem(sys.modules, "distributed", None)
    Path("notes").write_text("mine")
    assert run(["sweep", "gang", *words.split()]) == 2
    assert message in capsys.readouterr().err
    assert Path("notes").read_text() == "mine"


def test_module_state_does_not_outlive_a_point(tmp_path: Path) -> None:
    """A worker compiles the file once, but runs it again for each point. A second call here would add a slot."""
    file = tmp_path / "counting.py"
    counting = TOY.replace(
        '    m = Machine("toy")', '    m = Machine("toy")\n    leak = bool(CALLS)\n    CALLS.append(jobs)'
    )
    file.write_text(f"CALLS = []\n{counting}")
    points = gangproof.sweep(f"{file}:toy", {"jobs": [2, 3, 4]}, workers=1).points
    assert [(point.verdict, point.distinct_states) for point in points] == [("holds", 3), ("holds", 4), ("holds", 5)]
    file.write_text(f"CALLS = [0]\n{counting}")
    assert gangproof.sweep(f"{file}:toy", {"jobs": [2]}, workers=1).points[0].verdict == "violated"
