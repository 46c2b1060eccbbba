"""Rewrites the syntax tree of a function, so that `runtime` decides what its operators and statements do.

    if a < b:               runtime.split(runtime.compare(a, "<", b))
        return a            if runtime.first():
    x = b                       runtime.leave_function(a)
                            if runtime.second():
                                pass
                            runtime.join()
                            if runtime.is_alive():
                                x = runtime.assigned("x", b)

Each new node has the position of the one that it replaces. Code that cannot be translated becomes a call of
``runtime.refuse``, so it is an error only if it runs.
"""

import ast
import itertools
from collections.abc import Iterable, Iterator, Sequence
from typing import Any, Final, cast

RUNTIME: Final = "<runtime>"
"""A constant that stands for the module `runtime`, until `compiling` puts that in its place."""

_OPERATORS: Final[dict[type[ast.AST], str]] = {
    ast.Add: "add",
    ast.Sub: "sub",
    ast.Mult: "mul",
    ast.Div: "truediv",
    ast.FloorDiv: "floordiv",
    ast.Mod: "mod",
    ast.Pow: "pow",
    ast.LShift: "lshift",
    ast.RShift: "rshift",
    ast.MatMult: "matmul",
    ast.BitAnd: "and",
    ast.BitOr: "or",
    ast.BitXor: "xor",
    ast.USub: "neg",
    ast.UAdd: "pos",
    ast.Invert: "invert",
    ast.Eq: "==",
    ast.NotEq: "!=",
    ast.Lt: "<",
    ast.LtE: "<=",
    ast.Gt: ">",
    ast.GtE: ">=",
    ast.Is: "is",
    ast.IsNot: "is not",
    ast.In: "in",
    ast.NotIn: "not in",
}
_TRY: Final = (
    "'try' is not supported in a spec. Test with 'if', or give a default, as in next(..., None) or table.get(key)"
)
_REFUSED: Final[dict[type[ast.AST], str]] = {
    ast.While: (
        "'while' is not supported in a spec, because every loop needs a fixed limit. Write 'for _ in range(LIMIT):', "
        "and begin its body with 'if not CONDITION: break'. To be told if the limit is too small, end the loop with "
        "'else: assert not CONDITION'"
    ),
    ast.Try: _TRY,
    ast.TryStar: _TRY,
    ast.Global: "'global' changes a Python value that is not part of the state. Declare it with m.scalar or m.variable",
}
_YIELD: Final = "'yield' is not supported in a spec. Return a list or a generator expression"
_PATTERN: Final = (
    "this pattern is not supported in a spec. Use values, None, '|', tuples, names and '_', or an if statement"
)
_WALRUS: Final = "a name that ':=' sets inside a comprehension cannot be used outside it. Use a for statement"
_PRECEDENCE: Final = "Python applies & and | before comparisons. Use 'and' and 'or', or parentheses: (a > b) & (c > d)"
_SCOPES: Final = (ast.FunctionDef, ast.AsyncFunctionDef, ast.Lambda, ast.ClassDef)
_YIELDS: Final = (ast.Yield, ast.YieldFrom)
_COMPREHENSIONS: Final = (ast.ListComp, ast.SetComp, ast.DictComp, ast.GeneratorExp)

type Function = ast.FunctionDef | ast.Lambda


def rewritten(function: Function) -> Function:
    """Return a translated copy of ``function``."""
    result: Function = _Rewriter().visit(copied(function))
    return result


def copied[N](node: N) -> N:
    """Return a copy of a tree. `copy.deepcopy` takes five times as long."""
    if isinstance(node, list):
        return cast(N, [copied(item) for item in node])
    if not isinstance(node, ast.AST) or not node._fields:
        return node
    other = type(node).__new__(type(node))
    vars(other).update(vars(node), **{name: copied(getattr(node, name)) for name in node._fields})
    return other


def _call(name: str, *arguments: Any) -> ast.Call:
    """Return ``runtime.name(*arguments)``. An argument that is no node is a constant."""
    nodes = [argument if isinstance(argument, ast.expr) else ast.Constant(argument) for argument in arguments]
    return ast.Call(ast.Attribute(ast.Constant(RUNTIME), name), nodes)


def _do(name: str, *arguments: Any) -> ast.stmt:
    return ast.Expr(_call(name, *arguments))


def _conditional(test: ast.expr, first: ast.expr, second: ast.expr) -> ast.expr:
    branches = [
        ast.BoolOp(ast.And(), [_call(name), ast.Tuple([value])])
        for name, value in (("first", first), ("second", second))
    ]
    return _call("chosen", _call("split", test), *branches)


def _conjunction(tests: Sequence[ast.expr]) -> ast.expr:
    result, *others = tests or [ast.Constant(True)]
    for test in others:
        result = _conditional(result, test, _call("tested"))
    return result


def _branches(test: ast.expr, first: list[ast.stmt], second: list[ast.stmt]) -> list[ast.stmt]:
    return [
        _do("split", test),
        ast.If(_call("first"), first or [ast.Pass()]),
        ast.If(_call("second"), second or [ast.Pass()]),
        _do("join"),
    ]


def _function_of(names: Sequence[str], body: ast.expr) -> ast.Lambda:
    distinct = [f"{name}.{n}" if name in names[n + 1 :] else name for n, name in enumerate(names)]  # as in `_, _`
    return ast.Lambda(ast.arguments(args=[ast.arg(name) for name in distinct]), body)


def _own_nodes(roots: Iterable[ast.AST], *hidden: type[ast.AST]) -> Iterator[ast.AST]:
    """Yield ``roots`` and the nodes inside them, but none inside another function or one of the kinds ``hidden``."""
    closed = (*_SCOPES, *hidden)
    todo = list(roots)[::-1]
    while todo:
        node = todo.pop()
        yield node
        if not isinstance(node, closed):
            todo += list(ast.iter_child_nodes(node))[::-1]


def _own_statements(roots: Iterable[ast.AST]) -> Iterator[ast.AST]:
    """Like `_own_nodes`, but it does not search expressions, which are most of a tree."""
    return _own_nodes(roots, ast.expr)


def _has(roots: Iterable[ast.AST], *kinds: type[ast.stmt]) -> bool:
    return any(isinstance(node, kinds) for node in _own_statements(roots))


def _assigned_names(roots: Iterable[ast.AST]) -> tuple[str, ...]:
    names = []
    for node in _own_nodes(roots, *_COMPREHENSIONS):
        match node:
            case ast.Name(name, ast.Store()) | ast.MatchAs(name=str(name)) | ast.FunctionDef(name):
                names.append(name)
    return tuple(dict.fromkeys(names))


def _may_act(function: ast.FunctionDef) -> bool:
    """Whether it has a write, or a call whose result it does not use."""
    for node in _own_nodes(function.body, ast.Return, ast.Call):
        match node:
            case ast.Subscript(ctx=ast.Store()) | ast.Attribute(ctx=ast.Store()) | ast.Expr(ast.Call()):
                return True
    return False


def _nonlocal_names(nodes: Iterable[ast.AST]) -> set[str]:
    return {name for node in nodes if isinstance(node, ast.Nonlocal) for name in node.names}


def _start_of(node: Any) -> ast.AST:
    """Return an empty position, which listings cannot take for that of one of the user's expressions."""
    return ast.Pass(
        lineno=node.lineno, end_lineno=node.lineno, col_offset=node.col_offset, end_col_offset=node.col_offset
    )


def place(node: ast.AST, model: ast.AST) -> None:
    """Give ``node``, and the new nodes inside it, the position of ``model``."""
    if hasattr(node, "lineno"):
        return
    position = vars(node)
    for name in node._attributes:
        position[name] = getattr(model, name)
    if isinstance(node, ast.Attribute) and getattr(node.value, "value", None) == RUNTIME:
        # Python gives a call of a method the line in which the method's name ends.
        node.end_lineno, node.end_col_offset = node.lineno, node.col_offset
    if not isinstance(node, ast.Constant | ast.Name):
        for child in ast.iter_child_nodes(node):
            place(child, model)


class _Rewriter(ast.NodeTransformer):
    def __init__(self) -> None:
        self._numbers = itertools.count()
        self._variables: set[str] = set()
        """The names that the present function writes with ``.next``. Each use of one reads the variable anew."""
        self._leaked: set[ast.AST] = set()
        """The ``:=`` inside its comprehensions whose names are used outside them."""

    def visit(self, node: ast.AST) -> Any:
        result = [_do("refuse", _REFUSED[type(node)])] if type(node) in _REFUSED else super().visit(node)
        if hasattr(node, "lineno"):
            for new in result if isinstance(result, list) else [result]:
                place(new, node if isinstance(node, ast.expr) else _start_of(node))
        return result

    def _temporary(self) -> str:
        return f".{next(self._numbers)}"  # no identifier, so `flow` ignores it

    # ---- functions and blocks

    def visit_FunctionDef(self, node: ast.FunctionDef) -> ast.AST:
        node.decorator_list = [self.visit(decorator) for decorator in node.decorator_list]
        self._defaults(node.args)
        inside = list(ast.walk(node))
        kinds = set(map(type, inside))  # most functions have none of the rare kinds, which spares the searches below
        if not kinds.isdisjoint(_YIELDS) and any(isinstance(part, _YIELDS) for part in _own_nodes(node.body)):
            node.body = [_do("refuse", _YIELD)]
            place(node.body[0], _start_of(node))
            return node
        outer = self._variables, self._leaked
        written = (part.value for part in inside if isinstance(part, ast.Attribute) and part.attr == "next")
        self._variables = self._variables | {owner.id for owner in written if isinstance(owner, ast.Name)}
        self._leaked = set(_leaking_assignments(node)) if ast.NamedExpr in kinds else set()
        declarations = [part for part in _own_statements(node.body) if isinstance(part, ast.Nonlocal)]
        nonlocals = _nonlocal_names(declarations)
        shared = _nonlocal_names(inside) - nonlocals
        if shared:
            parameters = (part.arg for part in ast.walk(node.args) if isinstance(part, ast.arg))
            shared &= {*_assigned_names(node.body), *parameters}
        docstring = node.body[:1] if ast.get_docstring(node) is not None else []
        begin, end = (
            _do("begin_function", tuple(sorted(shared)), tuple(sorted(nonlocals)), _may_act(node)),
            ast.Return(_call("end_function")),
        )
        place(begin, _start_of((declarations or node.body)[0]))
        place(end, _start_of(node.body[-1]))
        node.body = [*docstring, *declarations, begin, *self._block(node.body[len(docstring) :]), end]
        self._variables, self._leaked = outer
        return node

    def visit_Lambda(self, node: ast.Lambda) -> ast.AST:
        self._defaults(node.args)
        node.body = self.visit(node.body)
        return node

    def _defaults(self, parameters: ast.arguments) -> None:
        parameters.defaults = [self.visit(default) for default in parameters.defaults]
        parameters.kw_defaults = [default and self.visit(default) for default in parameters.kw_defaults]

    def visit_ClassDef(self, node: ast.ClassDef) -> ast.AST:
        return node

    def visit_Nonlocal(self, node: ast.Nonlocal) -> ast.AST:
        return ast.Pass()  # it has moved to the start of the function

    def _block(self, statements: Sequence[ast.stmt]) -> list[ast.stmt]:
        block: list[ast.stmt] = []
        may_have_left = False
        for statement in statements:
            may_leave = _has([statement], ast.Return, ast.Break, ast.Continue, ast.Raise, ast.Assert)
            new = self.visit(statement)
            new = new if isinstance(new, list) else [new]
            if may_have_left:
                new = [ast.If(_call("is_alive"), new)]
                place(new[0], _start_of(statement))
            block += new
            may_have_left |= may_leave
        return block

    # ---- statements

    def visit_If(self, node: ast.If) -> list[ast.stmt]:
        return _branches(self._test(node.test), self._block(node.body), self._block(node.orelse))

    def visit_With(self, node: ast.With) -> list[ast.stmt]:
        conditions = [_call("condition_of", self.visit(item.context_expr)) for item in node.items]
        return _branches(_conjunction(conditions), self._block(node.body), [])

    def visit_For(self, node: ast.For) -> list[ast.stmt]:
        name = node.target.id if isinstance(node.target, ast.Name) else "element"
        assigned = _assigned_names([node.target, *node.body])
        may_break = _has(node.body, ast.Break)
        has_other_way_out = _has([node], ast.Return) or _has(node.orelse, ast.Break, ast.Continue)
        passes = _call("passes", self.visit(node.iter), name, assigned, may_break)
        place(passes, node.iter)
        value = self._temporary()
        body = [*self._assignment(node.target, ast.Name(value)), *self._block(node.body)]
        return [
            ast.For(ast.Name(value, ast.Store()), passes, body),
            _do("end_passes"),
            ast.If(_call("is_alive"), self._block(node.orelse) or [ast.Pass()]),
            _do("end_loop" if has_other_way_out else "end_closed_loop"),
        ]

    def visit_Break(self, node: ast.Break) -> ast.AST:
        return _do("leave_loop")

    def visit_Continue(self, node: ast.Continue) -> ast.AST:
        return _do("leave_pass")

    def visit_Return(self, node: ast.Return) -> ast.AST:
        return _do("leave_function", node.value and self.visit(node.value))

    def visit_Raise(self, node: ast.Raise) -> ast.AST:
        self.generic_visit(node)
        return ast.If(_call("is_certain"), [node], [_do("fail")])

    def visit_Assert(self, node: ast.Assert) -> list[ast.stmt]:
        failure = ast.Assert(ast.Constant(False), node.msg and self.visit(node.msg))
        return _branches(self._test(node.test), [], [ast.If(_call("is_certain"), [failure], [_do("fail")])])

    def visit_Expr(self, node: ast.Expr) -> ast.AST:
        return _do("statement", _call("effects"), self.visit(node.value))

    def visit_Assign(self, node: ast.Assign) -> list[ast.stmt]:
        if len(node.targets) == 1:
            return self._assignment(node.targets[0], self.visit(node.value))
        value = self._temporary()
        statements: list[ast.stmt] = [ast.Assign([ast.Name(value, ast.Store())], self.visit(node.value))]
        return statements + [new for target in node.targets for new in self._assignment(target, ast.Name(value))]

    def visit_AnnAssign(self, node: ast.AnnAssign) -> list[ast.stmt]:
        return [node] if node.value is None else self._assignment(node.target, self.visit(node.value))

    def _assignment(self, target: ast.expr, value: ast.expr) -> list[ast.stmt]:
        if isinstance(target, ast.Name):
            return [ast.Assign([target], _call("assigned", target.id, value))]
        if not isinstance(target, ast.Tuple | ast.List):
            return [ast.Assign([self.visit(target)], value)]
        names = [self._temporary() for _ in target.elts]
        parts = ast.Tuple([ast.Name(name, ast.Store()) for name in names], ast.Store())
        star = next((n for n, part in enumerate(target.elts) if isinstance(part, ast.Starred)), None)
        if star is None:
            values = _call("unpacked", value, len(names))
        else:
            values = _call("unpacked_around", value, star, len(names) - star - 1)
        statements: list[ast.stmt] = [ast.Assign([parts], values)]
        for part, name in zip(target.elts, names, strict=True):
            statements += self._assignment(part.value if isinstance(part, ast.Starred) else part, ast.Name(name))
        return statements

    def visit_AugAssign(self, node: ast.AugAssign) -> ast.AST | list[ast.stmt]:
        if not isinstance(node.target, ast.Name):
            return ast.AugAssign(self.visit(node.target), node.op, self.visit(node.value))
        old = self.visit(ast.copy_location(ast.Name(node.target.id), node.target))
        return self._assignment(node.target, _call("in_place", old, _OPERATORS[type(node.op)], self.visit(node.value)))

    def visit_Match(self, node: ast.Match) -> list[ast.stmt]:
        subject = self._temporary()
        statements: list[ast.stmt] = []
        for case in reversed(node.cases):
            tests = [self._pattern(case.pattern, ast.Name(subject)), *([self._test(case.guard)] if case.guard else [])]
            statements = _branches(_conjunction(tests), self._block(case.body), statements)
            for statement in statements:
                place(statement, _start_of(case.pattern))
        return [ast.Assign([ast.Name(subject, ast.Store())], self.visit(node.subject)), *statements]

    def _pattern(self, pattern: ast.pattern, subject: ast.expr) -> ast.expr:
        """Return the test of whether ``subject`` matches. It also assigns the pattern's names."""
        subject = copied(subject)
        match pattern:
            case ast.MatchValue(value):
                return _call("compare", subject, "==", self.visit(value))
            case ast.MatchSingleton(constant):
                return _call("compare", subject, "is", constant)
            case ast.MatchOr([first, *others]):
                result = self._pattern(first, subject)
                for other in others:
                    result = _conditional(result, _call("tested"), self._pattern(other, subject))
                return result
            case ast.MatchAs(inner, name):
                tests = [self._pattern(inner, subject)] if inner else []
                if name is not None:  # a tuple with one item is true
                    tests.append(_call("truth", ast.Tuple([ast.NamedExpr(ast.Name(name, ast.Store()), subject)])))
                return _conjunction(tests)
            case ast.MatchSequence(parts) if not any(isinstance(part, ast.MatchStar) for part in parts):
                tests = [self._pattern(part, _call("item", subject, position)) for position, part in enumerate(parts)]
                return _conjunction([_call("is_sequence", subject, len(parts)), *tests])
        return _call("refuse", _PATTERN)

    # ---- expressions

    def _test(self, node: ast.expr) -> ast.expr:
        """Rewrite an expression of which only the truth matters."""
        test = self._logic(node, self._test) if isinstance(node, ast.BoolOp) else _call("is_true", self.visit(node))
        place(test, node)
        return test

    def _logic(self, node: ast.BoolOp, operand: Any) -> ast.expr:
        result, *others = map(operand, node.values)
        for other in others:
            branches = (other, _call("tested")) if isinstance(node.op, ast.And) else (_call("tested"), other)
            result = _conditional(result, *branches)
        return result  # type: ignore[no-any-return]

    def visit_BoolOp(self, node: ast.BoolOp) -> ast.AST:
        return self._logic(node, self.visit)

    def visit_IfExp(self, node: ast.IfExp) -> ast.AST:
        return _conditional(self._test(node.test), self.visit(node.body), self.visit(node.orelse))

    def visit_UnaryOp(self, node: ast.UnaryOp) -> ast.AST:
        if isinstance(node.op, ast.Not):
            return _call("is_false", self._test(node.operand))
        return _call("unary", _OPERATORS[type(node.op)], self.visit(node.operand))

    def visit_BinOp(self, node: ast.BinOp) -> ast.AST:
        left, right = self.visit(node.left), self.visit(node.right)
        if isinstance(node.op, ast.BitAnd | ast.BitOr):  # which are words of the core
            right = _call("attached", _call("mark"), right)
        return _call("binary", left, _OPERATORS[type(node.op)], right)

    def visit_Compare(self, node: ast.Compare) -> ast.AST:
        middle = (getattr(operand, "op", None) for operand in node.comparators[:-1])
        if any(isinstance(sign, ast.BitAnd | ast.BitOr) for sign in middle):
            return _call("refuse", _PRECEDENCE)
        left, tests = self.visit(node.left), []
        for sign, comparator in zip(node.ops, node.comparators, strict=True):
            right, name = self.visit(comparator), self._temporary()
            if comparator is not node.comparators[-1]:
                right = ast.NamedExpr(ast.Name(name, ast.Store()), right)
            tests.append(_call("compare", left, _OPERATORS[type(sign)], right))
            left = ast.Name(name)
        return _conjunction(tests)

    def visit_NamedExpr(self, node: ast.NamedExpr) -> ast.AST:
        if node in self._leaked:
            return _call("refuse", _WALRUS)
        return ast.NamedExpr(node.target, _call("assigned", node.target.id, self.visit(node.value)))

    def visit_Name(self, node: ast.Name) -> ast.AST:
        if not isinstance(node.ctx, ast.Load):
            return node
        return _call("value", _call("variable_of", node) if node.id in self._variables else node)

    def visit_Attribute(self, node: ast.Attribute) -> ast.AST:
        if not isinstance(node.ctx, ast.Load):
            return ast.Attribute(_call("Target", self.visit(node.value)), node.attr, node.ctx)
        return _call("value", ast.Attribute(_call("owner_for", self.visit(node.value), node.attr), node.attr))

    def visit_Subscript(self, node: ast.Subscript) -> ast.AST:
        owner, index = self.visit(node.value), self.visit(node.slice)
        if isinstance(node.ctx, ast.Load):
            return _call("item", owner, index)
        return ast.Subscript(_call("Target", owner), index, node.ctx)

    def visit_Slice(self, node: ast.Slice) -> ast.AST:
        return _call("part", *(bound and self.visit(bound) for bound in (node.lower, node.upper, node.step)))

    def visit_Call(self, node: ast.Call) -> ast.AST:
        match node:
            # This is a count. A parameter that happens to be 1 must not make one, or a proof would see two machines.
            case ast.Call(ast.Name("sum"), [ast.GeneratorExp(ast.Constant(1) as one)]) if type(one.value) is int:
                one.value = True
        function = _call("callee", self.visit(node.func))
        arguments: list[ast.expr] = [
            ast.Starred(_call("arguments", self.visit(argument.value)))
            if isinstance(argument, ast.Starred)
            else _call("argument", self.visit(argument))
            for argument in node.args
        ]
        keywords = [
            ast.keyword(keyword.arg, _call("argument" if keyword.arg else "keywords", self.visit(keyword.value)))
            for keyword in node.keywords
        ]
        return _call("result", ast.Call(function, arguments, keywords))

    def visit_Starred(self, node: ast.Starred) -> ast.AST:
        return ast.Starred(_call("spread", self.visit(node.value))) if isinstance(node.ctx, ast.Load) else node

    def _display(self, kind: str, parts: list[ast.expr]) -> ast.AST:
        pairs: list[ast.expr] = []
        for part in parts:
            value = part.value if isinstance(part, ast.Starred) else part
            pairs.append(ast.Tuple([ast.Constant(value is not part), self.visit(value)]))
        return _call("display", kind, ast.Tuple(pairs))

    def visit_List(self, node: ast.List) -> ast.AST:
        return self._display("list", node.elts) if isinstance(node.ctx, ast.Load) else self.generic_visit(node)

    def visit_Set(self, node: ast.Set) -> ast.AST:
        return self._display("set", node.elts)

    def visit_Dict(self, node: ast.Dict) -> ast.AST:
        pairs = zip(node.keys, node.values, strict=True)
        return _call("dictionary", ast.Tuple([ast.Tuple([self.visit(n) for n in pair if n]) for pair in pairs]))

    # ---- comprehensions

    def visit_GeneratorExp(self, node: ast.GeneratorExp) -> ast.AST:
        return self._generator(node.generators, node.elt)

    def visit_ListComp(self, node: ast.ListComp) -> ast.AST:
        return _call("collected", "list", self._generator(node.generators, node.elt))

    def visit_SetComp(self, node: ast.SetComp) -> ast.AST:
        return _call("collected", "set", self._generator(node.generators, node.elt))

    def visit_DictComp(self, node: ast.DictComp) -> ast.AST:
        pair = ast.copy_location(ast.Tuple([node.key, node.value]), node)
        return _call("collected", "dict", self._generator(node.generators, pair))

    def _generator(self, clauses: Sequence[ast.comprehension], element: ast.expr) -> ast.expr:
        """Return the `Generated` of the first clause. See that class for what its function returns."""
        clause, *inner = clauses
        source = self.visit(clause.iter)
        filters: list[ast.expr] = [_call("assume", self._test(test)) for test in clause.ifs]
        result = self._generator(inner, element) if inner else ast.Tuple([self.visit(element)])
        body = ast.BoolOp(ast.And(), [*filters, result]) if filters else result
        if isinstance(clause.target, ast.Name):
            return _call("Generated", source, clause.target.id, _function_of([clause.target.id], body))
        if any(not isinstance(part, ast.Name | ast.Tuple | ast.List | ast.Store) for part in ast.walk(clause.target)):
            return _call("refuse", "the targets of a comprehension must be names, or tuples of names")
        whole = self._temporary()
        names = [part.id for part in _own_nodes([clause.target]) if isinstance(part, ast.Name)]
        parts = ast.Starred(_call("flattened", ast.Name(whole), _shape(clause.target)))
        return _call("Generated", source, None, _function_of([whole], ast.Call(_function_of(names, body), [parts])))


def _shape(target: ast.expr) -> tuple[Any, ...] | None:
    return tuple(map(_shape, target.elts)) if isinstance(target, ast.Tuple | ast.List) else None


def _leaking_assignments(function: ast.FunctionDef) -> Iterator[ast.NamedExpr]:
    """Yield each ``:=`` in a comprehension whose name is also read where no such ``:=`` has set it."""
    setting: dict[str, list[ast.NamedExpr]] = {}
    covered: set[tuple[ast.AST, str]] = set()
    for comprehension in (node for node in ast.walk(function) if isinstance(node, _COMPREHENSIONS)):
        for node in ast.walk(comprehension):
            if isinstance(node, ast.NamedExpr):
                setting.setdefault(node.target.id, []).append(node)
                covered |= {(inside, node.target.id) for inside in ast.walk(comprehension)}
    for node in ast.walk(function):
        if isinstance(node, ast.Name) and (node, node.id) not in covered:
            yield from setting.get(node.id, ())
