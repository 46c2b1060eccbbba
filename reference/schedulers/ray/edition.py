"""The supported Ray releases and their differences."""

from enum import Enum

from reference.schedulers.ray.request import InstanceStatus


class Edition(Enum):
    """A Ray release. 2.48 ignores label selectors, priorities, availabilities and the idle timeout of pending nodes."""

    CURRENT = "2.60"
    DESIGN = "2.48"

    @property
    def has_labels(self) -> bool:
        """Label selectors and static node labels apply, and the label match leads the score."""
        return self is Edition.CURRENT

    @property
    def breaks_ties(self) -> bool:
        """The availability and priority of a node's type break ties."""
        return self is Edition.CURRENT

    @property
    def sets_exhausted_aside(self) -> bool:
        """Running nodes with room for no request are skipped, and move to the end of the list."""
        return self is Edition.CURRENT

    @property
    def tries_alike_once(self) -> bool:
        """Only the first of several identical pending nodes is tried.

        Otherwise nodes launched together for a minimum share one object, and each try changes it (``candidates.py``).
        """
        return self is Edition.CURRENT

    @property
    def idle_in_order(self) -> bool:
        """Idle nodes are visited in termination order. 2.48 uses list order."""
        return self is Edition.CURRENT

    @property
    def times_pending_out(self) -> bool:
        """Unneeded pending nodes count as idle, with a separate timeout."""
        return self is Edition.CURRENT

    @property
    def counts_launch_errors(self) -> bool:
        """An error fails only ``count`` launches. In 2.48 it fails all of its type and request."""
        return self is Edition.CURRENT

    @property
    def looks_for_missing_nodes(self) -> bool:
        """A Ray node that the GCS no longer knows has stopped (ray#63424)."""
        return self is Edition.CURRENT

    @property
    def passes_over_lost_nodes(self) -> bool:
        """A running instance that the GCS does not know is skipped. In 2.48 it ends the loop."""
        return self is Edition.CURRENT

    @property
    def marks_allocation_timeouts(self) -> bool:
        """An instance on which Ray does not start becomes ALLOCATION_TIMEOUT, and its type less available."""
        return self is Edition.CURRENT

    @property
    def terminates_first(self) -> bool:
        """A loop terminates before it launches (ray#63766)."""
        return self is Edition.CURRENT

    @property
    def spares_restarted(self) -> bool:
        """After Ray restarts on a cloud instance, the old record ends without terminating that instance."""
        return self is Edition.CURRENT

    @property
    def grows_from_one(self) -> bool:
        """The upscaling speed assumes at least one running node."""
        return self is Edition.CURRENT

    @property
    def cancels(self) -> frozenset[InstanceStatus]:
        """The states from which an unwanted instance goes straight to TERMINATED."""
        return frozenset({InstanceStatus.QUEUED}) if self is Edition.CURRENT else frozenset()

    @property
    def terminates_at_once(self) -> frozenset[InstanceStatus]:
        """The states from which an unwanted instance is terminated without a drain."""
        allocated = frozenset({InstanceStatus.ALLOCATED})
        return allocated | {InstanceStatus.RAY_INSTALLING} if self is Edition.CURRENT else allocated
