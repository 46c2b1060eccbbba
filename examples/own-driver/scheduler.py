"""A scheduler that reserves a gang's slots one by one, first come, first served. It knows nothing about gangproof."""


class Scheduler:
    """``slots`` has the node of each reserved slot, by gang."""

    def __init__(self, capacities, quota):
        self.free, self.quota = dict(capacities), quota
        self.sizes, self.slots = {}, {}

    def add(self, gang, size):
        self.sizes[gang], self.slots[gang] = size, []

    def remove(self, gang):
        del self.sizes[gang]
        for node in self.slots.pop(gang):
            self.free[node] += 1

    def used(self):
        return sum(len(nodes) for nodes in self.slots.values())

    def cycle(self):
        """Reserve what fits, and return each new slot as (gang, node)."""
        reserved = []
        for gang, size in self.sizes.items():
            while len(self.slots[gang]) < size and self.used() < self.quota and any(self.free.values()):
                node = max(self.free, key=self.free.get)
                self.free[node] -= 1
                self.slots[gang].append(node)
                reserved.append((gang, node))
        return reserved


class Generous(Scheduler):
    """Bug: only complete gangs count against the quota."""

    def used(self):
        return sum(size for gang, size in self.sizes.items() if len(self.slots[gang]) == size)
