"""Shell sessions in Markdown: run, compare and update them.

In a fenced ``console`` block a line that starts with ``$ `` is a command; the lines up to the next one are what it
prints, standard output and errors together. A fenced ``python NAME.py`` or ``yaml NAME`` block writes that file.
``python NAME.py FUNCTION`` replaces that function in it, ``python NAME.py return`` inserts above its last ``return``,
and ``python NAME.py +`` appends to it. All blocks of a document run in order, in one shell and one empty directory
with the repository's ``examples`` beside it.

``make generated`` updates the outputs.
"""

import ast
import contextlib
import os
import re
import shlex
import subprocess
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path

from gangproof import cli
from tests.helpers.paths import ROOT

_BLOCK = re.compile(r"^```(?P<info>[^\n`]*)\n(?P<body>.*?)^```$", re.MULTILINE | re.DOTALL)
_MARK = "=#= gangproof: end of command =#="
_FORWARD = r"""gangproof() {
    local status
    printf '%s\0' "$@" > .arguments
    if [ /dev/fd/1 -ef /dev/fd/2 ]; then echo merged >&3; else echo separate >&3; fi
    read -r status <&4
    cat .err >&2; cat .out; return "$status"
}"""
# Output that depends on the clock or the allocator.
_VOLATILE = (
    (re.compile(r"\b\d+\.\d+ s\b"), "0.00 s"),
    (re.compile(r"(?:(?<=passed in )|(?<=deselected in ))\d+\.\d+s( \(\d+:\d+:\d+\))?"), "0.00s"),  # pytest's summary
    (re.compile(r"\b\d+ bytes per state"), "0 bytes per state"),
    (re.compile(r"\b\d+ s of exploration"), "0 s of exploration"),
    # the column of seconds in the table of `compare`
    (re.compile(r"(?<= %) \d+\.\d+\b"), " 0.00"),
)


@dataclass(frozen=True)
class Command:
    """A command line, and what the document says it prints."""

    line: str
    printed: str


@dataclass(frozen=True)
class File:
    """A file that the reader is told to write."""

    name: str
    text: str


def blocks(document: str) -> list[Command | File]:
    """The commands and files of a document, in order."""
    found: list[Command | File] = []
    texts: dict[str, str] = {}
    for block in _BLOCK.finditer(document):
        match block["info"].split():
            case ["console"]:
                found += _commands(block["body"])
            case ["python", name, "+"]:
                texts[name] += "\n" + block["body"]
                found.append(File(name, texts[name]))
            case ["python", name, "return"]:
                above, keyword, rest = texts[name].rpartition("    return ")
                texts[name] = f"{above}{block['body']}\n{keyword}{rest}"
                found.append(File(name, texts[name]))
            case ["python" | "yaml", name, *function]:
                texts[name] = replaced(texts[name], function[0], block["body"]) if function else block["body"]
                found.append(File(name, texts[name]))
    return found


def replaced(source: str, function: str, instead: str) -> str:
    """Replace one function of ``source``, with its decorators. Raises ValueError unless there is exactly one."""
    found = [n for n in ast.walk(ast.parse(source)) if isinstance(n, ast.FunctionDef) and n.name == function]
    if len(found) != 1:
        raise ValueError(f"expected one function {function}, found {len(found)}")
    first = min([found[0].lineno, *(d.lineno for d in found[0].decorator_list)])
    lines = source.splitlines(keepends=True)
    return "".join([*lines[: first - 1], instead, *lines[found[0].end_lineno :]])


def _commands(body: str) -> list[Command]:
    before, *parts = re.split(r"^\$ ", body, flags=re.MULTILINE)
    if before.strip():
        raise ValueError(f"a console block begins with a command, found {before!r}")
    return [Command(line, printed) for line, _, printed in (part.partition("\n") for part in parts)]


def steady(text: str) -> str:
    """Normalise times and sizes, and also line breaks, which a longer time can move."""
    text = re.sub(r"\s+", " ", text).strip()
    for pattern, instead in _VOLATILE:
        text = pattern.sub(instead, text)
    return text


def run(steps: list[Command | File], *, in_process: bool = True) -> list[str]:
    """Write the files, and return what each command prints.

    With ``in_process``, this process runs the shell's ``gangproof`` commands, which spares the imports of each.
    """
    script = [f"ln -s {shlex.quote(str(ROOT / 'examples'))} examples", _FORWARD * in_process]
    with tempfile.TemporaryDirectory() as directory, contextlib.chdir(directory):
        for number, step in enumerate(steps):
            if isinstance(step, File):
                Path(f".file{number}").write_text(step.text, encoding="utf-8")
                script.append(f"cp .file{number} {step.name}")
            else:
                # The exit status survives the mark, for `echo $?`.
                script.append(f"{step.line}\nstatus=$?; printf '\\n%s\\n' '{_MARK}'; (exit $status)")
        _serve("exec 3>&1 4<&0 >.printed 2>&1 </dev/null\n" + "\n".join(script))
        output = Path(".printed").read_text(encoding="utf-8")
    *printed, rest = output.replace(f"{directory}/", "").replace(f"{ROOT}/", "").split(f"\n{_MARK}\n")
    commands = [step for step in steps if isinstance(step, Command)]
    if len(printed) != len(commands) or rest.strip():
        raise RuntimeError(f"the shell stopped early:\n{output}")
    return printed


def _serve(script: str) -> None:
    """Run the shell, and answer the requests of `_FORWARD`."""
    environment = {key: value for key, value in os.environ.items() if not key.startswith(("COV_", "COVERAGE"))}
    path = f"{Path(sys.executable).parent}{os.pathsep}{environment.get('PATH', '')}"
    environment |= {"PATH": path, "COLUMNS": "80", "LC_ALL": "C.UTF-8", "TERM": "dumb"}
    pipe = subprocess.PIPE
    with subprocess.Popen(["bash", "-c", script], env=environment, stdin=pipe, stdout=pipe, text=True) as shell:
        for request in shell.stdout:
            with Path(".out").open("w", encoding="utf-8") as out, Path(".err").open("w", encoding="utf-8") as err:
                with contextlib.redirect_stdout(out), contextlib.redirect_stderr(out if "merged" in request else err):
                    status = cli.run(Path(".arguments").read_text(encoding="utf-8").split("\0")[:-1])
            print(status, file=shell.stdin, flush=True)


def renewed(document: str) -> str:
    """Return the document with current outputs. One that differs only in its times stays."""
    answers = iter(run(blocks(document)))

    def current(command: Command) -> str:
        printed = _ended(next(answers))
        return command.printed if steady(printed) == steady(command.printed) else printed

    def updated(block: re.Match[str]) -> str:
        if block["info"].strip() != "console":
            return block[0]
        lines = [f"$ {command.line}\n{current(command)}" for command in _commands(block["body"])]
        return "```console\n" + "".join(lines) + "```"

    return _BLOCK.sub(updated, document)


def _ended(text: str) -> str:
    text = "\n".join(line.rstrip() for line in text.rstrip().splitlines())
    return text + "\n" if text else ""
