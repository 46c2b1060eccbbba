"""Each public function describes all its parameters, and has an example that prints what it shows."""

import doctest
import inspect
import runpy

import pytest

import gangproof
from tests.helpers.paths import ROOT

GENERATOR = runpy.run_path(str(ROOT / "docs" / "site" / "api_reference.py"))
FUNCTIONS = GENERATOR["public_functions"]()


def test_the_page_is_current():
    assert GENERATOR["page"]() == GENERATOR["PAGE"].read_text(encoding="utf-8"), "run: make generated ONLY=api.md"


@pytest.mark.parametrize("name", FUNCTIONS)
def test_every_parameter_is_described(name):
    documented = GENERATOR["documentation"](FUNCTIONS[name]).params
    described = [parameter.arg_name.lstrip("*") for parameter in documented if parameter.description]
    assert sorted(described) == sorted(inspect.signature(FUNCTIONS[name]).parameters)


@pytest.mark.extended
@pytest.mark.parametrize("name", FUNCTIONS)
def test_the_example_prints_what_it_shows(name, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    text = "\n".join(example.description for example in GENERATOR["documentation"](FUNCTIONS[name]).examples)
    example = doctest.DocTestParser().get_doctest(text, {"gangproof": gangproof, "__name__": "__main__"}, name, None, 0)
    assert example.examples
    report = []
    assert not doctest.DocTestRunner(verbose=False).run(example, out=report.append).failed, "".join(report)
