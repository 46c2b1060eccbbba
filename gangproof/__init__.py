"""The Python API: one function for each command.

    import gangproof

    gangproof.explain_pending("cluster.json").pending
    gangproof.check("gang", apps=4, time_limit=60).outcome

A function's module is imported on first use, so importing `gangproof` loads no solver. __init__.pyi lists the names.
"""

import lazy_loader

from gangproof.runtime import cells as _cells
from gangproof.runtime import shared_names as _shared_names
from gangproof.runtime.errors import explain_platform
from gangproof.runtime.shadowing import explain_shadowing

__version__ = "0.12.0"

# An import hook lets a user's own `model`, `reference` or `specs` stand beside our package of the same name.
_shared_names.install()
# In a notebook, this begins to follow the cells. A cell may define helpers before anything else is imported.
_cells.current_notebook()

_load, __dir__, __all__ = lazy_loader.attach_stub(__name__, __file__)


@explain_shadowing()
def __getattr__(name: str) -> object:
    """Import a public name on first use.

    Two failures get a clearer error: a user's module hides one of our packages, or Windows lacks a part of the standard
    library that we need.
    """
    if name not in __all__:
        functions = ", ".join(filter(str.islower, __all__))
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}; it has {functions}")
    with explain_platform(f"gangproof.{name}"):
        return _load(name)
