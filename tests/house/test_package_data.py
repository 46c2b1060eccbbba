"""Templates and schemas are in the wheel: an editable install finds them even where they are not."""

import tomllib

import pytest

from tests.helpers.house.sources import PACKAGES
from tests.helpers.paths import ROOT


@pytest.mark.extended
def test_what_is_read_at_run_time_is_package_data() -> None:
    patterns = tomllib.loads((ROOT / "pyproject.toml").read_text())["tool"]["setuptools"]["package-data"]["*"]
    files = [path for name in PACKAGES for path in (ROOT / name).rglob("*")]
    packages = [path.parent for path in files if path.name == "__init__.py"]
    shipped = {path for package in packages for pattern in patterns for path in package.glob(pattern)}
    assert {path for path in files if path.suffix in (".j2", ".html", ".css", ".js", ".json")} - shipped == set()
