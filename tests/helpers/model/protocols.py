"""Standard protocols, without auxiliary invariants. Each has the invariant ``safe``, which ``faulty`` breaks."""

import enum

from model.language import Machine, Sort, all_, any_, count_, implies, record, require


class Node(Sort):
    """A participant."""


class Key(Sort):
    """A key, or a value to agree on."""


Vote = enum.Enum("Vote", "WORKING PREPARED COMMITTED ABORTED")
Line = enum.Enum("Line", "INVALID SHARED EXCLUSIVE MODIFIED")
Place = enum.Enum("Place", "IDLE WAITING CRITICAL")


def with_nodes(name: str, nodes: int) -> Machine:
    m = Machine(name)
    m.sort(Node, nodes)
    return m


def at_most_one(condition):
    return all_(implies(condition(a) & condition(b), a == b) for a in Node for b in Node)


def two_phase_commit(nodes=3, faulty=False):
    m = with_nodes("two_phase_commit", nodes)
    state = m.variable("state", Node, Vote, init=Vote.WORKING)
    decision = m.scalar("decision", Vote, init=Vote.WORKING)
    sent = m.set("sent", Node)
    heard = m.set("heard", Node)

    @m.action
    def prepare(n: Node):
        require(state[n] == Vote.WORKING)
        state[n] = Vote.PREPARED
        sent.add(n)

    @m.action
    def refuse(n: Node):
        require(state[n] == Vote.WORKING)
        state[n] = Vote.ABORTED

    @m.action
    def hear(n: Node):
        require(sent.contains(n))
        heard.add(n)

    @m.action
    def commit():
        require(decision == Vote.WORKING, (any_ if faulty else all_)(heard.contains(n) for n in Node))
        decision.next = Vote.COMMITTED

    @m.action
    def abort():
        require(decision == Vote.WORKING)
        decision.next = Vote.ABORTED

    @m.action
    def learn(n: Node):
        require(decision != Vote.WORKING)
        state[n] = decision

    @m.always
    def safe():
        return all_(~((state[a] == Vote.COMMITTED) & (state[b] == Vote.ABORTED)) for a in Node for b in Node)

    return m


def lock_service(nodes=3, faulty=False):
    m = with_nodes("lock_service", nodes)
    asks = m.variable("asks", Node, bool, init=False)
    granted = m.variable("granted", Node, bool, init=False)
    holds = m.variable("holds", Node, bool, init=False)
    returned = m.variable("returned", Node, bool, init=False)
    free = m.scalar("free", bool, init=True)

    @m.action
    def ask(n: Node):
        asks[n] = True

    @m.action
    def grant(n: Node):
        require(free, asks[n])
        free.next = False
        asks[n] = False
        granted[n] = True

    @m.action
    def take(n: Node):
        require(granted[n])
        granted[n] = faulty
        holds[n] = True

    @m.action
    def unlock(n: Node):
        require(holds[n])
        holds[n] = False
        returned[n] = True

    @m.action
    def collect(n: Node):
        require(returned[n])
        returned[n] = False
        free.next = True

    @m.always
    def safe():
        return at_most_one(lambda n: holds[n])

    return m


def ricart_agrawala(nodes=2, faulty=False):
    m = with_nodes("ricart_agrawala", nodes)
    requested = m.variable("requested", (Node, Node), bool, init=False)
    replied = m.variable("replied", (Node, Node), bool, init=False)
    holds = m.variable("holds", Node, bool, init=False)

    @m.action
    def request(a: Node, b: Node):
        require(a != b, ~requested[a, b])
        requested[a, b] = True

    @m.action
    def reply(a: Node, b: Node):
        require(requested[a, b], ~holds[b], ~replied[b, a] | faulty)
        requested[a, b] = False
        replied[a, b] = True

    @m.action
    def enter(a: Node):
        require(all_(implies(b != a, replied[a, b]) for b in Node))
        holds[a] = True

    @m.action
    def leave(a: Node):
        require(holds[a])
        holds[a] = False
        for b in Node:
            replied[a, b] = False

    @m.always
    def safe():
        return at_most_one(lambda n: holds[n])

    return m


def sharded_store(nodes=2, keys=2, faulty=False):
    m = with_nodes("sharded_store", nodes)
    m.sort(Key, keys)
    created = m.variable("created", Key, bool, init=False)
    owns = m.variable("owns", (Node, Key), bool, init=False)
    stores = m.variable("stores", (Node, Key), bool, init=False)
    moving = m.variable("moving", (Node, Key), bool, init=False)

    @m.action
    def create(n: Node, k: Key):
        require(~created[k])
        created[k] = True
        owns[n, k] = True

    @m.action
    def put(n: Node, k: Key):
        require(owns[n, k])
        stores[n, k] = True

    @m.action
    def reshard(a: Node, b: Node, k: Key):
        require(stores[a, k])
        stores[a, k] = False
        owns[a, k] = faulty
        moving[b, k] = True

    @m.action
    def receive(n: Node, k: Key):
        require(moving[n, k])
        moving[n, k] = False
        owns[n, k] = True
        stores[n, k] = True

    @m.always
    def safe():
        return all_(implies(stores[a, k] & stores[b, k], a == b) for a in Node for b in Node for k in Key)

    return m


def majority_vote(nodes=3, keys=2, faulty=False):
    m = with_nodes("majority_vote", nodes)
    m.sort(Key, keys)
    vote = m.element("vote", Key, over=Node)
    decided = m.variable("decided", Key, bool, init=False)

    @m.action
    def cast(n: Node, k: Key):
        require(vote[n].is_none() | faulty)
        vote[n] = k

    @m.action
    def decide(k: Key):
        require(count_(vote[n] == k for n in Node) > count_(vote[n] != k for n in Node))
        decided[k] = True

    @m.always
    def safe():
        return all_(implies(decided[a] & decided[b], a == b) for a in Key for b in Key)

    return m


def ticket_lock(nodes=3, faulty=False):
    m = with_nodes("ticket_lock", nodes)
    place = m.variable("place", Node, Place, init=Place.IDLE)
    ticket = m.variable("ticket", Node, range(7), init=0)
    issued = m.scalar("issued", range(7), init=0)
    serving = m.scalar("serving", range(7), init=0)

    @m.action
    def draw(n: Node):
        require(place[n] == Place.IDLE, issued < 6)
        ticket[n] = issued
        issued.next += 1
        place[n] = Place.WAITING

    @m.action
    def enter(n: Node):
        require(place[n] == Place.WAITING, ticket[n] >= serving if faulty else ticket[n] == serving)
        place[n] = Place.CRITICAL

    @m.action
    def leave(n: Node):
        require(place[n] == Place.CRITICAL)
        serving.next += 1
        place[n] = Place.IDLE

    @m.always
    def safe():
        return at_most_one(lambda n: place[n] == Place.CRITICAL)

    return m


def cache_coherence(nodes=3, faulty=False):
    m = with_nodes("cache_coherence", nodes)
    line = m.variable("line", Node, Line, init=Line.INVALID)
    reply = m.variable("reply", Node, Line, init=Line.INVALID)
    sharers = m.set("sharers", Node)
    is_owned = m.scalar("is_owned", bool, init=False)

    @m.action
    def grant_shared(n: Node):
        require(~is_owned | faulty, ~sharers.contains(n))
        sharers.add(n)
        reply[n] = Line.SHARED

    @m.action
    def grant_exclusive(n: Node):
        require(sharers.is_empty())
        sharers.add(n)
        is_owned.next = True
        reply[n] = Line.EXCLUSIVE

    @m.action
    def fill(n: Node):
        require(reply[n] != Line.INVALID)
        line[n] = reply[n]
        reply[n] = Line.INVALID

    @m.action
    def write(n: Node):
        require(line[n] == Line.EXCLUSIVE)
        line[n] = Line.MODIFIED

    @m.action
    def invalidate(n: Node):
        require(line[n] != Line.INVALID)
        line[n] = Line.INVALID
        sharers.discard(n)
        is_owned.next = False

    @m.always
    def safe():
        return all_(implies((a != b) & (line[a] == Line.MODIFIED), line[b] == Line.INVALID) for a in Node for b in Node)

    return m


def queue_lock(nodes=3, faulty=False):
    m = with_nodes("queue_lock", nodes)
    line = m.queue("line", Node)
    holds = m.variable("holds", Node, bool, init=False)

    @m.action
    def join(n: Node):
        require(~line.contains(n) | faulty)
        line.append(n)

    @m.action
    def enter(n: Node):
        require(line.head() == n)
        holds[n] = True

    @m.action
    def leave(n: Node):
        holds[n] = False
        line.remove(n)

    @m.always
    def safe():
        return count_(holds[n] for n in Node) <= 1

    return m


def permits_by_message(nodes=3, permits=2, faulty=False):
    m = with_nodes("permits_by_message", nodes)
    grants = m.channel("grants", record(node=Node), capacity=2, blocking=True, duplicates=faulty)
    allowed = m.set("allowed", Node)
    holds = m.variable("holds", Node, bool, init=False)

    @m.action
    def grant(n: Node):
        require(~allowed.contains(n), allowed.size() < permits)
        allowed.add(n)
        grants.send(node=n)

    @m.action
    def take(n: Node):
        grants.receive(node=n)
        holds[n] = True

    @m.action
    def give_back(n: Node):
        require(holds[n])
        holds[n] = False
        allowed.discard(n)

    @m.always
    def safe():
        return count_(holds[n] for n in Node) <= permits

    return m


def lease(nodes=2, term=3, faulty=False):
    m = with_nodes("lease", nodes)
    mine = m.timer("mine", Node, most=term, urgent=False)
    servers = m.timer("servers", most=term - 1 if faulty else term + 1, urgent=False)
    m.clock(mine, servers)

    @m.action
    def acquire(n: Node):
        require(~servers.running())
        servers.start()
        mine.start(n)

    @m.always
    def safe():
        return at_most_one(mine.running)

    return m


PROTOCOLS = {
    two_phase_commit: "",
    lock_service: "",
    ricart_agrawala: "",
    sharded_store: "",
    majority_vote: "",
    ticket_lock: "",
    cache_coherence: "",
    queue_lock: "",
    permits_by_message: "permits",
    lease: "term",
}
"""Each protocol, with the parameters to leave open."""
