"""`bench/specs.py` covers every edition of every shipped spec, and has a large scope for each."""

import importlib.util
from types import ModuleType

import pytest

from specs._support.editions import default_edition, editions
from specs._support.loading import load_spec
from specs.registry import SHIPPED, spec_function
from tests.helpers.paths import ROOT

FILE = ROOT / "bench" / "specs.py"


@pytest.fixture(scope="module")
def bench() -> ModuleType:
    spec = importlib.util.spec_from_file_location("bench_specs", FILE)
    assert spec is not None
    assert spec.loader is not None
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("spec", SHIPPED)
@pytest.mark.no_cover
def test_scopes_are_valid_and_cover_every_edition(spec: str, bench: ModuleType) -> None:
    function, scopes = spec_function(spec), ("", *bench.SCOPES.get(spec, ()), *bench.LARGE[spec])
    for scope in scopes:
        load_spec(spec, scope.split())
    named = {
        value for scope in scopes for name, _, value in (w.partition("=") for w in scope.split()) if name == "edition"
    }
    named |= {default_edition(function)} - {""}
    assert named == set(editions(function))


def test_nothing_else_is(bench: ModuleType) -> None:
    assert {*bench.SCOPES, *bench.LARGE} <= set(SHIPPED)
