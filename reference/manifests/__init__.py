"""Reads kubectl output, manifests, scheduler configuration, openb tables and native JSON into a ``Cluster``.

``load`` is the entry point. ``sources`` and ``collect`` index the objects, ``core`` reads nodes and pods, and
``workloads`` adds the pods that controllers will create. ``systems`` then chooses one scheduler's package, which builds
the cluster through ``assembly``.
"""

from reference.errors import InputError, InputWarning
from reference.manifests.assembly.queue_system import System
from reference.manifests.load import LoadResult, load
from reference.manifests.native.write import to_native
from reference.manifests.notices import Place, PlaceOf
from reference.parsing.document import ManifestError

__all__ = [
    "InputError",
    "InputWarning",
    "LoadResult",
    "ManifestError",
    "Place",
    "PlaceOf",
    "System",
    "load",
    "to_native",
]
