"""Keeps the names of the keys that are newer than our schemas, even where the keep-list drops unlisted keys.

Such a key puts an answer in doubt, and a snapshot must give the same doubts as the dump that it is made from. So a
container with ``gpuShare: 2`` is kept with ``gpuShare: <removed>``.

No API server checks the objects within an AppWrapper or Spark's pod templates, so the key may also be a misplaced
label or variable, with a private name. ``--anonymize`` therefore replaces it like the key of a label.
"""

from contextlib import suppress
from typing import Any

from gangproof.review.snapshots.rules import Names
from reference.manifests.schemas.newer_fields import newer_keys
from reference.parsing.pruning import REMOVED
from reference.parsing.roots import value_field


def restore_newer_keys(original: dict[str, Any], kept: dict[str, Any], names: Names) -> None:
    """Add the newer keys of an object to its ``kept`` copy, without their values."""
    group = str(original.get("apiVersion")).rpartition("/")[0]
    for newer in newer_keys(value_field(original), group, str(original.get("kind"))):
        *above, key = newer.field.path
        with suppress(LookupError, TypeError, AttributeError):  # the keep-list has dropped the part that holds it
            holder: Any = kept
            for step in above:
                holder = holder[step]
            holder[names.field(str(key))] = REMOVED
