"""The modelled release of Ray."""

from typing import Final

from gangproof.systems.releases import Releases

RELEASES: Final = Releases("Ray", "2.60.0")
