"""The Python API of gangproof: one function for each command.

gangproof is a laboratory for gang schedulers, which start a job's pods all together or not at all. It has three uses:

    import gangproof

    gangproof.check("gang", apps=4)                    # verify a design, in every reachable state (designs/)
    gangproof.compare("jobs.csv", nodes="8:gpu=8")     # compare greedy placements with the optimum (placements/)
    gangproof.explain_pending("cluster.json")          # review a real cluster (review/)

Each function returns an answer that prints as its command does, and is true if that command would exit with 0.

The engines are slow to import, so a function's module is loaded on first use. __init__.pyi lists the public names with
their modules, for `lazy_loader` as for type checkers. ARCHITECTURE.md follows each use through the code.
"""

import lazy_loader

from gangproof.runtime import cells as _cells
from gangproof.runtime import shared_names as _shared_names
from gangproof.runtime.errors import explain_platform
from gangproof.runtime.shadowing import explain_shadowing

__version__ = "0.14.0"

# Our engines are top-level packages with common names: `model`, `reference` and `specs`. This import hook lets a user's
# own module of such a name be imported beside ours.
_shared_names.install()
# In a notebook, start to record which cells run, so that we can tell later that a design uses an outdated definition.
# That cannot wait for the first use, because a cell may define its helpers before. Elsewhere it does nothing.
_cells.current_notebook()

_load, __dir__, __all__ = lazy_loader.attach_stub(__name__, __file__)


@explain_shadowing()
def __getattr__(name: str) -> object:
    """Import a public name on first use.

    Two failures get a clearer error. `explain_shadowing` names a user's module that hides one of our packages, and
    `explain_platform` says so if Windows lacks a part of the standard library that we need.
    """
    if name not in __all__:
        functions = ", ".join(filter(str.islower, __all__))
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}; it has {functions}")
    with explain_platform(f"gangproof.{name}"):
        return _load(name)
