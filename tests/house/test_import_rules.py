"""The rules about imports that the contracts of import-linter in pyproject.toml do not state."""

from __future__ import annotations

import re
import subprocess
import sys
import tomllib
from collections.abc import Iterator
from importlib.metadata import packages_distributions, version
from pathlib import Path

import networkx
import pytest
from packaging.requirements import Requirement
from packaging.utils import canonicalize_name

from tests.helpers.house.sources import PACKAGES, imported, modules
from tests.helpers.paths import ROOT

# A tracer would take more time here than the tests do, which read the project and run nothing of it.
pytestmark = pytest.mark.no_cover

MAY_IMPORT = {
    "model": {"model"},
    "specs": {"specs", "model"},
    "reference": {"reference"},
    "solver_placement": {"solver_placement", "reference"},
    "gangproof": set(PACKAGES),
}
BOUND_FOLDERS = {("conformance",), ("seed",), ("current",), ("reclaim",)}
BELOW_ALL = ("gangproof.runtime", "gangproof.output")
DRAWING = ("canvas", "figure", "widget")
NEVER_IMPORTED = {"tests", "examples", "notebooks", "bench"}


def allowed(path: Path) -> set[str]:
    """The project's packages that the module at this path may import."""
    names = MAY_IMPORT[path.parts[0]]
    below = path.parts[2:-1]
    if (
        path.parts[0] == "specs"
        and len(path.parts) > 2
        and path.name in ("binding.py", "replayer.py")
        and (not below or below in BOUND_FOLDERS)
    ):
        return names | {"reference"}
    return names


def violations(root: Path) -> Iterator[str]:
    for path, text in modules(root, *PACKAGES):
        for line, name in imported(path, text):
            top = name.split(".")[0]
            if top in {*PACKAGES, *NEVER_IMPORTED} - allowed(path) and not name.startswith(BELOW_ALL):
                yield f"{path}:{line} imports {name}"


@pytest.mark.extended
def test_the_packages_of_reference_form_no_cycle() -> None:
    graph = networkx.DiGraph()
    for path, text in modules(ROOT, "reference"):
        for _, name in imported(path, text) if len(path.parts) > 2 else ():
            if name.startswith("reference.") and name.split(".")[1] != path.parts[1]:
                graph.add_edge(path.parts[1], name.split(".")[1])
    assert list(networkx.simple_cycles(graph)) == []


@pytest.mark.extended
@pytest.mark.parametrize("package", ["gangproof/analysis", "reference/manifests", "model/results"])
def test_the_modules_of_a_package_form_no_cycle(package: str) -> None:
    graph = networkx.DiGraph()
    for path, text in modules(ROOT, package):
        graph.add_edges_from((".".join(path.with_suffix("").parts), name) for _, name in imported(path, text))
    assert graph.edges
    assert next(networkx.simple_cycles(graph), None) is None


@pytest.mark.extended
def test_a_certificate_for_any_size_uses_nothing_of_the_prover_but_its_family() -> None:
    package = "model.prove.any_size."
    graph = networkx.DiGraph()
    for path, text in modules(ROOT, "model/prove"):
        graph.add_edges_from((".".join(path.with_suffix("").parts), name) for _, name in imported(path, text))
    own = [name for name in graph if name.startswith(f"{package}certificate.")]
    reached = {other for name in own for other in networkx.descendants(graph, name)}
    assert reached.isdisjoint({"model.prove", "model.prove.any_size"})
    inside = {name.removeprefix(package) for name in reached if name.startswith(package)}
    assert {name.partition(".")[0] for name in inside} == {"certificate"}


# Each layer of the language may import those before it. Imports for type checking do not count.
LANGUAGE_LAYERS = [
    ["python"],
    ["terms"],
    ["vocabulary"],
    ["machine", "data", "slips"],
    ["translation"],
    ["printing"],
    ["storage"],
    ["variations", "mutation", "released"],
]


def against_language_layers(root: Path) -> Iterator[str]:
    rank = {folder: number for number, layer in enumerate(LANGUAGE_LAYERS) for folder in layer}

    def rank_of(module: str) -> int:
        return rank.get(module.partition(".")[0], len(rank))

    for path, text in modules(root, "model"):
        if path.parts[1] != "language" or path.parts[2] == "__init__.py":
            continue
        own = rank_of(path.parts[2])
        assert own < len(rank), f"move {path} into the folder of its layer"
        at_run_time = re.sub(r"^if TYPE_CHECKING:\n(    .*\n)+", "", text, flags=re.MULTILINE)
        for names in re.findall(r"^ *from model\.language(?:\.| import )([\w., ]+?)(?: import |$)", at_run_time, re.M):
            yield from (f"{path} imports {name}" for name in names.split(", ") if rank_of(name) > own)


def test_the_layers_of_the_language_form_no_cycle() -> None:
    assert list(against_language_layers(ROOT)) == []


@pytest.mark.parametrize(
    ("code", "found"),
    [
        ("def f():\n    from model.language.variations.variation import Variation\n", 1),
        ("from model.language import python, machine\n", 1),
        ("from model.language import Expr\n", 1),
        ("if TYPE_CHECKING:\n    from model.language.machine.machine import Machine\n", 0),
    ],
)
def test_an_import_of_a_later_layer_of_the_language_is_caught(code: str, found: int, tmp_path: Path) -> None:
    (tmp_path / "model" / "language" / "terms").mkdir(parents=True)
    (tmp_path / "model" / "language" / "terms" / "sorts.py").write_text(code)
    assert len(list(against_language_layers(tmp_path))) == found


@pytest.mark.slow
def test_packages_keep_the_import_rules() -> None:
    assert list(violations(ROOT)) == []


@pytest.mark.parametrize(
    ("path", "source", "found"),
    [
        ("model/a.py", "import reference", "model/a.py:1 imports reference"),
        (
            "model/explore/a.py",
            "def f():\n    from reference.cluster import Node",
            "model/explore/a.py:2 imports reference.cluster",
        ),
        ("model/a.py", "import specs.gang as g", "model/a.py:1 imports specs.gang"),
        (
            "model/a.py",
            "from importlib import import_module\nimport_module('reference')",
            "model/a.py:2 imports reference",
        ),
        (
            "model/a.py",
            "import importlib\nimportlib.import_module('gangproof.cli')",
            "model/a.py:2 imports gangproof.cli",
        ),
        ("model/sub/a.py", "from ...reference import x", "model/sub/a.py:1 imports reference"),
        ("model/sub/a.py", "from .. import explore\nfrom ..explore import x", None),
        ("reference/a.py", "from model import Machine", "reference/a.py:1 imports model"),
        ("reference/a.py", "import solver_placement", "reference/a.py:1 imports solver_placement"),
        ("reference/a.py", "import os, gangproof", "reference/a.py:1 imports gangproof"),
        ("specs/gang.py", "import reference", "specs/gang.py:1 imports reference"),
        ("specs/binding.py", "import reference", "specs/binding.py:1 imports reference"),
        ("specs/yunikorn/deep/binding.py", "import reference", "specs/yunikorn/deep/binding.py:1 imports reference"),
        ("specs/yunikorn/machine.py", "if x:\n  import reference", "specs/yunikorn/machine.py:2 imports reference"),
        ("specs/yunikorn/binding.py", "import reference\nimport model", None),
        ("specs/yunikorn/current/replayer.py", "import reference\nimport model", None),
        ("specs/replayer.py", "import reference", "specs/replayer.py:1 imports reference"),
        (
            "specs/yunikorn/binding.py",
            "import solver_placement",
            "specs/yunikorn/binding.py:1 imports solver_placement",
        ),
        ("solver_placement/a.py", "import reference, model", "solver_placement/a.py:1 imports model"),
        ("solver_placement/a.py", "from reference.cluster import Node\nfrom . import b", None),
        ("gangproof/a.py", "import model, specs, reference, solver_placement", None),
        ("gangproof/a.py", "from tests.house import sources", "gangproof/a.py:1 imports tests.house"),
        ("model/a.py", "import references_elsewhere, modelling", None),
    ],
)
def test_the_rules_catch_a_made_up_violation(tmp_path: Path, path: str, source: str, found: str | None) -> None:
    file = tmp_path / path
    file.parent.mkdir(parents=True)
    file.write_text(source, encoding="utf-8")
    assert list(violations(tmp_path)) == ([found] if found else [])


def requirements(extra: str | None = None) -> list[Requirement]:
    """What pyproject.toml asks for at run time, or under an extra."""
    with (ROOT / "pyproject.toml").open("rb") as file:
        project = tomllib.load(file)["project"]
    return [
        Requirement(line) for line in (project["optional-dependencies"][extra] if extra else project["dependencies"])
    ]


def locked() -> dict[str, str]:
    lines = (ROOT / "requirements.lock").read_text(encoding="utf-8").splitlines()
    pin = re.compile(r"([\w.-]+)==([^\s;]+)(; python_version .*)?")
    pins = [pin.fullmatch(line) for line in lines if line and not line.startswith("#")]
    assert all(pins), "every line of requirements.lock is NAME==VERSION"
    return {canonicalize_name(pin[1]): pin[2] for pin in pins if pin and not pin[3]}


@pytest.mark.extended
def test_packages_import_only_declared_dependencies() -> None:
    declared = {canonicalize_name(requirement.name) for requirement in requirements()}
    drawing = declared | {canonicalize_name(requirement.name) for requirement in requirements("plots")}
    owners = packages_distributions()
    undeclared = [
        f"{path}:{line} imports {name}"
        for path, text in modules(ROOT, *PACKAGES)
        if path.parent.name != "findings"  # scripts that show a finding on the real program, where that is installed
        if path.name != "ray_probe.py"  # it runs in the Python of the user's Ray
        for line, name in imported(path, text)
        if (top := name.split(".")[0]) not in sys.stdlib_module_names
        and top not in PACKAGES
        and (path.name, top) != ("pytest_plugin.py", "pytest")  # only pytest itself loads it
        and (path.name, top) != ("in_old_release.py", "IPython")  # only for a user who has a notebook
        and not (drawing if path.parent.name == "figures" or path.stem in DRAWING else declared)
        & {canonicalize_name(owner) for owner in owners.get(top, [])}
    ]
    assert undeclared == []


@pytest.mark.parametrize("extra", [None, "dev", "plots"])
def test_the_lock_pins_every_declared_dependency_within_its_range(extra: str | None) -> None:
    pins = locked()
    outside = [
        f"{requirement}: locked {pins.get(canonicalize_name(requirement.name))}"
        for requirement in requirements(extra)
        if not requirement.specifier.contains(pins.get(canonicalize_name(requirement.name), "0"))
    ]
    assert outside == []


def test_what_runs_here_is_what_is_locked() -> None:
    assert {name: version(name) for name in locked()} == locked()


@pytest.mark.extended
def test_a_small_review_loads_no_solver_and_no_other_scheduler(tmp_path: Path) -> None:
    script = "import sys, gangproof; gangproof.review_cluster(sys.argv[1], output=sys.argv[2]); print(*sys.modules)"
    command = [sys.executable, "-c", script, "examples/spark-gangs", str(tmp_path / "page.html")]
    loaded = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=True).stdout.split()
    others = (f"reference.schedulers.{name}" for name in ("ray", "volcano", "kueue", "kubernetes", "yunikorn.core"))
    assert {"ortools", "numba", "reference.simulation", *others} & set(loaded) == set()


@pytest.mark.extended
def test_importing_the_small_packages_pulls_in_no_engine() -> None:
    """`reference` is plain Python: importing it must not load a compiler or a solver."""
    script = (
        "import sys, reference.cluster; print([m for m in ('numba', 'llvmlite', 'ortools', 'z3') if m in sys.modules])"
    )
    run = subprocess.run([sys.executable, "-c", script], cwd=ROOT, capture_output=True, text=True, check=True)
    assert run.stdout.strip() == "[]"
