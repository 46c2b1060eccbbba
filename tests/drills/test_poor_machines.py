"""Little memory, a full disk, a read-only home, no fonts, a shared cache. Disks are real mounts in a namespace."""

import json
import shutil
import subprocess
from pathlib import Path

import pytest

from tests.helpers.drills.drilling import finish, start, steady_answer

pytestmark = pytest.mark.extended

LARGE = "check gang apps=6 size=2 nodes=4 capacity=4 quota=10"
MEDIUM = "check gang apps=5 size=3 nodes=2 capacity=4 quota=8"
FULL = "mkdir full; mount -t tmpfs -o size=4k none full; head -c 4096 /dev/zero > full/old"


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    """One in which file systems can be mounted."""
    probe = ["unshare", "--map-root-user", "--mount", "mount", "-t", "tmpfs", "none", str(tmp_path)]
    if not shutil.which("unshare") or subprocess.run(probe, capture_output=True, check=False).returncode:
        pytest.skip("needs unshare and user namespaces")
    return tmp_path


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    "script", [f"$GP {LARGE} --max-memory=64M", f"ulimit -v 900000; $GP {LARGE}", f"ulimit -d 400000; $GP {LARGE}"]
)
def test_a_search_without_memory_is_unknown(tmp_path: Path, script: str) -> None:
    status, out, err = finish(start(tmp_path, f"export OPENBLAS_NUM_THREADS=1; {script} --json"))
    assert status == 3, err
    assert "memory" in json.loads(out)["budget"]


@pytest.mark.slow
@pytest.mark.parametrize(
    "command", ["conform gang big.json --format=jsonl", "check big.py", "replay gang --trace=big.json"]
)
def test_other_work_without_memory_says_so(tmp_path: Path, command: str) -> None:
    (tmp_path / "big.py").write_text("bytearray(1 << 30)")
    script = f"truncate -s 1G big.json; ulimit -d 300000; OPENBLAS_NUM_THREADS=1 $GP {command}"
    status, _, err = finish(start(tmp_path, script))
    assert (status in (2, 3), err.count("\n")) == (True, 1), err


@pytest.mark.slow
@pytest.mark.parametrize(
    "command",
    [
        "check gang --junit=full/new",
        "check gang --property=every_app_finishes --trace=full/old",
        "prove gang --certificate=full/new",
        "export gang --to=promela -o full/old",
        "sweep gang apps=2 --csv=full/old",
        "sweep gang apps=2 --results=full/results",
        "compare $EXAMPLE --plots=full",
        "simulate $EXAMPLE --policy=yunikorn --settings=jobs.json --log=full/old",
        "review $EXAMPLE -o full/old",
    ],
)
def test_a_full_disk_is_named_and_old_files_stay(folder: Path, command: str) -> None:
    (folder / "jobs.json").write_text('{"gangproof": "simulation/v1", "generator": {"jobs": 20}}')
    if "full/old" in command:  # only an earlier output may be replaced
        finish(start(folder, f"$GP {command.replace('full/old', 'earlier')}"))
    script = f"truncate -s 4096 earlier; {FULL}; cat earlier > full/old; trap 'cp -r full after' EXIT; $GP {command}"
    status, _, err = finish(start(folder, script, mounts=True))
    assert status == 2
    assert all(words in err.splitlines()[-1] for words in ("full/", "No space left")), err
    after = {p.name: p.read_bytes() for p in (folder / "after").iterdir() if p.name != "results"}
    assert after == {"old": (folder / "earlier").read_bytes()}


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    ("script", "expected"),
    [
        (f"GANGPROOF_CACHE=full TMPDIR=full $GP {MEDIUM}", 0),
        (f"$GP {MEDIUM} --checkpoint=full/new --checkpoint-every=0.01", 0),
        (f"$GP {LARGE} --max-memory=64M --spill=full", 3),
    ],
)
def test_a_full_disk_does_not_cost_the_verdict(folder: Path, script: str, expected: int) -> None:
    status, out, err = finish(start(folder, f"{FULL}; {script}", mounts=True))
    assert status == expected
    assert "No space left" in " ".join((out + err).split())


@pytest.mark.slow
def test_a_read_only_home(folder: Path) -> None:
    home = "mkdir home; mount -t tmpfs -o ro none home; cd home; export HOME=$PWD; unset GANGPROOF_CACHE XDG_CACHE_HOME"
    commands = [
        MEDIUM,
        "prove gang --certificate=../proof",
        "verify-certificate ../proof",
        "sweep gang apps=2,3",
        "mutants gang",
        "review $EXAMPLE -o ../page.html || [ $? = 1 ]",  # its gangs can deadlock
    ]
    status, _, err = finish(start(folder, "; $GP ".join([home, *commands]), mounts=True))
    assert status == 0, err


@pytest.mark.slow
def test_no_fonts_and_an_ascii_locale(folder: Path) -> None:
    draw = "$GP compare $EXAMPLE --plots=.; $GP sweep gang apps=2 --plot=sweep.svg"
    bare = """for fonts in /usr/share/fonts /usr/local/share/fonts /etc/fonts; do
        [ ! -d $fonts ] || mount -t tmpfs none $fonts; done; export HOME=$PWD LC_ALL=C PYTHONUTF8=0"""
    review = "$GP review $EXAMPLE -o page.html || [ $? = 1 ]"  # its gangs can deadlock
    script = f"mkdir a b; cd a; {draw}; cd ../b; {bare}; {draw}; {review}"
    status, _, err = finish(start(folder, script, mounts=True))
    assert status == 0, err
    for name in ("sweep.svg", "gap.svg"):
        assert (folder / "a" / name).read_bytes() == (folder / "b" / name).read_bytes()
    page = (folder / "b" / "page.html").read_text(encoding="utf-8")
    assert "@font-face" not in page
    assert "sans-serif" in page


@pytest.mark.slow
def test_a_terminal_that_lacks_a_character(tmp_path: Path) -> None:
    (tmp_path / "log").write_text('{"action": "submit", "args": {"a": "作业😀"}}', encoding="utf-8")
    command = "PYTHONIOENCODING=latin-1 $GP conform gang log"
    assert finish(start(tmp_path, command))[0] == 0
    assert json.loads(finish(start(tmp_path, f"{command} --json"))[1])["names"] == {"作业😀": "app1"}


@pytest.mark.slow
def test_two_runs_at_once_in_one_cache_and_one_checkpoint(tmp_path: Path) -> None:
    """With an empty cache, a filled one, and one whose files are cut off."""
    expected = steady_answer(finish(start(tmp_path, f"GANGPROOF_CACHE= $GP {MEDIUM} --json"))[1])
    for before in ("true", "true", "truncate -s 100 cache/*.o"):
        assert finish(start(tmp_path, before))[0] == 0
        both = [start(tmp_path, f"$GP {MEDIUM} --json --checkpoint=saved --checkpoint-every=0.02") for _ in range(2)]
        for status, out, err in map(finish, both):
            answer = steady_answer(out)
            # The run that lags behind says that it leaves the other's longer checkpoint alone.
            answer["warnings"] = [warning for warning in answer["warnings"] if "saved is kept" not in warning]
            answer["diagnostics"] = [note for note in answer["diagnostics"] if "saved is kept" not in note["message"]]
            assert (status, answer) == (0, expected)
            assert all("saved is kept" in warning for warning in err.split("warning:") if warning)
        assert {file.suffix for file in (tmp_path / "cache").iterdir()} == {".o"}
