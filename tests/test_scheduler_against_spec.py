"""The central check of a design: its spec holds at the sizes that Hypothesis draws, and a scheduler follows it."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

import gangproof
from gangproof.testing import assert_conforms, assert_holds
from tests.helpers.samples import example_count


@st.composite
def clusters(draw):
    """Each gang fits by itself, but the quota or the instances may be too small for all."""
    capacity = tuple(draw(st.lists(st.integers(1, 3), min_size=2, max_size=3)))
    quota = draw(st.integers(2, 6))
    size = tuple(draw(st.lists(st.integers(1, min(quota, sum(capacity))), min_size=2, max_size=3)))
    return {"apps": len(size), "size": size, "instances": len(capacity), "capacity": capacity, "quota": quota}


class Greedy:
    """Serves gangs in order, by first fit. It gets the spec's inputs, and answers with the steps that it takes."""

    inputs = ("submit", "finish", "join", "terminate")
    urgent = ("reserve", "start", "drain")

    def __init__(self, size, capacity, quota):
        self.size = {f"app{number}": pods for number, pods in enumerate(size, 1)}
        self.free = {f"instance{number}": room for number, room in enumerate(capacity, 1)}
        self.status = dict.fromkeys(self.free, "ABSENT")
        self.quota = quota
        self.waiting = []
        self.slots = {}  # for each admitted gang, the instance of each placeholder or pod

    def perform(self, action, name):
        if action == "submit":
            self.waiting.append(name)
        elif action == "finish":
            for instance in self.slots.pop(name):
                self.free[instance] += 1
        else:
            self.status[name] = "READY" if action == "join" else "ABSENT"
        return [*self.schedule(), *self.scale()]

    def schedule(self):
        for gang in list(self.waiting):
            if gang not in self.slots:
                if not self.fits_quota(gang):
                    return
                self.slots[gang] = []
                yield "admit", gang
            for instance, status in self.status.items():
                while status == "READY" and self.free[instance] and self.lacks_slots(gang):
                    self.free[instance] -= 1
                    self.slots[gang].append(instance)
                    yield "reserve", gang, instance
            if self.lacks_slots(gang):
                return
            self.waiting.remove(gang)
            yield "start", gang

    def scale(self):
        needs_room = any(self.lacks_slots(gang) for gang in self.slots)
        for instance, status in self.status.items():
            if needs_room and status == "ABSENT":
                self.status[instance] = "REQUESTED"
                yield "launch", instance
            elif not needs_room and status == "READY" and self.is_empty(instance):
                self.status[instance] = "DRAINING"
                yield "drain", instance

    def fits_quota(self, gang):
        return sum(map(len, self.slots.values())) + self.size[gang] <= self.quota

    def lacks_slots(self, gang):
        return len(self.slots[gang]) < self.size[gang]

    def is_empty(self, instance):
        return all(instance not in slots for slots in self.slots.values())


class ForgetsOtherGangs(Greedy):
    def fits_quota(self, gang):
        return self.size[gang] <= self.quota


class DrainsBusyInstances(Greedy):
    def is_empty(self, instance):
        return True


class StartsNothing(Greedy):
    def fits_quota(self, gang):
        return False


@pytest.mark.extended
@settings(max_examples=example_count(4, full=30))
@given(clusters())
def test_the_spec_holds_and_the_scheduler_follows_it(cluster):
    assert_holds("reservation", **cluster)  # in every order of events
    assert_conforms("reservation", Greedy, inputs=200, **cluster)


@pytest.mark.extended
@pytest.mark.parametrize(
    ("scheduler", "outcome"),
    [(ForgetsOtherGangs, "violated"), (DrainsBusyInstances, "violated"), (StartsNothing, "vacuous")],
)
def test_a_faulty_scheduler_is_caught(scheduler, outcome):
    tested = gangproof.fuzz_driver("reservation", scheduler, inputs=200, size=(3, 3), capacity=(2, 2, 2), quota=4)
    assert tested.outcome == outcome
