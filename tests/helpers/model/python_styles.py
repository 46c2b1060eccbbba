"""Rarer ways to use a helper ``limit`` or an enum ``Phase``: statements, a part of a guard, and a variation's fate."""

AGREES = "agrees"
REFUSED = "refused"

RARER_HELPER_USES = {
    "decorator that calls": (
        "def value(f):\n    return f()\n@value\ndef bound():\n    return limit()",
        "bound",
        REFUSED,
    ),
    "decorator with arguments": (
        "def at(n):\n    return lambda f: f(n)\n@at(1)\ndef bound(n):\n    return limit(n)",
        "bound",
        REFUSED,
    ),
    "decorator that tabulates": (
        "table = {}\ndef note(f):\n    table[0] = f()\n    return f\n@note\ndef g():\n    return limit()",
        "table[0]",
        REFUSED,
    ),
    "decorator that registers": (
        "rules = []\ndef rule(f):\n    rules.append(f)\n    return f\n@rule\ndef g():\n    return limit()",
        "rules[0]()",
        AGREES,
    ),
    "decorator that wraps": (
        "def plus(f):\n    @functools.wraps(f)\n    def g():\n        return f() + 1\n"
        "    return g\n@plus\ndef bound():\n    return limit()",
        "bound()",
        AGREES,
    ),
    "wrapped outside": (
        "def plus(f):\n    return lambda: f() + 1\n@plus\ndef g():\n    return limit()\nbound = g()",
        "bound",
        REFUSED,
    ),
    "class decorator": ("def fill(c):\n    c.n = limit()\n    return c\n@fill\nclass Box:\n    pass", "Box.n", REFUSED),
    "subclass hook": (
        "class Base:\n    def __init_subclass__(cls):\n        cls.n = limit()\nclass Box(Base):\n    pass",
        "Box.n",
        REFUSED,
    ),
    "super": (
        "class Base:\n    def __init__(self):\n        self.n = limit()\n"
        "class Box(Base):\n    def __init__(self):\n        super().__init__()\nbox = Box()",
        "box.n",
        REFUSED,
    ),
    "default factory": (
        "@dataclasses.dataclass\nclass Box:\n    n: int = dataclasses.field(default_factory=limit)\nbox = Box()",
        "box.n",
        REFUSED,
    ),
    "post init": (
        "@dataclasses.dataclass\nclass Box:\n    def __post_init__(self):\n        self.n = limit()\nbox = Box()",
        "box.n",
        REFUSED,
    ),
    "named tuple": ("Box = collections.namedtuple('Box', 'f')\nbox = Box(limit)", "box.f()", AGREES),
    "named tuple outside": ("Box = collections.namedtuple('Box', 'f')\nbound = Box(limit)[0]()", "bound", REFUSED),
    "context manager": (
        "@contextlib.contextmanager\ndef opened():\n    yield limit()\nwith opened() as bound:\n    pass",
        "bound",
        REFUSED,
    ),
    "walrus": ("bounds = [last := limit(i) for i in range(2)]", "last", REFUSED),
    "match": ("match limit():\n    case bound:\n        pass", "bound", REFUSED),
    "handler": ("try:\n    bound = {}[0]\nexcept KeyError:\n    bound = limit()", "bound", REFUSED),
    "insert": ("bounds = []\nbounds.insert(0, limit())", "bounds[0]", REFUSED),
    "setattr": ("box = types.SimpleNamespace()\nsetattr(box, 'n', limit())", "box.n", REFUSED),
    "setter": ("class Box:\n    def load(self):\n        self.n = limit()\nbox = Box()\nbox.load()", "box.n", REFUSED),
    "filled through an alias": ("table = {}\nsame = table\nsame[0] = limit()", "table[0]", REFUSED),
    "global": ("def load():\n    global BOUND\n    BOUND = limit()\nload()", "BOUND", REFUSED),
    "sorted in place": ("ns = [0, 1]\nns.sort(key=lambda n: abs(limit(n) - 4))", "ns[0]", REFUSED),
    "deleted item": ("ns = list(range(6))\ndel ns[limit():]", "len(ns)", REFUSED),
    "deleted function": ("def g():\n    return limit()\nbound = g()\ndel g", "bound", REFUSED),
    "keywords": ("def call(**named):\n    return named['f']()\nbound = call(f=limit)", "bound", REFUSED),
    "star arguments": ("def call(*fs):\n    return sum(f() for f in fs)\nbound = call(*[limit])", "bound", REFUSED),
    "or": ("def call(f=None):\n    return (f or limit)()\nbound = call()", "bound", REFUSED),
    "get": ("bound = {}.get(0, limit)()", "bound", REFUSED),
    "get for later": ("bound = {'a': limit}.get('a')", "bound()", AGREES),
    "item for later": ("table = {'a': limit}\nbound = table['a']", "bound()", AGREES),
    "joined lists": ("fs = [limit] + [int]", "fs[0]()", AGREES),
    "copied table": ("table = {'a': limit}\nmore = {**table, 'b': int}", "more['a']()", AGREES),
    "by its name": ("table = {f.__name__: f for f in (limit,)}", "table['limit']()", AGREES),
    "pairs": ("name, bound = 'a', limit", "bound()", AGREES),
    "frozen list": ("fs = tuple([limit])", "fs[0]()", AGREES),
    "other method": (
        "class Box:\n    def size(self):\n        return 2\n"
        "    def get(self):\n        return limit()\nbox = Box()\nn = box.size()",
        "n + box.get()",
        AGREES,
    ),
    "yielded helper": ("def every():\n    yield limit\nbound = next(every())()", "bound", REFUSED),
    "text": ("bound = int(f'{limit()}')", "bound", REFUSED),
    "eval": ("bound = eval('limit()')", "bound", REFUSED),
    "computed text": ("def g():\n    return limit()\nbound = eval('G()'.lower())", "bound", REFUSED),
    "format": ("class Box:\n    n = property(lambda self: limit())\nn = int('{0.n}'.format(Box()))", "n", REFUSED),
    "caught assertion": ("try:\n    assert limit() > 3\n    n = 4\nexcept AssertionError:\n    n = 1", "n", REFUSED),
    "filling assertion": ("ns = []\ndef load():\n    ns.append(limit())\nassert not load()", "ns[0]", REFUSED),
    "thread": (
        "from concurrent import futures\nwith futures.ThreadPoolExecutor() as p:\n    n = p.submit(limit).result()",
        "n",
        REFUSED,
    ),
    "validation": ("if limit() < 1:\n    raise ValueError", "limit()", AGREES),
    "filter": ("fs = list(filter(None, [limit, None]))", "fs[0]()", AGREES),
    "logged": ("import logging\nfs = [limit]\nlogging.getLogger('a').debug('%s', fs)", "fs[0]()", AGREES),
    "other key": ("table = {'a': limit, 'b': int}\nn = table['b']()", "n + table['a']()", AGREES),
    "overwritten key": (
        "def g():\n    t = {'a': int}\n    t.update(a=limit)\n    return t['a']()\nn = g()",
        "n",
        REFUSED,
    ),
    "getter": ("import operator\nn = operator.attrgetter('f')(types.SimpleNamespace(f=limit))()", "n", REFUSED),
    "getattr": (
        "class Box:\n    def get(self):\n        return limit()\nbound = getattr(Box(), 'get')()",
        "bound",
        REFUSED,
    ),
    "dispatch": (
        "@functools.singledispatch\ndef g(n):\n    return 0\n"
        "@g.register(int)\ndef _(n):\n    return limit()\nbound = g(1)",
        "bound",
        REFUSED,
    ),
    "enum value": ("class Size(enum.IntEnum):\n    BIG = limit()", "int(Size.BIG)", REFUSED),
    "printed": ("print(limit())", "limit()", AGREES),
    "reduce": ("bound = functools.reduce(lambda n, i: n + limit(i), range(1), 0)", "bound", REFUSED),
    "by size": ("bound = by_size(lambda: limit())", "bound", REFUSED),
    "own iterator": ("class Box:\n    def __iter__(self):\n        yield limit()\nbound, = Box()", "bound", REFUSED),
    "callable object": (
        "class Box:\n    def __call__(self):\n        return limit()\nbound = Box()()",
        "bound",
        REFUSED,
    ),
    "static method": (
        "class Box:\n    @staticmethod\n    def call(f):\n        return f()\nbound = Box().call(limit)",
        "bound",
        REFUSED,
    ),
    "missing key": (
        "class Box(dict):\n    def __missing__(self, key):\n        return limit()\nbound = Box()[0]",
        "bound",
        REFUSED,
    ),
    "with": (
        "class Box(contextlib.nullcontext):\n    def __enter__(self):\n"
        "        return limit()\nwith Box() as n:\n    pass",
        "n",
        REFUSED,
    ),
    "nonlocal": (
        "def g():\n    f = int\n    def h():\n        nonlocal f\n"
        "        f = limit\n    h()\n    return f()\nbound = g()",
        "bound",
        REFUSED,
    ),
    "recursion": ("def g(n):\n    return g(n - 1) if n else limit()\nbound = g(2)", "bound", REFUSED),
    "while": ("f, n = int, 0\nwhile not n:\n    n = f()\n    f = limit", "n", REFUSED),
    "defined later": ("def g():\n    return LATER\nLATER = limit()", "g()", REFUSED),
    "lambda before": ("g = lambda: LATER\nLATER = limit()", "g()", REFUSED),
    "vars": ("box = types.SimpleNamespace()\nvars(box).update(n=limit())", "box.n", REFUSED),
    "globals": ("globals()['BOUND'] = limit()", "BOUND", REFUSED),
    "function attribute": ("def g():\n    return g.n\ng.n = limit()", "g()", REFUSED),
    "heap": ("import heapq\nns = []\nheapq.heappush(ns, limit())", "ns[0]", REFUSED),
    "method caller": (
        "import operator\nclass Box:\n"
        "    def get(self):\n        return limit()\nn = operator.methodcaller('get')(Box())",
        "n",
        REFUSED,
    ),
    "cache of an argument": ("@functools.cache\ndef call(f):\n    return f()", "call(limit)", REFUSED),
    "cached method": (
        "class Box:\n    def raw(self):\n        return limit()\n"
        "    @functools.cache\n    def get(self):\n        return self.raw()\nbox = Box()",
        "box.get()",
        REFUSED,
    ),
    "unrelated cache": (
        "@functools.lru_cache(maxsize=None)\ndef two():\n    return 2\nn = two()",
        "n + two() + limit()",
        AGREES,
    ),
    "frozen dataclass": (
        "@dataclasses.dataclass(frozen=True)\nclass Box:\n    n: int\n"
        "    f: object\nbox = Box(2, limit)\nns = range(box.n)",
        "box.f()",
        AGREES,
    ),
    "sorted table": ("table = {'b': limit, 'a': int}\nfs = [table[name] for name in sorted(table)]", "fs[1]()", AGREES),
    "context manager inside": (
        "@contextlib.contextmanager\ndef opened():\n    yield limit()\n"
        "def g():\n    with opened() as n:\n        return n",
        "g()",
        AGREES,
    ),
    "shared decorator": (
        "def plus(f):\n    return lambda: f() + 1\nn = plus(lambda: 1)()\nbound = plus(limit)",
        "n + bound()",
        AGREES,
    ),
    "abstract class": (
        "import abc\nclass Base(abc.ABC):\n    @abc.abstractmethod\n    def get(self):\n        return limit()",
        "Base.get(0)",
        AGREES,
    ),
    "library beside": (
        "import math\nbox = types.SimpleNamespace(f=limit, n=1.5)\nn = math.ceil(box.n)",
        "n + box.f()",
        AGREES,
    ),
    "grouped": ("table = collections.defaultdict(list)\ntable[0].append(limit)", "table[0][0]()", AGREES),
    "field default": (
        "@dataclasses.dataclass\nclass Box:\n    f: object = dataclasses.field(default=limit)\nbox = Box()",
        "box.f()",
        AGREES,
    ),
    "super beside": (
        "class Box:\n    def __init__(self):\n        super().__init__()\n"
        "    def get(self):\n        return limit()\nbox = Box()",
        "box.get()",
        AGREES,
    ),
}
RARER_ENUM_USES = {
    "added as a parameter": (
        "def every(kind):\n    found = []\n    found += kind\n    return found\nitems = every(Phase)",
        "held[j] < len(items)",
        REFUSED,
    ),
    "slice": ("items = []\nitems[:] = Phase", "held[j] < len(items)", REFUSED),
    "keys": ("items = {}.keys() | Phase", "held[j] < len(items)", REFUSED),
    "fromkeys": ("items = dict.fromkeys(Phase, 0)", "held[j] < len(items)", REFUSED),
    "enumerate": ("items = {p: i for i, p in enumerate(Phase)}", "held[j] < len(items)", REFUSED),
    "zip": ("pairs = zip(Phase, range(9))\nitems = list(pairs)", "held[j] < len(items)", REFUSED),
    "type of a member": ("items = list(type(Phase.NEW))", "held[j] < len(items)", REFUSED),
    "class of a member": ("items = list(Phase.NEW.__class__)", "held[j] < len(items)", REFUSED),
    "member names": ("items = Phase._member_names_[:]", "held[j] < len(items)", REFUSED),
    "members kept": ("items = Phase.__members__", "held[j] < len(items)", REFUSED),
    "list of enums": ("items = [p for kind in (Phase,) for p in kind]", "held[j] < len(items)", REFUSED),
    "table of enums": ("kinds = {'a': Phase}\nitems = list(kinds['a'])", "held[j] < len(items)", REFUSED),
    "attribute": (
        "class Box:\n    def __init__(self, kind):\n"
        "        self.kind = kind\n        self.all = list(self.kind)\nitems = Box(Phase).all",
        "held[j] < len(items)",
        REFUSED,
    ),
    "local alias": (
        "def every():\n    kind = Phase\n    return list(kind)\nitems = every()",
        "held[j] < len(items)",
        REFUSED,
    ),
    "returned": ("def kind():\n    return Phase\nitems = [p for p in kind()]", "held[j] < len(items)", REFUSED),
    "default": (
        "def every(kind=Phase):\n    return sorted(kind, key=str)\nitems = every()",
        "held[j] < len(items)",
        REFUSED,
    ),
    "class method": ("items = Phase.every()", "held[j] < len(items)", REFUSED),
    "class method inside": ("", "held[j] < len(Phase.every())", AGREES),
    "chosen": ("items = list(Phase if Job else ())", "held[j] < len(items)", REFUSED),
    "probed": ("items = [0] * hasattr(Phase, 'LOST')", "held[j] < len(items)", REFUSED),
    "probed inside": ("", "held[j] < 1 + hasattr(Phase, 'LOST')", AGREES),
    "member names inside": ("", "held[j] < len(Phase._member_names_)", REFUSED),
    "type inside": ("", "held[j] < len(type(Phase.NEW))", AGREES),
    "match": (
        "def cost(p):\n    match p:\n        case Phase.NEW:\n            return 1\n    return 2",
        "held[j] < sum(map(cost, Phase))",
        AGREES,
    ),
    "dataclass field": (
        "@dataclasses.dataclass\nclass Box:\n    p: Phase = Phase.NEW\nbox = Box()",
        "among(phase, box.p, *Phase)",
        AGREES,
    ),
    "members outside": ("ends = sorted({Phase.DONE, Phase.NEW}, key=lambda p: p.name)", "among(phase, *ends)", AGREES),
    "method outside": ("n = int(Phase.DONE.is_final())", "held[j] < n + len(Phase)", AGREES),
    "cached list": ("@functools.cache\ndef every():\n    return list(Phase)", "held[j] < len(every())", REFUSED),
    "product": ("import itertools\nitems = list(itertools.product(Phase, repeat=2))", "held[j] < len(items)", REFUSED),
    "counter": ("items = collections.Counter(Phase)", "held[j] < len(items)", REFUSED),
    "star call": ("def pack(*ps):\n    return ps\nitems = pack(*Phase)", "held[j] < len(items)", REFUSED),
    "keyword": (
        "def every(**kinds):\n    return [p for kind in kinds.values() for p in kind]\nitems = every(a=Phase)",
        "held[j] < len(items)",
        REFUSED,
    ),
    "map": ("items = [0] * sum(map(len, [Phase]))", "held[j] < len(items)", REFUSED),
    "sum": ("items = sum(([p] for p in Phase), [])", "held[j] < len(items)", REFUSED),
    "update": ("items = set()\nitems.update(Phase)", "held[j] < len(items)", REFUSED),
    "optional member": ("items = [0] if getattr(Phase, 'LOST', None) else []", "held[j] < len(items)", REFUSED),
    "member by name": (
        "ends = [getattr(Phase, name.upper()) for name in ('new', 'done')]",
        "among(phase, *ends, *Phase)",
        AGREES,
    ),
    "typing": (
        "import typing\ndef f(p: typing.Optional[Phase], q: Expr | Phase = None):\n    return p",
        "among(f(phase), *Phase)",
        AGREES,
    ),
    "stored": (
        "kinds = dict(a=Phase)\nnames = [name for name, kind in kinds.items()]",
        "among(phase, *kinds['a'])",
        AGREES,
    ),
    "named": ("title = f'{Phase.__name__}: {Phase.NEW.name.lower()}'", "held[j] < len(title) + len(Phase)", AGREES),
}
