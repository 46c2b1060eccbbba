"""Runs a scenario of YuniKorn's core and shim. Each step is ``{"op": ..., ...}``.

- Setup: ``queue``, ``set`` (change a queue), ``node``, ``drain_node``, ``predicate_fail`` (a node takes no real pod).
- From the shim: ``app``, ``ask``, ``existing`` (a bound pod), ``confirm`` (a release), ``remove_ask``, ``preempt``,
  ``remove_node``, ``remove_app``.
- Scheduling: ``cycle``, or its three parts ``ralloc``, ``phalloc`` and ``alloc``.
- Time: ``clock`` (milliseconds), and ``ph_timer`` and ``completing_timer``, which fire at once.

``expect`` compares the state (``expect.py``). Other steps may state their result with ``want``, ``accepted``,
``released``, ``confirmed`` or ``sizes``. A step about an unknown application, node or key must have ``"ignored":
true``, or state that it releases nothing. ``created`` stands for upstream's creation times. ``shim.py`` has the shim's
steps.
"""

from collections.abc import Callable, Mapping
from typing import Final

from reference.cluster import GangStyle, Limit, Node, Resources, SortPolicy
from reference.errors import InputError
from reference.parsing.document import Field, only_keys
from reference.parsing.roots import value_field
from reference.schedulers.yunikorn.current import cycle as core_cycle
from reference.schedulers.yunikorn.current import life_cycle
from reference.schedulers.yunikorn.current.invariants import broken_invariants
from reference.schedulers.yunikorn.current.messages import (
    AddApplication,
    Allocation,
    AllocationRelease,
    AllocationResponse,
    TerminationType,
)
from reference.schedulers.yunikorn.current.partition import Partition
from reference.schedulers.yunikorn.current.partition_state import PartitionOptions
from reference.schedulers.yunikorn.current.queue import QueueConfig
from reference.schedulers.yunikorn.current.result import Result
from reference.schedulers.yunikorn.scenario.expect import Found, expectations, plain, resources
from reference.schedulers.yunikorn.scenario.shim import ShimSteps

CURRENT: Final = "current"
USER: Final = "testuser"
GROUP: Final = "testgroup"
_MAX_NUMBER: Final = 2**62


def run(scenario: Mapping[str, object]) -> tuple[str, ...]:
    """Run a scenario and return one line for each difference. Raises InputError if it is malformed."""
    root = value_field(scenario)
    only_keys(root, "id", "upstream", "note", "edition", "repaired", "steps")
    edition = root.optional("edition", Field.string, CURRENT)
    if edition != CURRENT:
        raise root.need("edition", CURRENT).error(f"'{CURRENT}': the 2020/21 design has no scenarios")
    repaired = root.optional("repaired", Field.boolean, False)
    player = _Player(repaired)
    differences: list[str] = []
    for step in root.need("steps", "a list of steps").elements():
        op = step.need("op", "what happens").string()
        for what, expected, found in player.play(op, step):
            if expected != found:
                name = f"{step.where} ({op})" + (f": {what}" if what else "")
                differences.append(f"{name}: expected {plain(expected)}, found {plain(found)}")
        differences += [f"{step.where} ({op}): inconsistent scheduler state: {line}" for line in player.broken()]
    return tuple(differences)


class _Player:
    """Runs steps on a partition, which is created by the first step that needs it."""

    def __init__(self, repaired: bool) -> None:
        self.repaired = repaired
        self.configs: dict[str, QueueConfig] = {}
        self.made: Partition | None = None
        self.root_from_nodes = False
        self.closed_to_reals: set[str] = set()
        self.app_of: dict[str, str] = {}
        self.shim_steps = ShimSteps(lambda: self.partition, self.restarted)
        self.ops: dict[str, Callable[[Field], Found]] = {
            "queue": self.queue,
            "set": self.set,
            "node": self.node,
            "drain_node": self.drain_node,
            "predicate_fail": self.predicate_fail,
            "app": self.app,
            "ask": self.ask,
            "existing": self.existing,
            "ralloc": lambda step: self.result(step, core_cycle.try_reserved(self.partition)),
            "phalloc": lambda step: self.result(step, core_cycle.try_placeholder(self.partition)),
            "alloc": lambda step: self.result(step, core_cycle.try_normal(self.partition)),
            "cycle": lambda step: self.result(step, self.partition.schedule()),
            "confirm": self.confirm,
            "remove_ask": self.remove_ask,
            "preempt": self.preempt,
            "remove_node": self.remove_node,
            "remove_app": self.remove_app,
            "ph_timer": self.ph_timer,
            "completing_timer": self.completing_timer,
            "clock": self.clock,
            "expect": self.expect,
            **self.shim_steps.ops,
        }

    def play(self, op: str, step: Field) -> Found:
        if op not in self.ops:
            raise step.need("op", "what happens").error(f"one of {', '.join(self.ops)}")
        return self.ops[op](step)

    def broken(self) -> list[str]:
        return [] if self.made is None else broken_invariants(self.made)

    @property
    def partition(self) -> Partition:
        if self.made is None:
            if not self.configs:
                raise InputError("no queue", "steps 'queue' first, the first of them for root", where="steps[0].op")
            options = PartitionOptions(root_maximum_from_nodes=self.root_from_nodes, repaired=self.repaired)
            self.made = Partition(self.configs.values(), options)
            self.made.steering.predicates = lambda request, node: (
                request.placeholder or node not in self.closed_to_reals
            )
        return self.made

    # --- queues and nodes ---

    def queue(self, step: Field) -> Found:
        only_keys(step, "op", "name", "max", "guaranteed", "maxapps", "sort", "limits", "max_from_nodes")
        name = step.need("name", "the full name of a queue").name()
        if self.made is not None:
            raise step.error("queues before everything else", "a queue after other steps")
        above = name.rpartition(".")[0]
        if name in self.configs or (above not in self.configs if self.configs else name != "root"):
            raise step.need("name", "a name").error("root first, then queues whose parents are there, each once")
        self.root_from_nodes |= step.optional("max_from_nodes", Field.boolean, False)
        self.configs[name] = QueueConfig(
            name,
            step.optional("max", resources, None),
            step.optional("guaranteed", resources, Resources()),
            step.optional("sort", lambda f: f.choice(SortPolicy), SortPolicy.FIFO),
            max_applications=step.optional("maxapps", _count, 0),
            limits=tuple(_limit(each) for each in step.list_of("limits")),
        )
        return []

    def set(self, step: Field) -> Found:
        only_keys(step, "op", "name", "max", "maxapps", "sort", "limits")
        name = step.need("name", "the full name of a queue")
        if name.string() not in self.partition.queues:
            raise name.error(f"one of {', '.join(self.partition.queues)}")
        if step.get("max"):
            self.partition.set_config(name.string(), maximum=step.optional("max", resources, None))
        if step.get("maxapps"):
            self.partition.set_config(name.string(), max_applications=step.optional("maxapps", _count, 0))
        if step.get("sort"):
            sort = step.optional("sort", lambda f: f.choice(SortPolicy), SortPolicy.FIFO)
            self.partition.set_config(name.string(), sort_policy=sort)
        if step.get("limits"):
            self.partition.set_config(name.string(), limits=tuple(_limit(each) for each in step.list_of("limits")))
        return []

    def node(self, step: Field) -> Found:
        only_keys(step, "op", "id", "res", "accepted")
        name = step.need("id", "the name of a node").name()
        taken = self.partition.add_node(Node(name, resources(step.need("res", "amounts"))))
        return [("accepted", step.optional("accepted", Field.boolean, True), taken)]

    def drain_node(self, step: Field) -> Found:
        only_keys(step, "op", "id", "schedulable")
        schedulable = step.optional("schedulable", Field.boolean, False)
        return [("known", True, self.partition.drain_node(_name(step, "id"), schedulable))]

    def predicate_fail(self, step: Field) -> Found:
        only_keys(step, "op", "node")
        name = _name(step, "node")
        if name not in self.partition.on_node:
            raise step.need("node", "a node").error(f"one of {', '.join(self.partition.on_node)}")
        self.closed_to_reals.add(name)
        self.partition.progress.epoch += 1
        return []

    # --- messages from the shim ---

    def app(self, step: Field) -> Found:
        only_keys(
            step, "op", "id", "queue", "accepted", "placeholderAsk", "style", "timeout", "created", "user", "groups"
        )
        taken = self.partition.add_application(
            AddApplication(
                _name(step, "id"),
                _name(step, "queue"),
                step.optional("placeholderAsk", resources, Resources()),
                step.optional("style", lambda f: f.choice(GangStyle), GangStyle.SOFT),
                step.optional("timeout", _count, 0),
                step.optional("user", Field.string, USER),
                tuple(f.string() for f in step.list_of("groups")) if step.get("groups") else (GROUP,),
                step.optional("created", _count, None),
            )
        )
        return [("accepted", step.optional("accepted", Field.boolean, True), taken)]

    def ask(self, step: Field) -> Found:
        only_keys(step, "op", "app", "key", "tg", "ph", "res", "prio", "created", "required", "originator", "accepted")
        return self.update(step, "")

    def existing(self, step: Field) -> Found:
        only_keys(step, "op", "app", "key", "tg", "ph", "res", "prio", "created", "node", "originator", "accepted")
        return self.update(step, _name(step, "node"))

    def update(self, step: Field, node: str) -> Found:
        app, key = _name(step, "app"), _name(step, "key")
        self.app_of.setdefault(key, app)
        taken = self.partition.update_allocation(
            Allocation(
                key,
                app,
                resources(step.need("res", "amounts")),
                node,
                step.optional("tg", Field.string, ""),
                step.optional("ph", Field.boolean, False),
                step.optional("prio", lambda f: f.integer(-(2**31), 2**31 - 1), 0),
                step.optional("created", _count, None),
                step.optional("required", Field.name, ""),
                step.optional("originator", Field.boolean, False),
            )
        )
        return [("accepted", step.optional("accepted", Field.boolean, True), taken)]

    def confirm(self, step: Field) -> Found:
        only_keys(step, "op", "app", "key", "type", "released", "confirmed", "ignored")
        key = step.optional("key", Field.string, "")
        app = step.optional("app", Field.name, self.app_of.get(key, ""))
        type_ = step.need("type", "the termination type").choice(TerminationType)
        found = self.ignored(step, not self.has(app, key, with_asks=type_ is not TerminationType.TIMEOUT))
        removed = self.partition.release(AllocationRelease(app, key, type_))
        if "released" in step.mapping():
            found.append(("released", step.need("released", "how many").integer(0, _MAX_NUMBER), len(removed.released)))
        if "confirmed" in step.mapping():
            actual = [request.key for request in removed.confirmed]
            found.append(("confirmed", step.optional("confirmed", Field.name, None), actual[0] if actual else None))
        return found

    def remove_ask(self, step: Field) -> Found:
        only_keys(step, "op", "app", "key", "ignored")
        app, key = _name(step, "app"), _name(step, "key")
        there = self.partition.applications.get(app)
        found = self.ignored(step, there is None or key not in there.requests)
        self.partition.remove_ask(app, key)
        return found

    def has(self, app: str, key: str, *, with_asks: bool) -> bool:
        """Return whether the core knows the application, and ``key`` if that is not empty."""
        there = self.partition.applications.get(app)
        if there is None:
            return False
        return not key or key in there.allocations or (with_asks and key in there.requests)

    @staticmethod
    def ignored(step: Field, found: bool) -> Found:
        """Compare whether the core ignores a step. The default is no, unless the step states its releases."""
        if "ignored" not in step.mapping() and {"released", "confirmed"} & step.mapping().keys():
            return []
        return [("ignored, as unknown", step.optional("ignored", Field.boolean, False), found)]

    def preempt(self, step: Field) -> Found:
        only_keys(step, "op", "app", "key", "marked")
        key = _name(step, "key")
        marked = self.partition.preempt(step.optional("app", Field.name, self.app_of.get(key, "")), key)
        return [("marked", step.optional("marked", Field.boolean, True), marked)]

    def remove_node(self, step: Field) -> Found:
        only_keys(step, "op", "id", "released", "confirmed", "ignored")
        name = _name(step, "id")
        found = self.ignored(step, name not in self.partition.nodes.index)
        removed = self.partition.remove_node(name)
        return found + [
            (name, [f.name() for f in step.list_of(name)], [r.key for r in requests])
            for name, requests in (("released", removed.released), ("confirmed", removed.confirmed))
            if step.get(name) is not None
        ]

    def remove_app(self, step: Field) -> Found:
        only_keys(step, "op", "id", "ignored")
        name = _name(step, "id")
        found = self.ignored(step, name not in self.partition.applications)
        self.partition.remove_application(name)
        return found

    # --- cycles and time ---

    def result(self, step: Field, found: Result | None) -> Found:
        """Compare a cycle's result with ``want`` (a key, or null for none) and ``node``."""
        only_keys(step, "op", "want", "node", "sizes")
        life_cycle.remove_terminated(self.partition)
        compared: Found = []
        if "want" in step.mapping():
            compared.append(
                ("want", step.optional("want", Field.name, None), found.request.key if found is not None else None)
            )
        if step.get("node") is not None:
            compared.append(("node", _name(step, "node"), found.node if found is not None else None))
        return [*compared, *self.sizes(step)]

    def ph_timer(self, step: Field) -> Found:
        only_keys(step, "op", "app", "sizes")
        self.partition.drain_outbox()
        fired = self.partition.fire_placeholder_timer(_name(step, "app"))
        return [("a placeholder timer runs", True, fired), *self.sizes(step)]

    def completing_timer(self, step: Field) -> Found:
        only_keys(step, "op", "app", "sizes")
        self.partition.drain_outbox()
        fired = self.partition.fire_state_timer(_name(step, "app"))
        return [("a timer of the state runs", True, fired), *self.sizes(step)]

    def clock(self, step: Field) -> Found:
        only_keys(step, "op", "to", "sizes")
        self.partition.drain_outbox()
        self.partition.advance(step.need("to", "milliseconds").integer(0, _MAX_NUMBER))
        return self.sizes(step)

    def sizes(self, step: Field) -> Found:
        """Compare the number of releases in each message of this step."""
        actual = [len(m.released) for m in self.partition.drain_outbox() if isinstance(m, AllocationResponse)]
        if step.get("sizes") is None:
            return []
        expected = [f.integer(0, _MAX_NUMBER) for f in step.list_of("sizes")]
        return [("sizes", expected, [size for size in actual if size])]

    def expect(self, step: Field) -> Found:
        return expectations(self.partition, step, USER, self.shim_steps.readers)

    def restarted(self, partition: Partition) -> None:
        self.made = partition


def _name(step: Field, key: str) -> str:
    return step.need(key, "a name").name()


def _count(field: Field) -> int:
    return field.integer(0, _MAX_NUMBER)


def _limit(field: Field) -> Limit:
    only_keys(field, "users", "groups", "max", "maxapps")
    return Limit(
        tuple(f.name() for f in field.list_of("users")),
        tuple(f.name() for f in field.list_of("groups")),
        field.optional("max", resources, Resources()),
        field.optional("maxapps", _count, 0),
    )
