"""A spec of gangs under one quota, and a right scheduler for it."""

import enum

from model.language import Machine, Sort, all_, among, ite, require, sum_


class Gang(Sort):
    """A job."""


class Phase(enum.Enum):
    NEW = 0
    WAITING = 1
    LAUNCHING = 2
    RUNNING = 3
    DONE = 4
    REFUSED = 5


def quota_spec(
    gangs: int = 2, size: int | tuple[int, ...] = (2, 3), quota: int = 4, counts_launching: bool = True
) -> Machine:
    """Without ``counts_launching``, a gang counts toward the quota only once its pods are up."""
    m = Machine("quota_spec")
    m.sort(Gang, gangs)
    need = m.constant("size", Gang, size)
    phase = m.variable("phase", Gang, Phase, init=Phase.NEW)

    def used(*phases):
        return sum_(ite(among(phase[g], *phases), need[g], 0) for g in Gang)

    @m.action
    def submit(g: Gang):
        require(phase[g] == Phase.NEW)
        phase[g] = ite(need[g] <= quota, Phase.WAITING, Phase.REFUSED)

    @m.action
    def admit(g: Gang):
        counted = used(Phase.LAUNCHING, Phase.RUNNING) if counts_launching else used(Phase.RUNNING)
        require(phase[g] == Phase.WAITING, counted + need[g] <= quota)
        phase[g] = Phase.LAUNCHING

    @m.action
    def pods_up(g: Gang):
        require(phase[g] == Phase.LAUNCHING)
        phase[g] = Phase.RUNNING

    @m.action
    def finish(g: Gang):
        require(phase[g] == Phase.RUNNING)
        phase[g] = Phase.DONE

    @m.terminal
    def all_ended():
        return all_(among(phase[g], Phase.DONE, Phase.REFUSED) for g in Gang)

    @m.always
    def quota_holds():
        return used(Phase.RUNNING) <= quota

    return m


class Right:
    inputs = ("submit", "pods_up", "finish")
    urgent = ("admit",)
    counted = ("LAUNCHING", "RUNNING")

    def __init__(self, size, quota):
        self.size = {f"gang{number}": pods for number, pods in enumerate(size, 1)}
        self.quota = quota
        self.phase = {}

    def fits(self, sizes):
        return sum(sizes) <= self.quota

    def perform(self, action, gang):
        self.phase[gang] = {"submit": "WAITING", "pods_up": "RUNNING", "finish": "DONE"}[action]
        for name, phase in self.phase.items():
            others = [self.size[other] for other in self.phase if self.phase[other] in self.counted]
            if phase == "WAITING" and self.fits([*others, self.size[name]]):
                self.phase[name] = "LAUNCHING"
                yield "admit", name
