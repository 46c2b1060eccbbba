"""The Python API and the command line have the same options, defaults and answers."""

import inspect
import json
import pickle
import sys

import click
import pytest

import gangproof
from gangproof.cli import cli, run
from gangproof.commands.schemas import schemas
from tests.helpers.gangproof.command_line import TOY
from tests.helpers.paths import ROOT

EXAMPLES = ROOT / "examples"
OTHER_INPUTS = {
    "notebooks",
    "async-interface",
    "busy-cluster",
    "gang-conservation",
    "own-driver",
    "gang-log",
    "job-table",
    "logs",
    "queue-tree",
    "ray-node-types",
    "real-kubernetes",
    "real-ray",
    "real-volcano",
    "real-yunikorn",
    "reservation",
    "scenarios",
    "volcano-order",
}
ALTERNATIVES = {"volcano-namespaces": "*.yaml", "volcano-weights": "*/"}
CLUSTERS = [
    str(path.relative_to(EXAMPLES))
    for name in sorted(gangproof.examples().keys() - OTHER_INPUTS)
    for path in (sorted((EXAMPLES / name).glob(ALTERNATIVES[name])) if name in ALTERNATIVES else [EXAMPLES / name])
]
FUNCTIONS = {"list": ["list_specs"], "review": ["review_cluster"], "slice": ["check_slice"]}
FUNCTIONS["compare"] = ["rank", "worst_case", "compare"]
FUNCTIONS["fuzz"] = ["fuzz", "fuzz_driver"]
FUNCTIONS["simulate"] = ["simulate", "simulate_cluster", "compare_over_time"]
WITHOUT_FUNCTION = {"migrate"}
"""It runs the user's script or notebook, and so is not called from one."""
PRESENTATION = {
    "as_json",
    "verbose",
    "junit",
    "sarif",
    "shown",
    "traced",
    "form",
    "trace_file",
    "show_run",
    "only_list",
}
PRESENTATION |= {"placements", "page"}
SELECTING = {("compare", "samples")}
"""Each of these options selects a function, and so cannot have its default."""


def without_times(value):
    if isinstance(value, dict):
        return {key: without_times(each) for key, each in value.items() if "seconds" not in key and "bytes" not in key}
    return [without_times(each) for each in value] if isinstance(value, list) else value


@pytest.fixture
def agree(capsys):
    def compare(result, *arguments):
        run([*map(str, arguments), "--json"])
        assert without_times(gangproof.to_json(result)) == without_times(json.loads(capsys.readouterr().out))

    return compare


@pytest.mark.parametrize("name", sorted(set(cli.list_commands(click.Context(cli))) - WITHOUT_FUNCTION))
def test_each_option_is_a_keyword_with_the_same_default(name):
    keywords = {}
    for function in FUNCTIONS.get(name, [name.replace("-", "_")]):
        keywords |= inspect.signature(getattr(gangproof, function)).parameters
    for option in cli.get_command(click.Context(cli), name).params:
        if isinstance(option, click.Option) and option.name not in PRESENTATION:
            default, ours = option.to_info_dict()["default"], keywords[option.name].default
            if (name, option.name) in SELECTING:
                continue
            assert ours is inspect.Parameter.empty or (default or None) == (ours or None), option.name


@pytest.mark.parametrize("example", CLUSTERS)
@pytest.mark.parametrize(
    "command",
    [
        "schedule",
        "lint",
        *(pytest.param(each, marks=pytest.mark.slow) for each in ("place", "explain-pending", "compare", "review")),
    ],
)
@pytest.mark.subset(24)
def test_cluster_commands_agree_on_every_example(command, example, agree, monkeypatch):
    path = EXAMPLES / example
    function = getattr(gangproof, FUNCTIONS.get(command, [command.replace("-", "_")])[-1])
    if command == "explain-pending":  # its sample runs must end by their steps, whatever the load
        agree(function(path, time_limit=120), command, path, "--time-limit", 120)
    elif command == "compare":  # each of its searches must end by itself, and none by its share of the time
        if example == "openb-sample":  # its later regrets take many minutes, so a number of calls ends that search
            monkeypatch.setattr(sys.modules["solver_placement.comparison.compare"], "calls_within", lambda *_: 8)
        agree(function(path, time_limit=3600), command, path, "--time-limit", 3600)
    else:
        agree(function(path), command, path)


def test_a_loaded_cluster_gives_the_answers_of_its_files(agree):
    loaded = gangproof.load(path := EXAMPLES / "stuck-gangs")
    agree(gangproof.place(loaded), "place", path)
    agree(gangproof.explain_pending(loaded), "explain-pending", path)
    assert gangproof.schedule(loaded.cluster).placement == gangproof.schedule(path).placement


def test_the_other_examples_agree(agree):
    ray, log = EXAMPLES / "raycluster", EXAMPLES / "gang-log" / "queue.jsonl"
    agree(gangproof.schedule(ray, "ray"), "schedule", ray, "--policy", "ray")
    agree(gangproof.scenario(EXAMPLES / "scenarios"), "scenario", EXAMPLES / "scenarios")
    agree(gangproof.conform("gang", log), "conform", "gang", log)


@pytest.mark.slow
def test_spec_commands_agree(agree, tmp_path):
    (tmp_path / "toy.py").write_text(TOY)
    toy, trace, certificate = f"{tmp_path}/toy.py:toy", tmp_path / "run.json", tmp_path / "toy.smt2"
    agree(gangproof.check(toy, leak=True, vacuity=True), "check", toy, "leak=true", "--vacuity")
    agree(gangproof.simulate(toy, jobs=3, walks=5), "simulate", toy, "jobs=3", "--walks", 5)
    agree(gangproof.explain(toy, action="stop(job1)"), "explain", toy, "--action", "stop(job1)")
    agree(gangproof.prove(toy, certificate=certificate), "prove", toy, "--certificate", certificate)
    agree(gangproof.prove(toy, any_size=True), "prove", toy, "--any-size")
    agree(gangproof.verify_certificate(certificate, toy), "verify-certificate", certificate, toy)
    agree(gangproof.sweep(toy, {"jobs": [1, 2]}, workers=1), "sweep", toy, "jobs=1..2", "--workers", 1)
    agree(gangproof.check_slice("yunikorn", apps=1), "slice", "yunikorn", "apps=1")
    agree(gangproof.mutants("gang", workers=1), "mutants", "gang", "--workers", 1)
    agree(gangproof.list_specs(), "list")
    run(["check", toy, "leak=true", "--trace-format", "itf", "--trace", str(trace)])
    assert gangproof.replay(toy, trace, leak=True).problem is None
    assert not gangproof.replay(toy, trace).disabled.enabled
    assert gangproof.export(toy, "tla", output=tmp_path).files == (tmp_path / "Toy.tla", tmp_path / "Toy.cfg")


def test_rays_answer_says_that_autoscaling_is_off(tmp_path, capsys):
    folder = gangproof.example("raycluster", tmp_path / "ray")
    file = folder / "cluster.yaml"
    file.write_text(file.read_text().replace("enableInTreeAutoscaling: true", "enableInTreeAutoscaling: false"))
    caveats = gangproof.to_json(gangproof.schedule(folder, "ray"))["caveats"]
    assert [each["subject"] for each in caveats] == ["enableInTreeAutoscaling"]
    assert run(["schedule", str(folder), "--policy", "ray"]) == 0
    assert "note: enableInTreeAutoscaling" in capsys.readouterr().out


def test_a_keyword_goes_to_the_spec_first():
    def spec(steps: int = 1):
        return gangproof.machine("gang", apps=steps)

    result = gangproof.simulate(spec, steps=2, walks=3)
    assert (result.parameters, result.steps, result.walks) == ({"steps": 2}, 100, 3)


def test_a_verdict_can_be_sent_to_another_process():
    verdict = gangproof.check("gang", apps=4, max_states=10, time_limit=60, max_memory="1G")
    assert pickle.loads(pickle.dumps(verdict)).outcome.exit_status == 3


@pytest.mark.parametrize(
    "call",
    [
        lambda: gangproof.check("gang", time_limit=float("nan")),
        lambda: gangproof.check("gang", max_states="many"),
        lambda: gangproof.check("gang", aps=2),
        lambda: gangproof.check("gang", resume="absent.checkpoint"),
        lambda: gangproof.prove(gangproof.machine("gang"), any_size=True),
        lambda: gangproof.prove("gang", only=["absent"]),
        lambda: gangproof.explain("gang", state="absent > 1"),
        lambda: gangproof.export("gang", "png"),
        lambda: gangproof.check_slice("gang"),
        lambda: gangproof.sweep("gang", {"apps": "many"}),
        lambda: gangproof.load(),
        lambda: gangproof.load("absent.yaml"),
        lambda: gangproof.lint(EXAMPLES / "spark-gangs", system="slurm"),
        lambda: gangproof.schedule(EXAMPLES / "spark-gangs", "absent"),
        lambda: gangproof.place(EXAMPLES / "spark-gangs", gap=2),
        lambda: gangproof.place(gangproof.load(EXAMPLES / "spark-gangs"), system="volcano"),
        lambda: gangproof.compare(EXAMPLES / "spark-gangs", objectives="absent"),
        lambda: gangproof.review_cluster(EXAMPLES / "spark-gangs", output="absent/report.html"),
        lambda: gangproof.example("absent"),
    ],
)
def test_bad_input_is_a_user_error(call):
    with pytest.raises(gangproof.UserError):
        call()


@pytest.mark.extended
def test_the_schemas_are_current():
    """To update them, run ``python -m gangproof.commands.schemas``."""
    assert [file.name for file, text in schemas() if file.read_text(encoding="utf-8") != text] == []


def test_version(capsys):
    run(["--version"])
    assert gangproof.__version__ in capsys.readouterr().out.split()
