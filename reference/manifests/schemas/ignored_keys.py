"""The unknown keys of the settings that a scheduler reads leniently, such as the arguments of Volcano's plugins.

No API server checks these. The releases that we know skip an unknown key, and so does the model. What that means for an
answer depends on where the key comes from:

- In a file that someone may just have written, ``binpack.wieght: 10`` is meant to change something. That is a doubt.
- In a dump of a live cluster, the scheduler already runs without it. The answer stands, and lists the assumption.
"""

from collections.abc import Collection
from dataclasses import dataclass, replace

from reference.cluster import Caveat, Effect
from reference.errors import shorten
from reference.manifests.diagnostics import Diagnostics
from reference.manifests.schemas.mistakes import EITHER_WAY, suggestion
from reference.parsing.document import Field


@dataclass(frozen=True, slots=True, kw_only=True)
class IgnoredKeys:
    """Reports the keys that ``scheduler`` skips. They concern ``gang``, or every gang if that is empty."""

    diagnostics: Diagnostics
    scheduler: str
    is_in_use: bool
    gang: str = ""
    effects: Effect = EITHER_WAY
    """What a known key in that place could do."""

    def note(self, field: Field, what: str, name: str, valid: Collection[str] = ()) -> None:
        """Report the key ``name`` at ``field``. ``what`` is its sort, such as "queue property"."""
        text = f"{self.scheduler} ignores the unknown {what} {shorten(name)!r}{suggestion(name, valid)}"
        caveat = Caveat(shorten(name), text, self.gang, effects=self.effects)
        if self.is_in_use:
            self.diagnostics.caveats[replace(caveat, effects=Effect.ASSUMES)] = None
            self.diagnostics.add(field, text, text, of_key=True)
        else:
            self.diagnostics.caveats[caveat] = None
            self.diagnostics.finding(field, text, of_key=True)
