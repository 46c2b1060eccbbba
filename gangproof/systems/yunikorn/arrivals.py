"""Future gangs under YuniKorn."""

from gangproof.analysis.arrivals import Arrivals


class YuniKornArrivals(Arrivals):
    """A placeholder is allocated whenever its queues and one node have room."""

    is_counted = True

    @property
    def is_complete(self) -> bool:
        """Placeholders that are too small, and pods that wait for others outside a gang, are not counted."""
        settings = self.cluster.settings.yunikorn
        has_single_pods = any(
            each.definition.application_id or not each.definition.is_gang for each in self.shapes.values()
        )
        return super().is_complete and not has_single_pods and not (settings and settings.undersized)
