"""Marks the function of a bundled spec, so that a user's changes can be told from the spec itself.

A user stores a checkpoint of ``vary("ray", jobs=1)`` with one more guard, and a later release changes ``ray``. The file
must still open, unless the user's own guard has changed too. So `bundled` leaves in each machine the call that built
it, such as ``ray {"jobs": 1}``, and a copy from before any edit. `model.language.storage.lineage` compares with those.
"""

from __future__ import annotations

import contextlib
import functools
import gc
import inspect
import json
from collections.abc import Callable, Iterator
from contextvars import ContextVar
from importlib import import_module
from pathlib import Path
from typing import Any, Final, ParamSpec

from model.language import Machine, checked_parameters
from model.language.storage.lineage import Bundled
from model.language.terms.open_values import unrecorded
from model.language.terms.parameters import WRAPPERS
from model.language.terms.sizes import Opaque, Size
from model.scene import Scene
from specs._support.editions import EDITION
from specs._support.parameters import shown
from specs.registry import SOURCE_DESIGNS

P = ParamSpec("P")

_IS_BUILDING: Final = ContextVar("whether a bundled spec is being built", default=False)
_DESIGN: Final = "design"


def bundled(spec: Callable[P, Machine]) -> Callable[P, Machine]:
    """Mark a bundled spec function, so that its stored files outlive a change of it. Also checks its parameters."""
    return checked_parameters(_marking(spec))


def _marking(spec: Callable[P, Machine]) -> Callable[P, Machine]:
    is_design = spec.__name__ == _DESIGN

    @functools.wraps(spec)
    def build(*arguments: P.args, **keywords: P.kwargs) -> Machine:
        if is_design and _IS_BUILDING.get():
            return spec(*arguments, **keywords)  # the caller's variations are no changes by a user
        given = inspect.signature(spec).bind(*arguments, **keywords).arguments
        token = _IS_BUILDING.set(True)
        try:
            with _collector_paused():
                m = spec(*arguments, **keywords)
        finally:
            _IS_BUILDING.reset(token)
        if is_design:
            m.picture(functools.partial(_draw_design, spec, given))
        else:
            m.origin = m.origin or functools.partial(spec, *arguments, **keywords)
        m.bundled = Bundled.of(_call_text(spec, given), m)
        return m

    return build


@contextlib.contextmanager
def _collector_paused() -> Iterator[None]:
    """A build keeps nearly all that it allocates, so Python's collector would take a quarter of its time in vain."""
    was_enabled = gc.isenabled()
    gc.disable()
    try:
        yield
    finally:
        if was_enabled:
            gc.enable()


# Users copy a design.py, so it has only the public decorator. Its package imports this module.
_SPECS: Final = Path(__file__).resolve().parents[1]
WRAPPERS.update({(_SPECS / name / "design.py", _DESIGN): _marking for name in SOURCE_DESIGNS})


def _draw_design(design: Callable[..., Machine], given: dict[str, Any], s: Any, cluster: Scene) -> None:
    """The picture beside a design.py imports that file, so the design cannot declare it."""
    defaults = {name: parameter.default for name, parameter in inspect.signature(design).parameters.items()}
    import_module(f"specs.{_file_of(design).parent.name}.picture").picture_of_design(defaults | given, s, cluster)


def _file_of(spec: Callable[..., Machine]) -> Path:
    return Path(inspect.unwrap(spec).__code__.co_filename).resolve()


def _without_defaults(spec: Callable[..., Machine], given: dict[str, Any]) -> dict[str, Any]:
    declared = inspect.signature(spec).parameters
    # Comparing a Size would count as a use of it.
    return {name: value for name, value in given.items() if _is_open(value) or value != declared[name].default}


def _is_open(value: object) -> bool:
    """A comparison with the default would split a proof or a range at each item."""
    return any(map(_is_open, value)) if type(value) is tuple else isinstance(value, Size | Opaque)


def _call_text(spec: Callable[..., Machine], given: dict[str, Any]) -> str:
    values = {name: shown(value) for name, value in sorted(_without_defaults(spec, given).items())}
    if values.get(EDITION) == "design":
        values[EDITION] = "seed"  # stored files have a hash of this text, from when the edition had that name
    name = f"{_file_of(spec).parent.name}.{_DESIGN}" if spec.__name__ == _DESIGN else spec.__name__
    return f"{name} {json.dumps(values, default=unrecorded)}"
