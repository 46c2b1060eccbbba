"""Reads kubectl output, manifests, scheduler configuration, openb tables and native JSON into a ``Cluster``.

Every command about a cluster starts here, and then answers its question, such as which gangs start, from that value.

openb is Alibaba's public trace of a GPU cluster, and native JSON is this project's own format, which ``to_native``
writes. ``load(["cluster.json", "new-job.yaml"])`` is the entry point. It takes these steps, in the modules named:

1. ``sources`` and ``collect`` index the objects of all files.
2. ``core`` reads nodes and pods, and ``workloads`` adds the pods that controllers will create.
3. ``systems`` chooses one scheduler's package, which builds gangs and queues through ``assembly``.
4. What may make the real cluster differ becomes a caveat, a note that goes with the answer: a mistake that ``schemas``
   finds, a refusal in ``validation``, or a field in ``fields`` that is not modelled.

``cluster_reading`` runs steps 2 to 4, and is the best place to start reading.
"""

from reference.errors import InputError
from reference.manifests.assembly.queue_system import System
from reference.manifests.diagnostics import Place, PlaceOf
from reference.manifests.load import LoadResult, load
from reference.manifests.native.write import to_native
from reference.parsing.document import ManifestError

__all__ = [
    "InputError",
    "LoadResult",
    "ManifestError",
    "Place",
    "PlaceOf",
    "System",
    "load",
    "to_native",
]
