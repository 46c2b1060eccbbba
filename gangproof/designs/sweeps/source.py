"""A spec in a form that can be sent to a worker which does not see the user's files."""

import ast
import sys
import tempfile
import threading
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import ExitStack
from dataclasses import dataclass, field
from pathlib import Path

from gangproof.runtime.owners import PACKAGES
from model.language import Machine, SpecError
from specs._support.loading import SpecLoadError, load_spec, spec_builder
from specs._support.packages import root_of
from specs._support.spec_names import file_and_function

# Loading a spec changes sys.path and sys.modules, which the threads of a Dask worker share.
_IMPORTING = threading.Lock()


@dataclass(frozen=True, slots=True)
class Source:
    """A bundled name, or ``FILE.py:FUNCTION`` in ``folder``. ``files`` are that file, then those that it imports.

    A spec that is given as a ``function``, as in a notebook, cannot be sent to a worker.
    """

    spec: str
    folder: Path | None = None
    files: Mapping[str, bytes] = field(default_factory=dict)
    function: Callable[..., Machine] | None = None

    def machine(self, assignments: Sequence[str]) -> Machine:
        """Build the machine, from the copies if the files are absent or have changed. Raises SpecLoadError."""
        if self.function is not None:
            return spec_builder(self.function, assignments)()
        with _IMPORTING, ExitStack() as stack:
            folder = self.folder
            if folder is not None and not self._is_in(folder):
                folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
                for name, content in self.files.items():
                    (folder / name).parent.mkdir(parents=True, exist_ok=True)
                    (folder / name).write_bytes(content)
            self._forget_neighbours()
            try:
                return load_spec(self.spec if folder is None else str(folder / self.spec), assignments)
            except (SpecError, SpecLoadError) as error:
                raise SpecLoadError(str(error).replace(f"{folder}/", "")) from None

    def _is_in(self, folder: Path) -> bool:
        try:
            return all((folder / name).read_bytes() == content for name, content in self.files.items())
        except OSError:
            return False

    def _forget_neighbours(self) -> None:
        """Workers outlive a sweep, and must not check the next one with the modules of the last."""
        neighbours = {Path(name).parts[0].removesuffix(".py") for name in list(self.files)[1:]}
        for module in [name for name in list(sys.modules) if name.partition(".")[0] in neighbours]:
            del sys.modules[module]


def source_of(spec: str | Callable[..., Machine]) -> Source:
    """Return the source of a spec, without running it."""
    if not isinstance(spec, str):
        return Source(spec.__name__, function=spec)
    if (located := file_and_function(spec)) is None:
        return Source(spec)
    file, function = located
    path = Path(file).resolve()
    folder = root_of(path) or path.parent
    first = path.relative_to(folder)
    files: dict[str, bytes] = {}
    todo = [first]
    while todo:
        each = todo.pop()
        if each.as_posix() not in files and (folder / each).is_file():
            files[each.as_posix()] = content = (folder / each).read_bytes()
            todo += _imported(each, content)
    return Source(f"{first.as_posix()}:{function}", folder, files)


def _imported(file: Path, content: bytes) -> Iterator[Path]:
    """Yield the files that ``file`` may import. The standard modulefinder fails on namespace packages."""
    try:
        tree = ast.parse(content)
    except SyntaxError, ValueError:
        return  # the import will report the error
    for node in ast.walk(tree):
        if not isinstance(node, ast.Import | ast.ImportFrom):
            continue
        package = Path()
        if isinstance(node, ast.ImportFrom):
            package = Path(*file.parts[: -node.level], *(node.module or "").split("."))
        for alias in node.names:
            module = package.joinpath(*alias.name.split("."))
            if module.parts[0] not in PACKAGES:
                for each in (module, *module.parents[:-1]):
                    yield from (each.with_suffix(".py"), each / "__init__.py")
