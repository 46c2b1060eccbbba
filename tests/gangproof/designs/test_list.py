"""`list` is short, and `list NAME` explains every parameter."""

import re
import shlex

import pytest

import gangproof
from gangproof.cli import run
from specs._support.loading import find_function
from specs._support.meanings import meanings
from specs._support.parameters import parameters_of
from specs.registry import SHIPPED, SOURCE_DESIGNS
from tests.helpers.paths import ROOT


def test_each_spec_has_a_line_or_two_and_the_designs_come_first(capsys):
    assert run(["list"]) == 0
    lines = capsys.readouterr().out.splitlines()
    names = [line.split(" ")[0] for line in lines if line.split(" ")[0] in SHIPPED]
    assert (names[:6], sorted(names)) == (["reservation", *SOURCE_DESIGNS], sorted(SHIPPED))
    assert len(lines) <= 2 * len(SHIPPED) + 2 * len(SOURCE_DESIGNS) + 12


@pytest.mark.parametrize("name", SHIPPED)
def test_every_parameter_has_a_meaning(name):
    explained = [parameter for names, _ in meanings(name) for parameter in names]
    assert sorted(explained) == sorted(parameter.name for parameter in parameters_of(find_function(name)))


@pytest.mark.parametrize("name", SHIPPED)
def test_a_meaning_is_shown_with_all_the_parameters_that_it_is_about(name):
    """A part of a row would get the text of the other parameters too."""
    pages = (ROOT / SHIPPED[name].replace(".", "/")).rglob("README.md")
    rows = {row for page in pages for row in re.findall(r"^\| ([\w, ]+) \|", page.read_text("utf-8"), re.MULTILINE)}
    assert {", ".join(names) for names, _ in meanings(name)} - {"edition"} <= rows


def test_the_commands_that_it_names_show_the_other_parts(capsys):
    assert run(["list", "gang"]) == 0
    for command in re.findall(r"`gangproof (.*?)`", capsys.readouterr().out):
        assert run(shlex.split(command)) == 0
    text = capsys.readouterr().out
    (entry,) = gangproof.list_specs("gang").specs
    assert [name for name in (*entry.actions, *entry.properties, *entry.mutants) if name not in text] == []


def test_one_spec_is_explained(capsys):
    assert run(["list", "gang"]) == 0
    text = capsys.readouterr().out
    assert all(meaning in text for _, meaning in meanings("gang"))
    assert run(["list", "no_such_spec"]) == 2
