"""Rewrites a stored file. This script imports the modules of release 0.11.0, so it is in no package of this one.

    python in_old_release.py FILE TARGET REPORT SPEC [NAME=VALUE]...
    python in_old_release.py FILE TARGET REPORT --run PROGRAM [ARGUMENT]...

Only the user's program may know the spec of a file, as in a notebook. So the script replaces the function by which
0.11.0 opens that kind of file, and then runs the program, or the same call for SPEC. The replacement gets the machine.
It writes the migrated file as TARGET and a sentence as REPORT, and ends the process. FILE is only read.
"""

import base64
import hashlib
import json
import os
import runpy
import shutil
import sys
import traceback
import zlib
from collections.abc import Callable, Iterator
from dataclasses import asdict
from pathlib import Path
from typing import Any, NoReturn
from unittest import mock

import gangproof
from gangproof.api.verification import rechecking, searches
from gangproof.errors import FileError, UserError
from gangproof.sweeps import points
from gangproof.sweeps import run as sweeping
from gangproof.sweeps.grid import assignments_of
from model.explore import explorer
from model.explore.search import checkpoint
from model.language import Machine, SpecError, Variation
from model.language.released.carried import stored_forms
from model.language.storage.lineage import Stamp
from model.language.storage.serializing import to_nodes
from model.prove.certificate import earlier
from model.prove.certificate.read import Certified, read_certificate
from model.prove.solving import Deadline
from model.replay import replay_itf
from specs._support.loading import Instance, SpecLoadError

FILE, TARGET, REPORT = (Path(argument).absolute() for argument in sys.argv[1:4])
IS_PROGRAM = sys.argv[4] == "--run"

Open = Callable[[Instance], object]
"""Makes the call that opens FILE for a spec."""

_NOT_OF = "not of "  # the reader of sweeps knows this mark
_NOTHING_LEFT = "each of its results for this spec names it"
_OF_NO_RELEASE = "it is not about this spec in any release. Its parameters or your changes may have been others"


def end(report: str, status: int = 0) -> NoReturn:
    """Stop at once. The user's program could catch an exception, and go on."""
    REPORT.write_text(report, "utf-8")
    os._exit(status)


def fail(cause: str) -> NoReturn:
    """Stop, and leave FILE as it is."""
    end(cause, 2)


def forms_of(today: Machine, carried: Any = None) -> Iterator[tuple[Machine, str]]:
    """Yield each machine that the user's spec has given in some release, with that release."""
    if today.bundled is None:
        fail("its spec is all your own, so an upgrade has not changed it")
    yield today, gangproof.__version__
    yield from stored_forms(today, carried)
    # With ``legacy=true``, later releases made a variation of the first spec by their own rules.
    with mock.patch.object(Variation, "_is_frozen", return_value=False):
        later_rules = list(stored_forms(today, None))
    yield from later_rules


def packed(today: Machine, old: Machine, release: str) -> dict[str, str]:
    """Return what a file of ``old`` carries."""
    nodes = zlib.compress(json.dumps(to_nodes(old), separators=(",", ":")).encode())
    return {**asdict(Stamp.of(today)), "release": release, "nodes": base64.b64encode(nodes).decode()}


def await_checkpoint() -> Open:
    """Only its header changes. The states are copied as they are."""
    with FILE.open("rb") as file:
        header = checkpoint._read_header(FILE, file)
        start_of_states = file.tell()
    if "release" in (header.get("carried") or ()):
        end("it carries its spec")

    def rewrite(path: Path, today: Machine) -> tuple[Machine, tuple[str, ...]]:
        if not is_file(path):
            return checkpoint.machine_to_resume(path, today)
        for old, release in forms_of(today, header.get("carried")):
            if checkpoint._is_of(header, old):
                text = json.dumps(header | {"carried": packed(today, old, release)}, sort_keys=True).encode()
                head = checkpoint._MAGIC_LINE + len(text).to_bytes(8, "little") + text
                with FILE.open("rb") as source, TARGET.open("wb") as target:
                    target.write(head + hashlib.sha256(head).digest())
                    source.seek(start_of_states)
                    shutil.copyfileobj(source, target)
                end(f"it has its {sum(header['counts']):,} states, and now the bundled spec of gangproof {release}")
        fail(_OF_NO_RELEASE)

    searches.machine_to_resume = explorer.machine_to_resume = rewrite
    return lambda instance: rewrite(FILE, instance.machine)


def await_trace(itf: dict[str, Any]) -> Open:
    """`replay` may try two machines: one with the sizes that the trace stores, and one with those of the call."""
    if "release" in (itf["#meta"].get("carried") or ()):
        end("it carries its spec")
    original = gangproof.replay
    replaying = sys.modules[original.__module__]

    def rewrite(today: Machine, _: object) -> NoReturn:
        for old, release in forms_of(today, itf["#meta"].get("carried")):
            if is_run_of(old):
                itf["#meta"]["carried"] = packed(today, old, release)
                TARGET.write_text(json.dumps(itf, indent=1) + "\n", "utf-8")
                end(f"it now has the bundled spec of gangproof {release}")
        raise FileError(_OF_NO_RELEASE)

    def is_run_of(machine: Machine) -> bool:
        try:
            return replay_itf(machine, itf).problem is None
        except FileError:
            return False

    def replay(spec: object, trace: Any, /, **parameters: object) -> object:
        if trace != itf and (isinstance(trace, dict) or not is_file(trace)):
            return original(spec, trace, **parameters)
        replaying._replay_in_any_release = rewrite
        try:
            return original(spec, trace, **parameters)
        except FileError as error:
            fail(str(error))

    gangproof.replay = replay
    return lambda instance: replay(instance, FILE)


def await_sweep() -> Open:
    """Each point gets a stamp, or else a mark that it is not of this spec."""
    header, *lines, torn = FILE.read_bytes().split(b"\n")
    rows = [json.loads(line) for line in lines]
    unstamped = [row for row in rows if row["complete"] and (row.get("wording") or _NOT_OF).startswith(_NOT_OF)]
    if not unstamped:
        end("each of its results names its spec")
    source_of, open_journal = sweeping.source_of, sweeping.open_journal
    sources = []

    def remember_source(spec: object) -> object:
        sources.append(source_of(spec))
        return sources[-1]

    def rewrite(path: Path) -> object:
        if not is_file(path):
            return open_journal(path)
        before = json.dumps(rows)
        stamped = sum(stamp_point(row, sources[-1]) for row in unstamped)
        if json.dumps(rows) == before:
            # A later sweep of the program may be of another spec. Until then, the sweeps append to a copy.
            REPORT.write_text(_NOTHING_LEFT, "utf-8")
            if not IS_PROGRAM:
                end(_NOTHING_LEFT)
            return open_journal(Path(shutil.copy(FILE, TARGET.with_name("results"))))
        TARGET.write_bytes(b"\n".join([header, *(json.dumps(row).encode() for row in rows), torn]))
        told = f"{stamped:,} of its results now name their spec"
        if others := len(unstamped) - stamped:
            told += f". The other {others:,} are not of this spec in any release, so its sweeps will not reuse them"
        end(told)

    sweeping.source_of, sweeping.open_journal = remember_source, rewrite
    return lambda instance: sweeping.sweep(instance.spec, [], results=FILE)


def stamp_point(row: dict[str, Any], source: Any) -> bool:
    """Add to a row of a sweep what later releases write. Return whether it is of this spec."""
    parameters = {name: value for name, value in row["parameters"].items() if name != "legacy"}
    try:
        today = source.machine(assignments_of(parameters))
    except SpecLoadError:
        return False
    point = points.Point(**row)
    # A row does not state its options, but its digest depends on them. ``only`` came after ``release``.
    selected = tuple(claim.name for claim in today.properties if claim.name in point.properties)
    selections = [(), selected, tuple(point.properties)] if point.release else [()]
    for old, release in forms_of(today):
        for options in (points.Options(symmetry, only=only) for only in selections for symmetry in (False, True)):
            if points.stored_point(old, options, {point.digest: point}):
                row |= asdict(points._stamp(today, options))
                row["release"] = (point.release or release) if old is today else release
                return True
    others = row.get("wording", "").removeprefix(_NOT_OF).split()
    row["wording"] = _NOT_OF + " ".join(sorted({*others, today.name}))
    return False


def await_certificate() -> Open:
    """A certificate is never trusted to say what its spec was. So it is verified, and its claims are proved anew."""
    stored = read_certificate(FILE)
    if stored.is_for_any_size or (stored.lineage and stored.lineage.stamp.release):
        end("it names its spec")
    original = rechecking.check_in_any_release

    def rewrite(certified: Certified, today: Machine, *more: Any) -> object:
        if not is_file(certified.path):
            return original(certified, today, *more)
        release = next((release for old, release in forms_of(today) if proves(old)), None)
        if release is None:
            fail("its lemmas prove this spec in no release")
        verified = f"release 0.11.0 verifies it for the bundled spec of gangproof {release}"
        try:
            gangproof.prove(today, only=stored.claims, certificate=TARGET)
        except UserError as error:
            fail(f"{verified}, but the newer spec cannot be proved alike: {error}")
        proved = read_certificate(TARGET).claims if TARGET.exists() else ()
        if lost := [claim for claim in stored.claims if claim not in proved]:
            fail(f"{verified}, but finds no proof of {', '.join(lost)} for the newer spec. `gangproof prove` says why")
        end(f"{verified}, and has proved the same claims for the newer spec")

    def proves(machine: Machine) -> bool:
        checked = earlier._check_lemmas(stored, machine, Deadline(None), earlier.tell_nobody)
        return checked.answer is earlier.Answer.VERIFIED

    rechecking.check_in_any_release = rewrite
    return lambda instance: rewrite(stored, instance.machine)


def is_file(path: Any) -> bool:
    """Return whether ``path`` names FILE."""
    return Path(path).resolve() == FILE.resolve()


def await_file() -> Open:
    """Replace the function that opens files of its kind."""
    with FILE.open("rb") as file:
        start = file.read(4096).lstrip()
    if start.startswith(checkpoint._MAGIC):
        return await_checkpoint()
    if not start.startswith(b"{"):
        return await_certificate()
    try:
        if start.startswith(b'{"gangproof": "sweep/v1"}\n'):
            return await_sweep()
        return await_trace(json.loads(FILE.read_bytes()))
    except (ValueError, KeyError, TypeError):
        fail("it is no whole checkpoint, trace, certificate or results file of a sweep")


def run_notebook(file: Path) -> None:
    """Run its cells in this process, up to the first error."""
    from IPython.core.interactiveshell import InteractiveShell

    shell = InteractiveShell.instance()
    cells = json.loads(file.read_bytes())["cells"]
    os.chdir(file.parent)
    for cell in cells:
        if cell["cell_type"] == "code":
            shell.run_cell("".join(cell["source"]), store_history=True).raise_error()


def run(program: str, *arguments: str) -> None:
    """Run a script or a notebook."""
    sys.argv = [program, *arguments]
    sys.path.insert(0, str(Path(program).resolve().parent))
    if program.endswith(".ipynb"):
        run_notebook(Path(program).resolve())
    else:
        runpy.run_path(program, run_name="__main__")


def main(first: str, *others: str) -> NoReturn:
    """Take the words after REPORT."""
    try:
        open_file = await_file()
        if IS_PROGRAM:
            run(*others)
        else:
            open_file(Instance.parse(first, others))
    except (UserError, SpecError) as error:
        fail(str(error))
    except SystemExit:
        pass
    except ModuleNotFoundError as error:
        fail(f"release 0.11.0 finds no module {error.name}. Install both in one environment, and give --old-python")
    except Exception as error:  # noqa: BLE001 - the user's program may raise anything
        fail(f"under release 0.11.0, {''.join(traceback.format_exception_only(error)).strip()}")
    if REPORT.exists():
        end(_NOTHING_LEFT)
    fail(f"{others[0]} has ended without opening it")


main(*sys.argv[4:])
