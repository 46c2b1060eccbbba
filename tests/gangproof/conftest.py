"""A spec as a user writes it, a browser, and the clock of cluster searches."""

import os
import shutil
from pathlib import Path

import pytest

from tests.helpers.gangproof.command_line import TOY
from tests.helpers.gangproof.step_clock import step_clock


@pytest.fixture(autouse=True)
def searches_count_steps():
    with step_clock():
        yield


@pytest.fixture
def toy(tmp_path: Path) -> str:
    (tmp_path / "my_spec.py").write_text(TOY)
    return f"{tmp_path / 'my_spec.py'}:toy"


@pytest.fixture(scope="module")
def browser():
    """Headless Chromium. Without one on the PATH the test is skipped; CI fails instead."""
    from playwright.sync_api import sync_playwright

    path = next(filter(None, map(shutil.which, ("chromium", "chromium-browser", "google-chrome"))), None)
    if path is None:
        stop = pytest.fail if os.environ.get("GANGPROOF_BROWSER") == "required" else pytest.skip
        stop("no chromium on the PATH: the pages are not tested in a browser")
    with sync_playwright() as playwright:
        launched = playwright.chromium.launch(executable_path=path)
        yield launched
        launched.close()
