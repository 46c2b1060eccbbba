"""Runs the tests of one source file, and shows the lines of it that they miss. This is ``make test FILE=...``.

Most tests reach the code through a command, so neither their imports nor their folders say which files they cover. A
recording of coverage would, but it takes an hour and goes stale. So we search the tests as a search engine would, with
the source file as the query. A test file ranks high if it shares rare words with it (the cosine of TF-IDF vectors):

    model/difference/trends.py    Trend, WORSE, is_doomed, ...    tests/model/difference/test_trends.py

The file's whole folder is a second query, and the two scores are multiplied. Otherwise an inner module, whose words no
test uses, would match the tests of unrelated code with similar algorithms.

The result is a guess, and the report of coverage says how good it was.
"""

import argparse
import math
import os
import re
import subprocess
import sys
import tempfile
from collections import Counter
from pathlib import Path

from tests.helpers.house.sources import PACKAGES
from tests.helpers.paths import ROOT

DEFAULT_COUNT = 8
"""Twice as many test files take twice as long, and seldom add the one that matters."""

_IDENTIFIER = re.compile(r"[A-Za-z_]\w{2,}")
_PART_OF_IDENTIFIER = re.compile(r"[A-Z]?[a-z]{3,}")


def related_tests(root: Path, file: Path) -> list[Path]:
    """Return the test files that share a telling word with ``file``, the most alike first. All are below ``root``."""
    words_of_tests = {path.relative_to(root): _words(root, path) for path in sorted(root.glob("tests/**/test_*.py"))}
    if file in words_of_tests:
        return [file]
    files_with = Counter(word for words in words_of_tests.values() for word in words)
    rarity = {word: math.log(len(words_of_tests) / count) for word, count in files_with.items()}

    def weights(words: Counter[str]) -> dict[str, float]:
        # The logarithm keeps one word that is repeated very often from deciding alone.
        return {word: (1 + math.log(count)) * rarity[word] for word, count in words.items() if word in rarity}

    words_of_folder = Counter[str]()
    for neighbour in {root / file, *(root / file.parent).glob("*.py")}:
        words_of_folder.update(_words(root, neighbour))
    queries = weights(_words(root, root / file)), weights(words_of_folder)

    scores = {}
    for test, words in words_of_tests.items():
        document = weights(words)
        scores[test] = math.prod(_likeness(document, query) for query in queries)
    return sorted((test for test in scores if scores[test] > 0), key=lambda test: -scores[test])


def _likeness(document: dict[str, float], query: dict[str, float]) -> float:
    shared = math.fsum(document[word] * query[word] for word in document.keys() & query.keys())
    return shared / math.hypot(*document.values()) if shared else 0  # so that a long test file does not always win


def _words(root: Path, path: Path) -> Counter[str]:
    """Count the words in a file and its path. ``is_doomed`` counts as itself, and also as ``doomed``."""
    text = f"{path.relative_to(root)} {path.read_text(encoding='utf-8', errors='replace')}"
    return Counter(_IDENTIFIER.findall(text)) + Counter(part.lower() for part in _PART_OF_IDENTIFIER.findall(text))


def run_tests(file: Path, tests: list[Path], pytest_options: list[str]) -> int:
    """Run the cases that CI runs, and return pytest's exit status. For a source file, report its coverage."""
    pytest = [sys.executable, "-m", "pytest", "-q", "--suite=quick", "--suite=extended", *pytest_options, *tests]
    if file.suffix != ".py" or file.parts[0] not in PACKAGES:
        return subprocess.run(pytest, cwd=ROOT, check=False).returncode
    with tempfile.TemporaryDirectory() as folder:
        environment = {**os.environ, "COVERAGE_FILE": str(Path(folder, "coverage"))}
        measuring = [f"--cov={file.parent}", "--cov-report=", "--cov-fail-under=0"]
        status = subprocess.run([*pytest, *measuring], cwd=ROOT, env=environment, check=False).returncode
        report = ["report", f"--include={file}", "--show-missing", "--no-skip-covered", "--fail-under=0"]
        subprocess.run([sys.executable, "-m", "coverage", *report], cwd=ROOT, env=environment, check=False)
    return status


def main(arguments: list[str] | None = None) -> int:
    parser = argparse.ArgumentParser(
        description="Run the tests of one file. Other options go to pytest.", allow_abbrev=False
    )
    parser.add_argument("file", type=Path)
    parser.add_argument("--count", type=int, default=DEFAULT_COUNT, help="how many test files to run")
    parser.add_argument("--list", action="store_true", help="only print them")
    options, pytest_options = parser.parse_known_args(arguments)
    path = options.file.resolve()
    if not path.is_file() or not path.is_relative_to(ROOT):
        parser.error(f"{options.file} is not a file of this repository")
    if options.count < 1:
        parser.error(f"--count is {options.count}, expected at least 1")

    file = path.relative_to(ROOT)
    tests = related_tests(ROOT, file)[: options.count]
    if not tests:  # pytest would run all tests
        parser.error(f"no test shares a word with {file}")
    print(*tests, sep="\n", flush=True)
    return 0 if options.list else run_tests(file, tests, pytest_options)


if __name__ == "__main__":
    sys.exit(main())
