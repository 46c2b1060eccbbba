"""Volcano's reclaim action as a state machine. See README.md."""

from specs.volcano.reclaim.machine import volcano_reclaim
from specs.volcano.reclaim.state import Claims, Job, Needs, Node, Phase, Queue, Stage

__all__ = ["Claims", "Job", "Needs", "Node", "Phase", "Queue", "Stage", "volcano_reclaim"]
