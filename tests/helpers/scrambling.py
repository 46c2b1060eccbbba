"""Runs commands with our own sentences scrambled, to show that no code depends on their wording.

A child process changes the string constants of each module as it is imported. The vowels of a sentence get accents,
which differ from one constant to the next and from one module to the next::

    "its waiting pods"  ->  "ïts wåîtíng pöds"

So code that searches, compares or cuts a sentence no longer finds its words. The length stays the same, and the
accents are removed from the output afterwards. A scrambled run must therefore give the very answer of a plain one::

    commands = ["compare examples/greedy-loses --json"]
    assert run_commands(commands, is_scrambled=True) == run_commands(commands, is_scrambled=False)

Some constants look like sentences but are not ours to reword, such as generated C or a message of Kubernetes that a
reader recognises. The argument ``kept`` names them.

With ``counts_steps``, the searches of a cluster are limited by steps, so the machine's load cannot change an answer.
"""

import contextlib
import io
import itertools
import json
import random
import re
import shlex
import subprocess
import sys
import types
import unicodedata
from collections.abc import Iterable, Sequence
from importlib.machinery import SourceFileLoader
from pathlib import Path
from typing import NamedTuple

from tests.helpers.paths import ROOT

PACKAGES = ("gangproof", "model", "reference", "solver_placement")
"""The bundled specs are left out, because they are input."""

_ACCENTED = {"a": "àáâãäå", "e": "èéêëēě", "i": "ìíîïĩī", "o": "òóôõöō", "u": "ùúûüũū"}
_WORD = re.compile(r"(?<![^\s(])[A-Z]?[a-z]+(?![^\s.,;:)]|[.:]\S)")
"""A whole word of prose. It does not match in an option, a path, a field of a format or a regular expression."""
_SMALL_WORDS = frozenset(
    {"a", "an", "and", "are", "at", "but", "by", "for", "has", "in", "is", "it", "its", "may", "not", "of", "the", "to"}
)
_NAMES = re.compile(r"[\w. ]*\w")
"""Without a small word, this may be a list of attributes, such as "gang cost.pods"."""
_RUN_TIME = re.compile(r"\d+\.\d+\s+s\b")
_MEASURED_KEY = re.compile("seconds|bytes")
_STEPS_PER_SECOND = 10_000


class Output(NamedTuple):
    """What a command gave, without what may differ between two runs: times, and the order of sorted sentences."""

    command: str
    status: int
    answer: object
    """The JSON, with sorted lists. For any other answer, its sorted words."""
    messages: list[str]
    """The sorted words of standard error."""


def run_commands(
    commands: Sequence[str], *, is_scrambled: bool, kept: Iterable[str] = (), cwd: Path = ROOT, counts_steps=False
):
    """Run the commands in one new process, and return an `Output` for each.

    An entry of ``kept`` is a module or package, whose constants all stay, or ``module:text`` for one constant.
    """
    request = {
        "commands": commands,
        "is_scrambled": is_scrambled,
        "kept": list(kept),
        "cwd": str(cwd),
        "counts_steps": counts_steps,
    }
    child = subprocess.run(
        [sys.executable, "-m", __name__], input=json.dumps(request), capture_output=True, text=True, cwd=ROOT
    )
    assert child.returncode == 0, child.stderr
    results = json.loads(child.stdout.splitlines()[-1])
    if is_scrambled:
        assert any(result["scrambled_constants"] for result in results), "nothing was scrambled"
    return [_output(command, result) for command, result in zip(commands, results, strict=True)]


def scrambled(text: str, module: str) -> str:
    """Return ``text`` with accents, if it looks like a sentence or a part of one."""
    words = _WORD.findall(text) if " " in text else []
    if _SMALL_WORDS.isdisjoint(words) and (len(words) < 3 or _NAMES.fullmatch(text)):
        return text
    choose = random.Random(f"{module}:{text}").choice
    accents = str.maketrans({vowel: choose(variants) for vowel, variants in _ACCENTED.items()})
    return _WORD.sub(lambda word: word[0].translate(accents), text)


def unscrambled(text: str) -> str:
    return "".join(letter for letter in unicodedata.normalize("NFD", text) if not unicodedata.combining(letter))


def _output(command: str, result: dict) -> Output:
    is_json = "--json" in command and result["out"]
    answer = _comparable(json.loads(result["out"])) if is_json else _sorted_words(result["out"])
    return Output(command, result["status"], answer, _sorted_words(result["err"]))


def _sorted_words(text: str) -> list[str]:
    return sorted(re.findall(r"[\w/-]+", _RUN_TIME.sub("", unscrambled(text))))


def _comparable(value: object) -> object:
    match value:
        case dict():
            return {unscrambled(key): _comparable(item) for key, item in value.items() if not _MEASURED_KEY.search(key)}
        case list():
            return sorted(map(_comparable, value), key=lambda item: json.dumps(item, sort_keys=True))
        case str():
            return _RUN_TIME.sub("", unscrambled(value))
    return value


class _Scrambler:
    """Changes compiled code, which is much faster than to compile a changed source."""

    def __init__(self, kept: Iterable[str]) -> None:
        self._kept = frozenset(kept)
        self.count = 0

    def install(self) -> None:
        load = SourceFileLoader.get_code

        def get_code(loader: SourceFileLoader, module: str) -> types.CodeType:
            code = load(loader, module)
            return self._changed(code, module) if self._is_scrambled(module) else code

        SourceFileLoader.get_code = get_code

    def _is_scrambled(self, module: str) -> bool:
        is_kept = any(f"{module}.".startswith(f"{name}.") for name in self._kept)
        return module.partition(".")[0] in PACKAGES and not is_kept

    def _changed(self, constant: object, module: str) -> object:
        match constant:
            case types.CodeType():
                return constant.replace(co_consts=self._changed(constant.co_consts, module))
            case tuple() | frozenset():
                return type(constant)(self._changed(item, module) for item in constant)
            case str() if f"{module}:{constant}" not in self._kept:
                text = scrambled(constant, module)
                self.count += text != constant
                return text
        return constant


def _limit_by_steps() -> None:
    """A search reads its clock at each step. Let that alone move the clock."""
    from gangproof.analysis.verification import budget

    steps = itertools.count()
    budget.time = types.SimpleNamespace(monotonic=lambda: next(steps) / _STEPS_PER_SECOND)


def _main() -> None:
    request = json.load(sys.stdin)
    scrambler = _Scrambler(request["kept"])
    if request["is_scrambled"]:
        scrambler.install()
    from gangproof.cli import run  # only now, so that it is scrambled too

    if request["counts_steps"]:
        _limit_by_steps()
    results = []
    for command in request["commands"]:
        out, err = io.StringIO(), io.StringIO()
        with contextlib.chdir(request["cwd"]), contextlib.redirect_stdout(out), contextlib.redirect_stderr(err):
            status = run(shlex.split(command))
        results.append(
            {"status": status, "out": out.getvalue(), "err": err.getvalue(), "scrambled_constants": scrambler.count}
        )
    sys.stdout.write(f"\n{json.dumps(results)}\n")


if __name__ == "__main__":
    _main()
