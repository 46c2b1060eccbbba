"""Users' files: ``kubectl get`` output, YuniKorn queue configuration and gang annotations, openb tables, native JSON.

``load(paths)`` reads any mix of them into a ``Cluster``. Whatever is wrong is a ``ManifestError`` with file, line,
field, what was found and what was expected; whatever is dropped or assumed is a warning.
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
