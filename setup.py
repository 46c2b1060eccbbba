"""Copies examples/ and notebooks/ into the wheel. Everything else is configured in pyproject.toml."""

import runpy
import shutil
from pathlib import Path

from setuptools import setup
from setuptools.command.build_py import build_py


class BuildWithExamples(build_py):
    """Adds the examples, which live outside the packages, as data of ``gangproof``."""

    def run(self) -> None:
        super().run()
        for name in ("examples", "notebooks"):
            target = Path(self.build_lib, "gangproof", name)
            shutil.rmtree(target, ignore_errors=True)
            shutil.copytree(name, target, ignore=shutil.ignore_patterns("__pycache__", ".*"))
        include_linked_pages = runpy.run_path("gangproof/inputs/linked_pages.py")["include_linked_pages"]
        include_linked_pages(Path("notebooks"), Path(self.build_lib, "gangproof", "notebooks"))


setup(cmdclass={"build_py": BuildWithExamples})
