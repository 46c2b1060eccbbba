"""`bundled`: the decorator of each spec that comes with gangproof. It lets a user's changes be told from the spec.

A user stores a checkpoint of ``vary("ray", jobs=1)`` with one more guard, and a later release changes ``ray``. The file
must still open, unless the user's own guard has changed too. So the decorator leaves in each machine, as ``m.bundled``,
the call that built it, such as ``ray {"jobs": 1}``, and a copy from before any edit. `model.language.storage.lineage`
compares with those.

Several bundled specs have two functions. specs/ray/design.py has ``design``, which states the scheduler's design in one
file, and users may build or copy that directly. ``ray`` calls it, and applies our own changes, such as those that
today's scheduler has made. Both are marked, but only the outer call counts.
"""

import contextlib
import functools
import gc
import inspect
import json
from collections.abc import Callable, Iterator
from contextvars import ContextVar
from importlib import import_module
from pathlib import Path
from typing import Any, Final

from gangproof.runtime.signatures import signature_of
from model.language import Machine, checked_parameters
from model.language.storage.lineage import Bundled
from model.language.terms.open_values import unrecorded
from model.language.terms.parameters import WRAPPERS
from model.language.terms.sizes import Opaque, Size
from model.scene import Scene
from specs._support.editions import EDITION
from specs._support.parameters import shown
from specs.registry import SOURCE_DESIGNS

_IS_BUILDING: Final = ContextVar("whether a bundled spec is being built", default=False)
_DESIGN: Final = "design"
"""The name of the function in a design.py."""


def bundled[**P](spec: Callable[P, Machine]) -> Callable[P, Machine]:
    """Mark a bundled spec function, so that its stored files outlive a change of it. Also checks its parameters."""
    return checked_parameters(_marking(spec))


def _marking[**P](spec: Callable[P, Machine]) -> Callable[P, Machine]:
    """Return ``spec`` as a function that notes its call in the machine."""
    is_design = spec.__name__ == _DESIGN

    @functools.wraps(spec)
    def build(*arguments: P.args, **keywords: P.kwargs) -> Machine:
        if is_design and _IS_BUILDING.get():
            return spec(*arguments, **keywords)  # the outer function marks the machine, once it has made its changes
        given = signature_of(spec).bind(*arguments, **keywords).arguments
        token = _IS_BUILDING.set(True)
        try:
            with _collector_paused():
                m = spec(*arguments, **keywords)
        finally:
            _IS_BUILDING.reset(token)
        if is_design:
            m.picture(functools.partial(_draw_design, spec, given))
        elif m.origin is None:  # a spec that is built on another bundled one keeps that one's call
            m.origin = functools.partial(spec, *arguments, **keywords)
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


def _call_text(spec: Callable[..., Machine], given: dict[str, Any]) -> str:
    """Return a text such as ``ray {"jobs": 1}``. Stored files have a hash of it, so it must not change."""
    values = {name: shown(value) for name, value in sorted(_without_defaults(spec, given).items())}
    if values.get(EDITION) == "design":  # this parameter selects a version of the scheduler
        values[EDITION] = "seed"  # the name that this version had in earlier releases
    name = f"{_package_of(spec)}.{_DESIGN}" if spec.__name__ == _DESIGN else spec.__name__
    return f"{name} {json.dumps(values, default=unrecorded)}"  # `unrecorded` gives the plain value of a stand-in


def _without_defaults(spec: Callable[..., Machine], given: dict[str, Any]) -> dict[str, Any]:
    declared = signature_of(spec).parameters
    return {name: value for name, value in given.items() if _is_stand_in(value) or value != declared[name].default}


def _is_stand_in(value: object) -> bool:
    """Return whether ``value`` must not be compared with its default.

    A proof for all sizes passes objects that stand for any value, and that record each use. A comparison would look as
    if the spec treated one size specially.
    """
    if type(value) is tuple:
        return any(map(_is_stand_in, value))
    return isinstance(value, Size | Opaque)


def _package_of(spec: Callable[..., Machine]) -> str:
    """Return "ray" for a function in specs/ray."""
    return Path(inspect.unwrap(spec).__code__.co_filename).resolve().parent.name


# ---- the design.py files


def _draw_design(design: Callable[..., Machine], given: dict[str, Any], state: Any, cluster: Scene) -> None:
    """Draw one state as a cluster. The picture.py beside a design.py imports it, so the design cannot declare that."""
    defaults = {name: parameter.default for name, parameter in signature_of(design).parameters.items()}
    picture = import_module(f"specs.{_package_of(design)}.picture")
    picture.picture_of_design(defaults | given, state, cluster)


# A user's copy of a design.py is no bundled spec, so the file has only the public ``@checked_parameters``. That looks
# up each function's file and name in WRAPPERS, and so marks only our originals. Their packages import this module.
_SPECS: Final = Path(__file__).resolve().parents[1]
WRAPPERS.update({(_SPECS / name / "design.py", _DESIGN): _marking for name in SOURCE_DESIGNS})
