"""A file that lacks its bundled spec is refused with a command, and opens whole once that command has run."""

import json
import re
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

import nbformat
import pytest
from nbformat.v4 import new_code_cell, new_notebook

import gangproof
from gangproof.cli import run
from gangproof.designs.migration import old_release, replacing
from gangproof.runtime.errors import FileError
from model.language.storage.upgrades import NeedsMigration
from tests.helpers.paths import ROOT
from tests.helpers.specs import inline_variations, stored_variations

pytestmark = pytest.mark.extended

DATA = ROOT / "tests" / "specs" / "data"
UNEQUAL = "yunikorn apps=3 size=2,3,1"
ONE_ROW = "ray max_workers=1 instances=1"


@pytest.fixture(scope="session")
def old_python(tmp_path_factory):
    """An interpreter with release 0.11.0, which is fetched once."""
    folder = tmp_path_factory.mktemp("old")
    release = old_release.fetched(folder / "release")
    python = folder / "python"
    python.write_text(f'#!/bin/sh\nPYTHONPATH={shlex.quote(str(release))} exec {shlex.quote(sys.executable)} "$@"\n')
    python.chmod(0o755)
    return str(python)


@pytest.fixture(autouse=True)
def in_a_copy(tmp_path, monkeypatch):
    folder = shutil.copytree(DATA / "v0.1", tmp_path / "stored files")
    shutil.copytree(DATA / "v0.2", folder, dirs_exist_ok=True)
    monkeypatch.chdir(folder)


@pytest.fixture
def ask(capsys):
    def ask(command):
        capsys.readouterr()
        status = run(shlex.split(command))
        return status, *capsys.readouterr()

    return ask


@pytest.fixture
def follow(ask, old_python):
    def follow(message):
        (command,) = re.findall(r"^To migrate it: gangproof migrate (.+)", message, re.MULTILINE)
        status, out, err = ask(f"migrate --old-python {old_python} {command}")
        assert status == 0, err
        return " ".join(out.split())

    return follow


@pytest.fixture
def migrated(ask, follow):
    """Return the JSON of a command that first asks for a migration of ``file``."""

    def migrated(file, command):
        original = Path(file).read_bytes()
        status, out, err = ask(f"{command} --json")
        assert (status, out, Path(file).read_bytes()) == (2, "", original)
        assert follow(err).startswith("Migrated")
        assert Path(f"{file}.before").read_bytes() == original
        once = Path(file).read_bytes()
        assert "needs no migration" in follow(err)
        assert Path(file).read_bytes() == once
        return json.loads(ask(f"{command} --json")[1])

    return migrated


def in_old_release(old_python, code):
    subprocess.run([old_python, "-P", "-c", f"import gangproof\n{code}"], check=True)


def test_a_checkpoint_is_migrated_with_the_release_in_the_history(ask):
    command = f"check {UNEQUAL} --resume yunikorn.checkpoint"
    assert ask(command)[2].endswith(f"To migrate it: gangproof migrate yunikorn.checkpoint {UNEQUAL}\n")
    before = set(Path().iterdir())
    assert ask(f"migrate yunikorn.checkpoint {UNEQUAL}")[0] == 0
    assert set(Path().iterdir()) - before == {Path("yunikorn.checkpoint.before")}
    assert "A newer spec exists" in " ".join(
        ask(f"{command} --checkpoint yunikorn.checkpoint --max-states 1000")[1].split()
    )
    assert json.loads(ask(f"{command} --json")[1])["distinct_states"] == 18_542


@pytest.mark.slow
def test_a_checkpoint_of_a_variation(migrated):
    answer = migrated("variation.checkpoint", "check variation.py:no_gate --resume variation.checkpoint")
    assert answer["distinct_states"] == 1_608


@pytest.mark.slow
def test_a_legacy_checkpoint_resumes_with_its_states(old_python, migrated, ask):
    sizes = "apps=3, size=(2, 3, 1), legacy=True"
    stop = "stop=lambda polls=iter(range(3)): next(polls, None) is None"
    in_old_release(
        old_python,
        "from model.explore import Saving, explore\nfrom pathlib import Path\n"
        f"explore(gangproof.machine('yunikorn', {sizes}), saving=Saving(Path('run')), threads=1, {stop})",
    )
    assert "there is no parameter 'legacy'" in ask(f"check {UNEQUAL} legacy=true --resume run")[2]
    stored = sum(json.loads(re.search(rb'"counts": (.*?\])', Path("run").read_bytes())[1]))
    assert migrated("run", f"check {UNEQUAL} --resume run")["distinct_states"] == 18_542
    assert stored > 100
    assert f"has {stored:,} states, more than" in ask(f"check {UNEQUAL} --resume run --max-states 100")[2]


@pytest.mark.slow
def test_a_trace(migrated):
    command = "replay kubernetes groups=1 pods=1 min_count=1 nodes=1 --trace kubernetes.itf.json"
    steps = len(json.loads(Path("kubernetes.itf.json").read_text())["states"]) - 1
    answer = migrated("kubernetes.itf.json", command)
    assert (answer["steps"], answer["problem"]) == (steps, None)


@pytest.mark.slow
def test_a_trace_at_the_sizes_that_it_stores(migrated):
    assert migrated("kubernetes.itf.json", "replay kubernetes --trace kubernetes.itf.json")["problem"] is None


def test_a_trace_that_is_a_run_of_todays_spec_needs_no_migration():
    assert gangproof.replay("yunikorn", "yunikorn.itf.json").problem is None


@pytest.mark.slow
def test_a_sweep_keeps_its_points_and_new_ones_are_about_todays_spec(migrated):
    answer = migrated("ray.jsonl", f"sweep {ONE_ROW} jobs=1..2 --workers 1 --results ray.jsonl")
    assert (answer["reused"], [point["earlier_spec"] for point in answer["points"]]) == (2, ["0.1", "0.1"])
    longer = gangproof.sweep("ray", [*ONE_ROW.split()[1:], "jobs=1..3"], workers=1, results="ray.jsonl")
    assert [point.earlier_spec for point in longer.points] == ["0.1", "0.1", None]


@pytest.mark.slow
def test_a_longer_sweep_saves_its_new_points_and_computes_no_old_one(ask, follow):
    command = f"sweep {ONE_ROW} jobs=1..3 --workers 1 --results ray.jsonl --json"
    status, _, err = ask(command)
    assert (status, len(Path("ray.jsonl").read_text().splitlines())) == (2, 4)
    follow(err)
    assert json.loads(ask(command)[1])["reused"] == 3


@pytest.mark.slow
def test_the_legacy_points_of_a_sweep(old_python, migrated):
    grid = ["apps=1", "size=1", "size=2"]
    options = "workers=1, results='results', symmetry=True, only=['node_capacity']"
    in_old_release(old_python, f"gangproof.sweep('yunikorn', {[*grid, 'legacy=true']}, {options})")
    stored = [json.loads(line)["distinct_states"] for line in Path("results").read_text().splitlines()[1:]]
    command = f"sweep yunikorn {' '.join(grid)} --workers 1 --results results --symmetry --only node_capacity"
    answer = migrated("results", command)
    assert (answer["reused"], [point["distinct_states"] for point in answer["points"]]) == (2, stored)


@pytest.mark.slow
def test_the_points_of_another_spec_stay_and_can_be_migrated_for_that_one(ask, follow):
    Path("mine.py").write_text(
        "import gangproof\n\ndef mine(**sizes):\n    return gangproof.vary('ray', **sizes).remove('pending_jobs_run')\n"
    )
    grid = "max_workers=1 instances=1 jobs=1..2 --workers 1 --results ray.jsonl --json"
    assert "The other 2 are not of this spec" in follow(ask(f"sweep mine.py {grid}")[2])
    follow(ask(f"sweep ray {grid}")[2])
    assert json.loads(ask(f"sweep ray {grid}")[1])["reused"] == 2
    assert json.loads(ask(f"sweep mine.py {grid}")[1])["reused"] == 0


@pytest.mark.slow
def test_a_certificate_whose_lemmas_prove_todays_spec_needs_no_migration():
    assert gangproof.verify_certificate("yunikorn.smt2").answer.value == "verified"
    other = gangproof.machine("yunikorn", size=1, nodes=1, capacity=3)
    assert gangproof.verify_certificate("yunikorn.smt2", other).answer.value == "refused"


@pytest.mark.slow
def test_a_certificate_whose_lemmas_fail_is_proved_anew(old_python, migrated):
    sizes = "edition='current', size=1, nodes=1, legacy=True"
    in_old_release(old_python, f"gangproof.prove('yunikorn', {sizes}, certificate='old.smt2')")
    claims = re.findall(r':claim "(\w+)"', Path("old.smt2").read_text())
    answer = migrated("old.smt2", "verify-certificate old.smt2")
    assert answer["verdict"] == "verified"
    assert set(claims) <= set(answer["claims"])


PROGRAM = """
import gangproof
from inline_variations import {name}

variation = {name}()
print(gangproof.check(variation, resume="{name}.checkpoint").coverage.distinct_states)
open("ran to its end", "w").close()
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "states"), [("guards_in_a_loop", 1_608), ("variation_of_a_variation", 756), ("one_more_property", 1_394)]
)
def test_a_variation_that_a_script_builds(name, states, follow):
    shutil.copy(inline_variations.__file__, ".")
    Path("program.py").write_text(PROGRAM.format(name=name))
    command = [sys.executable, "program.py", "--fast"]
    follow(subprocess.run(command, capture_output=True, text=True).stderr)
    assert not Path("ran to its end").exists()
    assert int(subprocess.run(command, capture_output=True, check=True).stdout) == states
    with pytest.raises(FileError, match="stale"):
        gangproof.check(getattr(inline_variations, name)(limit=2), resume=f"{name}.checkpoint")


@pytest.mark.slow
def test_a_variation_in_a_notebook(ask, old_python):
    cells = [
        "import gangproof\nnew = gangproof.vary('yunikorn', size=2, quota=3)\ns = new.state",
        "%time new.drop_guard('allocate_placeholder', 'may_start')",
        "for action, most in (('submit', 1), ('allocate_placeholder', 2)):\n"
        "    new.add_guard(action, lambda a: s.asks[a] <= most)",
        "gangproof.check(new, resume='guards_in_a_loop.checkpoint')",
    ]
    nbformat.write(new_notebook(cells=list(map(new_code_cell, cells))), "review.ipynb")
    with pytest.raises(NeedsMigration, match="--run"):
        gangproof.check(inline_variations.guards_in_a_loop(), resume="guards_in_a_loop.checkpoint")
    assert ask(f"migrate guards_in_a_loop.checkpoint --run review.ipynb --old-python {old_python}")[0] == 0
    resumed = gangproof.check(inline_variations.guards_in_a_loop(), resume="guards_in_a_loop.checkpoint")
    assert resumed.coverage.distinct_states == 1_608


@pytest.mark.slow
def test_every_kind_of_file_of_the_third_release(follow):
    shutil.copytree(DATA / "v0.3", ".", dirs_exist_ok=True)
    shutil.copy(stored_variations.__file__, "program.py")
    for _ in range(9):  # there are eight files
        done = subprocess.run([sys.executable, "program.py", "open"], capture_output=True, text=True)
        if done.returncode == 0:
            break
        follow(done.stderr)
    assert json.loads(done.stdout) == json.loads(Path("answers.json").read_text())


@pytest.mark.slow
def test_a_file_of_other_changes_is_left_alone(ask, old_python):
    Path("variation.py").write_text(Path("variation.py").read_text().replace("may_start", "comes_first"))
    before = {name: Path(name).read_bytes() for name in ("variation.checkpoint", "variation.py")}
    for file in before:
        status, _, err = ask(f"migrate {file} variation.py:no_gate --old-python {old_python}")
        assert (status, "is unchanged" in err, Path(file).read_bytes()) == (2, True, before[file])
    assert not list(Path().glob("*.before"))


@pytest.mark.slow
def test_an_interrupted_migration_is_repeated_and_no_other_file_is_replaced(monkeypatch, old_python):
    file, words = Path("yunikorn.checkpoint"), UNEQUAL.split()
    original = file.read_bytes()
    Path("yunikorn.checkpoint.before").write_text("the user's")

    def interrupt(*_):
        raise KeyboardInterrupt

    with monkeypatch.context() as patch:
        patch.setattr(shutil, "copymode", interrupt)
        with pytest.raises(KeyboardInterrupt):
            replacing.migrate(file, words, old_python)
    assert file.read_bytes() == original
    replacing.migrate(file, words, old_python)
    kept = {path.name: path.read_bytes() for path in Path().glob("*.before*")}
    assert kept == {"yunikorn.checkpoint.before": b"the user's", "yunikorn.checkpoint.before.2": original}


def test_without_the_old_release_it_says_what_to_install(ask, monkeypatch):
    command = f"migrate yunikorn.checkpoint {UNEQUAL}"
    assert "does not have gangproof 0.11.0" in ask(f"{command} --old-python {sys.executable}")[2]
    monkeypatch.setattr(old_release, "COMMIT", "1" * 40)
    status, _, err = ask(command)
    assert (status, "Install that release" in err) == (2, True)


@pytest.mark.slow
@pytest.mark.parametrize("spec", ["yunikorn apps=1 size=2", f"{ONE_ROW} jobs=1 edition=design timers=off"])
def test_the_files_of_the_last_release_need_no_migration(spec, old_python, ask):
    """That release gave these specs cells and constants that they have lost, and called the edition ``seed``."""
    commands = [
        f"check {spec} --checkpoint run --max-states 20",
        f"sweep {spec} --workers 1 --results results",
        f"prove {spec} --certificate proof.smt2",
    ]
    in_old_release(old_python, f"from gangproof.cli import run\nfor line in {commands}: run(line.split())")
    whole = json.loads(ask(f"check {spec} --json")[1])["distinct_states"]
    assert json.loads(ask(f"check {spec} --resume run --json")[1])["distinct_states"] == whole
    assert json.loads(ask(f"{commands[1]} --json")[1])["reused"] == 1
    assert ask("verify-certificate proof.smt2")[0] == 0
