"""The result of `simulate_cluster`."""

from dataclasses import dataclass

from gangproof.output.answer import Json
from gangproof.placements.simulate.answer import simulation_document
from gangproof.placements.simulate.json import SIMULATION
from gangproof.placements.simulate.record import SimulationRecord


@dataclass(frozen=True, slots=True)
class Simulated(SimulationRecord):
    """``run`` has the metrics, the jobs and the event log."""

    document = simulation_document
    json_format = Json("simulate_cluster", SIMULATION)
