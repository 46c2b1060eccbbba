"""A spec in a package works from the command line, as a file and by the name of its module."""

import subprocess
import sys

import pytest

pytestmark = pytest.mark.extended

SPEC = """
from model.language import Machine, Sort, all_
from {package}limits import MOST

class Job(Sort):
    pass

def counter(top: int = 2) -> Machine:
    m = Machine("counter")
    m.sort(Job, 1)
    n = m.variable("n", Job, range(4), init=0)

    @m.action
    def step(j: Job):
        n[j] = (n[j] + 1) % (top + 1)

    @m.always
    def stays_low():
        return all_(n[j] <= MOST for j in Job)

    return m
"""


def write(root, name, package):
    (root / name / "designs").mkdir(parents=True)
    (root / name / "__init__.py").touch()
    (root / name / "limits.py").write_text("MOST = 2")
    (root / name / "designs" / "counter.py").write_text(SPEC.format(package=package))


def status(folder, *words):
    return subprocess.run([sys.executable, "-P", "-m", "gangproof", *words], cwd=folder, check=False).returncode


@pytest.mark.extended(cases=2)
@pytest.mark.parametrize(
    ("name", "package", "spec"),
    [
        ("lab", "..", "lab/designs/counter.py"),
        ("lab", "..", "lab.designs.counter:counter"),
        ("lab", "lab.", "lab.designs.counter"),
        ("specs", "specs.", "specs/designs/counter.py"),
    ],
)
def test_it_imports_its_package(tmp_path, name, package, spec):
    write(tmp_path, name, package)
    assert status(tmp_path, "check", spec, "top=3") == 1


@pytest.mark.slow
def test_a_sweep_takes_the_package_along(tmp_path):
    from gangproof.designs.sweeps.source import source_of

    write(tmp_path, "lab", "..")
    source = source_of(str(tmp_path / "lab" / "designs" / "counter.py"))
    assert {"lab/designs/counter.py", "lab/limits.py", "lab/__init__.py"} == set(source.files)
    assert status(tmp_path / "lab" / "designs", "sweep", "counter.py", "top=1,2", "--workers", "1") == 0
