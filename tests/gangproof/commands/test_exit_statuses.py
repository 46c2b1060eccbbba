"""The command line: exit statuses, JSON against the published schemas, and mistakes reported in one line."""

import json
import os
import re
import shlex
import subprocess
import sys
from importlib.resources import files
from pathlib import Path

import jsonschema
import pytest

import gangproof
from gangproof.cli import run
from tests.helpers.gangproof.command_line import EXAMPLE, TOY, answer


@pytest.mark.extended
def test_list_names_every_shipped_spec(capsys: pytest.CaptureFixture[str]) -> None:
    status, parsed, _ = answer(capsys, "list")
    assert status == 0
    names = {s["name"] for s in parsed["specs"]}
    assert {"gang", "yunikorn", "autoscaled_gang"} <= names
    assert all(s["actions"] and s["properties"] and s["mutants"] for s in parsed["specs"])


def test_show_lists_every_action_and_property(capsys):
    assert run(["show", "gang"]) == 0
    text, machine = capsys.readouterr().out, gangproof.machine("gang")
    assert [each.name for each in (*machine.actions, *machine.properties) if each.name not in text] == []


@pytest.mark.parametrize(("module", "status"), [("model.lowering", 2), ("reference.dynamics", 70)])
def test_only_a_recursion_in_the_model_checker_is_blamed_on_the_spec(monkeypatch, module, status):
    scope = {"__name__": module}
    exec("def main(*arguments, **options): main()", scope)  # noqa: S102
    monkeypatch.setattr("click.Command.main", scope["main"])
    assert run(["list"]) == status


@pytest.mark.extended
def test_list_as_text_fits_80_columns(capsys: pytest.CaptureFixture[str]) -> None:
    assert run(["list"]) == run(["list", "yunikorn"]) == 0
    lines = capsys.readouterr().out.splitlines()
    assert lines
    assert max(map(len, lines)) <= 80


def test_check_counts_size_s_of_the_benchmark(capsys: pytest.CaptureFixture[str]) -> None:
    status, parsed, _ = answer(capsys, "check", "gang", "apps=4", "size=3", "nodes=2", "capacity=4", "quota=7")
    assert (status, parsed["verdict"]) == (0, "holds")
    assert (parsed["distinct_states"], parsed["transitions"], parsed["depth"]) == (90_428, 418_348, 32)


def test_check_of_a_users_spec(capsys: pytest.CaptureFixture[str], toy: str) -> None:
    status, parsed, _ = answer(capsys, "check", toy)
    assert (status, parsed["distinct_states"]) == (0, 3)
    status, parsed, _ = answer(capsys, "check", toy, "leak=true")
    assert (status, parsed["verdict"], parsed["trace_property"]) == (1, "violated", "slots_suffice")
    assert [row["action"] for row in parsed["trace"]] == [None, "start", "start"]


def test_check_as_text_fits_80_columns(capsys: pytest.CaptureFixture[str], toy: str) -> None:
    assert run(["check", toy, "leak=true"]) == 1
    text = capsys.readouterr().out
    assert re.search(r"VIOLATED: slots_suffice\b.* in step 2 ", " ".join(text.split()))
    assert max(len(line) for line in text.splitlines() if "/" not in line) <= 80


def test_an_exhausted_budget_is_unknown(capsys: pytest.CaptureFixture[str]) -> None:
    status, parsed, _ = answer(
        capsys, "check", "gang", "apps=4", "size=3", "capacity=4", "quota=7", "--max-states", "1000"
    )
    assert (status, parsed["verdict"], parsed["complete"]) == (3, "unknown", False)
    assert "1,000" in parsed["budget"]


def test_a_vacuous_spec_names_its_vacuous_parts(capsys: pytest.CaptureFixture[str], toy: str) -> None:
    status, parsed, _ = answer(capsys, "check", toy, "jobs=1", "slots=0")
    assert (status, parsed["verdict"]) in {(4, "vacuous"), (1, "violated")}  # nothing can start: a deadlock at once
    assert parsed["distinct_states"] == 1


def test_a_built_in_property_can_be_shown(capsys: pytest.CaptureFixture[str], toy: str) -> None:
    assert run(["check", toy, "jobs=1", "slots=0", "--property", "deadlock_free"]) == 1
    assert "VIOLATED: deadlock_free" in capsys.readouterr().out
    assert run(["check", toy, "--property", "values_in_range"]) == 0
    assert "There is no run to show for values_in_range" in capsys.readouterr().out


def test_a_goal_that_is_never_reached_is_reported(capsys: pytest.CaptureFixture[str], tmp_path: Path) -> None:
    spec = tmp_path / "unreached.py"
    goal = "    @m.sometimes\n    def all_run() -> Expr:\n        return count_(running[j] for j in Job) == 2\n\n"
    spec.write_text(TOY.replace("    return m", goal + "    return m"))
    assert run(["check", f"{spec}:toy"]) == 4
    text = capsys.readouterr().out
    assert "VACUOUS: all_run describes a situation" in text
    assert "says nothing" not in text


@pytest.mark.parametrize(
    ("arguments", "told"),
    [
        (["check", "no_such_spec"], "no_such_spec"),
        (["check", "gang", "sizes=3"], "sizes"),
        (["check", "gang", "size=three"], "three"),
        (["check", "gang", "size"], "size"),
        (["check", "yunikorn", "edition=design", "policy=lifo"], "lifo"),
        (["check", "missing.py:toy"], "missing.py"),
        (["check", "gang", "--max-memory", "lots"], "lots"),
        (["check", "gang", "--max-states", "0"], "0"),
        (["check", "gang", "--property", "nonsense"], "nonsense"),
        (["simulate", "gang", "--walks", "0"], "0"),
        (["simulate", "gang", "--steps", "1e3"], "1e3"),
        (["simulate", "gang", "--seed", "-1"], "-1"),
        (["simulate", "gang", "--property", "nonsense"], "nonsense"),
        (["simulate", "no_such_spec"], "no_such_spec"),
        (["check", "gang", "--trace-format", "svg"], "svg"),
        (["check", "gang", "--trace-format", "itf", "--json"], "--trace FILE"),
        (
            ["check", "yunikorn", "edition=design", "queues=two_leaves", "--trace", "no/such/dir/trace.txt"],
            "no/such/dir",
        ),
        (["explain", "gang"], "--state, --action"),
        (["explain", "gang", "--state", "state[app9] == NEW"], "no element of App is named app9"),
        (["explain", "gang", "--state", "state[app1] = NEW"], "cannot be read"),
        (["explain", "gang", "--state", "state[app1]"], "expected a condition"),
        (["explain", "gang", "--action", "allocate(app1)"], "takes (a, n)"),
        (["explain", "gang", "--action", "submit(app1)", "--step", "3"], "--step needs"),
        (["explain", "gang", "--action", "submit(app1)", "--property", "nonsense"], "nonsense"),
        (
            ["explain", "gang", "--action", "submit(app1)", "--property", "node_capacity"],
            "no run to examine for node_capacity",
        ),
        (["explain", "gang", "--state", "state[app1] == NEW", "--property", "node_capacity"], "combined with --state"),
        (
            ["explain", "gang", "--state", "state[app1] == PENDING", "--action", "submit(app1)", "--step", "9"],
            "ends at step 1",
        ),
        (["export", "gang"], "--to"),
        (["export", "gang", "--to", "alloy"], "'alloy' is not one of 'dot', 'mermaid'"),
        (["export", "gang", "--to", "dot", "--project", "nonsense"], "nothing named nonsense"),
        (["export", "gang", "--to", "dot", "--project", "state[app1]; reals"], "cannot be read"),
        (["export", "gang", "--to", "dot", "-o", "no/such/dir/gang.dot"], "no/such/dir"),
        (["schedule", "no/such/directory"], "no/such/directory"),
        (["schedule", "--policy", "lifo", str(EXAMPLE)], "lifo"),
        (["place", "--gap", "5", str(EXAMPLE)], "0.1%"),
        (["place", "--method", "guess", str(EXAMPLE)], "guess"),
        (["review", str(EXAMPLE), "-o", "no/such/dir/report.html"], "no/such/dir"),
        (["compare"], "INPUT"),
        (["no-such-command"], "no-such-command"),
    ],
)
def test_a_users_mistake_is_one_message_and_exit_2(
    capsys: pytest.CaptureFixture[str], arguments: list[str], told: str
) -> None:
    assert run(arguments) == 2
    err = capsys.readouterr().err
    assert told in err
    assert len(err.splitlines()) == 1
    assert err.startswith("error: ")


def test_a_mistake_in_a_users_spec_names_its_line(capsys: pytest.CaptureFixture[str], tmp_path: Path) -> None:
    spec = tmp_path / "broken.py"
    spec.write_text(TOY.replace("require(~running[j],", "require(runing[j] and"))
    assert run(["check", f"{spec}:toy"]) == 2
    line = next(i for i, text in enumerate(spec.read_text().splitlines(), 1) if " and" in text)
    assert f"broken.py:{line}" in capsys.readouterr().err


@pytest.mark.extended
def test_output_that_is_not_buffered_is_whole_or_an_error(tmp_path: Path) -> None:
    """A raw file silently drops the rest of a partial write."""
    # -B, because the limit would also truncate bytecode files.
    command = f"ulimit -f 1; exec {shlex.quote(sys.executable)} -B -m gangproof check gang --json > out.json"
    environment = {**os.environ, "PYTHONUNBUFFERED": "1", "PYTHONPATH": str(EXAMPLE.parents[1])}
    done = subprocess.run(["bash", "-c", command], cwd=tmp_path, env=environment, capture_output=True, text=True)
    assert done.returncode == 2
    assert "the output cannot be written" in done.stderr


@pytest.mark.slow
def test_every_schema_is_a_schema() -> None:
    schemas = [f for f in (files("gangproof") / "schemas").iterdir() if f.name.endswith(".json")]
    assert {f.name.removesuffix(".json") for f in schemas} >= {
        "list",
        "check",
        "simulate",
        "simulate_cluster",
        "prove",
        "verify-certificate",
        "schedule",
        "place",
        "scenario",
        "sweep",
        "compare",
        "review",
    }
    for schema in schemas:
        jsonschema.Draft202012Validator.check_schema(json.loads(schema.read_text()))


def test_schedule_and_place_the_example(capsys: pytest.CaptureFixture[str]) -> None:
    status, greedy, _ = answer(capsys, "schedule", str(EXAMPLE))
    assert status == 0
    status, best, _ = answer(capsys, "place", str(EXAMPLE))
    assert (status, best["status"], best["gap"]) == (0, "OPTIMAL", 0)
    assert best["admitted_gangs"] > greedy["admitted_gangs"]
    for answered in (greedy, best):
        assert answered["admitted_gangs"] == len(answered["admitted"])
        assert answered["admitted_gangs"] + len(answered["pending"]) == 3


@pytest.mark.extended
def test_compare_the_example(capsys: pytest.CaptureFixture[str]) -> None:
    status, parsed, _ = answer(capsys, "compare", str(EXAMPLE))
    assert status == 0
    (policy,) = parsed["policies"]
    assert policy["gap"] > 0
    assert parsed["witness"] is not None


@pytest.mark.extended
def test_placements_as_text_fit_80_columns(capsys: pytest.CaptureFixture[str]) -> None:
    for command in ("schedule", "place", "compare"):
        assert run([command, str(EXAMPLE)]) == 0
        assert max(map(len, capsys.readouterr().out.splitlines())) <= 80


@pytest.mark.parametrize(
    ("arguments", "hint"),
    [
        (["chek", "gang"], "Did you mean check?"),
        (["simulate", str(EXAMPLE), "--walks", "3"], "--walks cannot be combined with a cluster"),
        (["conform", "gang", str(EXAMPLE)], "is a directory"),
    ],
)
def test_a_common_mistake_gets_a_hint(arguments: list[str], hint: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert run(arguments) == 2
    assert hint in capsys.readouterr().err


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    ("arguments", "unused"),
    [
        (["--help"], "llvmlite numba numpy ortools yaml z3"),
        (
            ["check", "gang", "--json"],
            "gangproof.commands.ci.cases jinja2 msgspec numba ortools reference.cluster yaml z3",
        ),
        (["simulate", "gang", "--walks", "1"], "numba ortools z3"),
        (["schedule", str(EXAMPLE)], "jinja2 model numpy ortools reference.schedulers.volcano specs"),
    ],
)
def test_a_command_imports_only_what_it_uses(arguments: list[str], unused: str) -> None:
    """Imports take longer than a small check."""
    command = [sys.executable, "-v", "-m", "gangproof", *arguments]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    imported = set(re.findall(r"^import '([\w.]+)'", done.stderr, re.MULTILINE))
    assert (done.returncode in (0, 3), bool(done.stdout), "gangproof.cli" in imported) == (True, True, True)
    assert not imported & set(unused.split())
