"""A name means one thing, the answer says which, and what a command advises can be run."""

import inspect
import json
import re
import shlex
import shutil

import pytest

import gangproof
from gangproof.cli import run
from model.language import SpecError
from model.language.storage.digest import digest
from specs._support.loading import SpecLoadError, find_function, load_spec
from specs._support.subjects import subject_of
from specs.ray.design import design
from specs.registry import SOURCE_DESIGNS
from tests.helpers.specs.loading import load_family

pytestmark = pytest.mark.extended


def built(words):
    spec, *assignments = words.split()
    return load_spec(spec, assignments)


def test_machines_of_one_name_have_different_subjects(tmp_path):
    file = inspect.getsourcefile(inspect.unwrap(design))
    copy = shutil.copy(file, tmp_path)
    subjects = [subject_of(built(words)) for words in ("ray", "ray edition=design", file, copy)]
    assert len(set(subjects)) == 4
    assert subject_of(gangproof.vary("ray")) == subjects[0]
    assert subject_of(design()) == subjects[2]
    assert subject_of(gangproof.vary("gang").remove("node_capacity")) == "your file test_names.py"


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("command", ["check", "show", "prove", "simulate --walks 1", "sweep", "diff --new quota=2"])
def test_the_heading_has_the_subject(command, capsys):
    run([*command.split(), "gang", "apps=1"])
    assert subject_of(built("gang")) in " ".join(capsys.readouterr().out.split()[:15])


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    ("before", "command", "spec"),
    [
        ("", "explain gang --state state[app1]==KILLED", "gang"),
        ("", "export gang --to promela", "gang"),
        ("", "slice volcano", "volcano"),
        ("", "mutants gang --workers 1", "gang"),
        (
            "check gang --property every_app_finishes --trace t.json --trace-format itf",
            "replay gang --trace t.json",
            "gang",
        ),
        ("prove gang apps=1 --certificate c.smt2", "verify-certificate c.smt2", "gang"),
    ],
)
def test_every_other_answer_names_its_subject(before, command, spec, tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    if before:
        run(before.split())
        capsys.readouterr()
    assert run(command.split()) == 0
    assert subject_of(built(spec)) in "".join(capsys.readouterr())


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("name", SOURCE_DESIGNS)
def test_no_variation_is_selected_by_default(name):
    assert digest(built(f"{name}:design edition=design")) == digest(load_spec(f"specs/{name}/design.py"))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "shared", "of_design"),
    [
        ("yunikorn", "capacity=2 queues=two_leaves gate=reserves timers=off", ""),
        ("ray", "instances=2 jobs=1", "edition=current timers=slow vanish=true crash=true forget=true"),
        ("volcano", "edition=current bind_failures=1", ""),
        ("kubernetes", "pods=2 nodes=2 late=true memory=2 needs=1,2", "edition=current failures=1"),
        ("predicate_cache", "edition=current", ""),
    ],
)
def test_a_variation_of_the_design_has_the_runs_of_the_name(name, shared, of_design):
    named = gangproof.check(built(f"{name} {shared}")).coverage
    varied = gangproof.check(built(f"{name}:design {shared} {of_design}")).coverage
    assert (varied.distinct_states, varied.actions) == (named.distinct_states, named.actions)


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("name", SOURCE_DESIGNS)
def test_a_proof_for_any_value_accepts_a_listed_parameter_or_says_why_not(name):
    accepted = inspect.signature(find_function(f"{name}:design")).parameters
    for parameter in inspect.signature(find_function(name)).parameters.keys() - accepted.keys():
        with pytest.raises(SpecLoadError, match=f"so not {parameter}: ") as refused:
            load_family(name, [], [parameter])
        assert name == "yunikorn" or "edition=current" not in str(refused.value)


@pytest.mark.slow
def test_a_violation_of_a_variation_is_repeated_by_its_command():
    proof = gangproof.prove("yunikorn", queues="two_leaves", any_values="capacity", only="no_starving_gangs")
    command = next(claimed.command for claimed in proof.claimed if claimed.command)
    assert run(shlex.split(command)[1:]) == 1


def test_one_public_function_needs_no_name(tmp_path):
    file = tmp_path / "q.py"
    file.write_text("from specs.gang import gang\ndef _apps(): return 1\ndef pool(): return gang(apps=_apps())\n")
    assert digest(load_spec(str(file))) == digest(built("gang apps=1"))
    file.write_text(file.read_text().replace("_apps", "apps"))
    with pytest.raises(SpecLoadError, match="has several specs"):
        load_spec(str(file))


@pytest.fixture
def example(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    assert run(["example", "greedy-loses"]) == 0


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    "guess",
    [
        "diff gang quota=2",
        "fuzz yunikorn",
        "check yunikorn-current",
        "list policies",
        "list examples",
        "explain gang quota_never_exceeded",
        "review greedy-loses --policy yunikorn-current:config=+pack",
    ],
)
@pytest.mark.usefixtures("example")
def test_the_error_of_a_guess_has_a_command_that_works(guess, capsys):
    assert run(guess.split()) == 2
    commands = re.findall(r"(?:run|as in) gangproof ([^;\n]+)", capsys.readouterr().err)
    assert commands
    for words in map(shlex.split, commands):
        if words[0] == "fuzz":
            words += ["--inputs" if "--driver" in words else "--clusters", "1"]
        assert run(words) in (0, 1, 3, 4)


@pytest.mark.usefixtures("example")
def test_the_policy_that_compare_prints_is_accepted(capsys):
    def answer(command, policy):
        assert run([command, "greedy-loses", "--policy", policy, "--json"]) == 0
        return json.loads(capsys.readouterr().out)

    run(["compare", "greedy-loses"])
    printed = re.search(r"--policy (\S+)", capsys.readouterr().out)[1]
    for command in ("schedule", "explain-pending"):
        assert len(answer(command, "yunikorn-current")["admitted"]) == 1
        assert len(answer(command, printed)["admitted"]) == 2
    assert len(answer("compare", "first-fit,best-fit")["policies"]) == 2
    assert run(["schedule", "greedy-loses", "--policy", "first-fit,best-fit"]) == 2


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    ("guess", "spelling"),
    [
        ("export gang --format tla", "--to"),
        ("check gang --skip node_capacity", "--only"),
        ("init", "example"),
        ("check gang -o json", "--json"),
        ("check gang --invariant node_capacity", "--only"),
        ("fuzz --policy volcano -n 5", "--clusters"),
        ("compare -f cluster.yaml", "without an option"),
        ("check gang --quota 3", "quota=VALUE"),
        ("check gang node_capacity", "--only"),
        ("diff gang quota=2 quota=3", "--old quota=2 --new quota=3"),
        ("schedule . --policy greedy", "--policy first-fit"),
    ],
)
def test_the_error_of_a_guess_has_the_spelling(guess, spelling, capsys):
    assert run(guess.split()) == 2
    assert spelling in capsys.readouterr().err


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("use", [lambda size: size + 1, lambda size: 2 * size, lambda size: size < 3])
def test_a_table_in_arithmetic_asks_for_its_index(use):
    with pytest.raises(SpecError, match=re.escape("write size[...]")):
        use(gangproof.vary("yunikorn").state.size)


def test_a_certificate_of_another_spec_gets_no_subject(tmp_path):
    gangproof.prove("gang", apps=1, certificate=tmp_path / "c.smt2")
    assert not gangproof.verify_certificate(tmp_path / "c.smt2", "coscheduling").about
