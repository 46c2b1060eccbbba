"""Finds Python that means something other than it seems to say."""

import ast
import enum
import itertools
from collections.abc import Collection

from model.language.python.errors import Location, quoted
from model.language.python.source import Function, nodes_in
from model.language.slips.dead_code import Findings
from model.language.slips.names import UNKNOWN, File
from model.language.terms.indexing import ComputedElement
from model.language.terms.types import EnumType
from model.language.terms.variables import Scalar

INTROSPECTION = (isinstance, type, hasattr, getattr, callable)


def findings(node: ast.AST, file: File, _: Collection[Location]) -> Findings:
    """Yield the places in ``node`` itself, not in its children, with their problems."""
    match node:
        case ast.UnaryOp(op=ast.Invert(), operand=operand) if _is_python_bool(operand, file):
            yield node, f"{quoted(node)} is -1 or -2, because ~ does not negate a Python bool. Use 'not'"
        case ast.Assign(targets=[ast.Subscript() | ast.Attribute()], value=ast.UnaryOp(op=ast.UAdd())):
            yield node, "'=+' assigns, and does not add. To add, write '+='"
        case ast.Assign(targets=[ast.Name() as name], value=value) if _is_never_read(name, value, file):
            yield node, f"{name.id} is never used, so what it holds is not part of the spec"
        case ast.Assign(targets=[_, _, *_], value=ast.Call(func=function)) if file.is_language(function, "local"):
            yield node, f"{quoted(node)} gives several names to one variable. Call local() for each"
        case ast.Expr(value=value) if _is_outside_bodies(node, file) and _is_condition(value, file):
            yield node, f"{quoted(value)} is outside any action or property, so it is not part of the spec"
        case ast.Compare(left=left, comparators=[right]) if file.is_symbolic(node):
            yield from _repeated([left, right])
            yield from _alternatives([left, right], file)
        case ast.BinOp(op=ast.BitAnd() | ast.BitOr() | ast.Sub() as op) if file.is_symbolic(node):
            yield from _repeated([node.left, node.right] if isinstance(op, ast.Sub) else _chain(node, type(op)))
            yield from _two_values_at_once(node, file)
        case ast.Dict(keys=keys):
            yield from _repeated([each for each in keys if each is not None])
        case ast.Call():
            yield from _call(node, file)
        case ast.GeneratorExp():
            yield from _unused_elements(node, file)
        case ast.FunctionDef(decorator_list=[ast.Attribute(attr="action")]):
            yield from _unused_parameters(node, file)
        case ast.Name(ctx=ast.Load()) | ast.Attribute(ctx=ast.Load()):
            yield from _used_up(node, file)
    if isinstance(node, Function | ast.GeneratorExp):
        yield from _late_binding(node, file)


def unread_conditions(node: ast.AST, file: File, translated: Collection[Location]) -> Findings:
    """Yield ``node`` if it gives a condition a name that nothing reads, in one of the ``translated`` lines."""
    match node:
        case ast.Assign([ast.Name() as name], ast.Compare() | ast.BoolOp() | ast.UnaryOp() | ast.Call() as value):
            is_translated = Location(file.source.file, value.lineno) in translated
            if is_translated and not name.id.startswith("_") and not file.uses(name, ast.Load):
                if not isinstance(value, ast.Call) or file.value(value.func) in (all, any):
                    yield node, f"{name.id} is never used, so {quoted(value)} is not part of the spec"


def descriptions(node: ast.AST, file: File, translated: Collection[Location]) -> Findings:
    """Yield ``node`` if it describes a symbol and is tested as if it were its value. In a body, that is an error."""
    match node:
        case ast.Attribute(subject, "name" | "type", ast.Load()):
            pass
        case ast.Call(ast.Name() as function, [subject]) if any(file.value(function) is f for f in (str, repr, format)):
            pass
        case ast.JoinedStr([ast.FormattedValue(subject)]):
            pass
        case _:
            return
    if not _is_one_value(subject, file) or Location(file.source.file, node.lineno) in translated:
        return
    if any(_is_tested(use, file) for use in _uses_of(node, file)):
        value = ast.unparse(subject)
        yield node, f"{quoted(node)} describes {value}, and is the same in every state. Compare {value} itself"


def _is_one_value(node: ast.expr, file: File) -> bool:
    value = file.value(node)
    if isinstance(value, Scalar):  # the name of a number is rarely taken for its value
        return isinstance(value.type, EnumType)
    return isinstance(value, ComputedElement)


def _uses_of(node: ast.expr, file: File) -> list[ast.expr]:
    """Return ``node``, and the reads of the name to which it is assigned."""
    match file.source.parents[node]:
        case ast.Assign([ast.Name() as name]) | ast.AnnAssign(ast.Name() as name) | ast.NamedExpr(name):
            return [node, *file.uses(name, ast.Load)]
    return [node]


def _is_tested(node: ast.expr, file: File) -> bool:
    is_asserted = any(isinstance(around, ast.Assert) for around in file.source.ancestors(node))
    is_tested = isinstance(file.source.parents[node], ast.Compare | ast.Subscript | ast.Match | ast.Attribute)
    return is_tested and not is_asserted


def _is_python_bool(node: ast.expr, file: File) -> bool:
    if (value := file.value(node)) is not UNKNOWN:
        return isinstance(value, bool)
    match node:
        case ast.Compare(left=left, comparators=others):
            values = map(file.value, (left, *others))
            return all(each is not UNKNOWN for each in values) and not any(map(file.is_symbolic, (left, *others)))
        case ast.BoolOp(values=operands):
            return all(_is_python_bool(each, file) for each in operands)
        case ast.Name():
            return file.always(node, lambda each: _is_python_bool(each, file))
    return isinstance(node, ast.UnaryOp) and isinstance(node.op, ast.Not)


def _is_condition(node: ast.expr, file: File) -> bool:
    is_call = isinstance(node, ast.Call) and isinstance(node.func, ast.Name)
    return (is_call or isinstance(node, ast.Compare | ast.BinOp | ast.UnaryOp)) and file.is_symbolic(node)


def _is_outside_bodies(node: ast.AST, file: File) -> bool:
    """Inside a body, `lost` knows what became of an expression."""
    function = file.source.enclosing(node)
    return any(
        isinstance(each, ast.FunctionDef) and each.decorator_list for each in nodes_in(function) if each is not function
    )


def _is_never_read(name: ast.Name, value: ast.expr, file: File) -> bool:
    """Return whether ``name`` holds a condition, or collects several, and nothing reads it."""
    if name.id.startswith("_") or file.owner(name) is file.source.tree:
        return False
    held = [value]
    for use in file.uses(name, ast.Load):
        method = file.source.parents[use]
        match method, file.source.parents[method]:
            case ast.Attribute(attr="append" | "extend" | "insert"), ast.Call(args=arguments):
                held += arguments
            case _:
                return False
    return _is_outside_bodies(name, file) and any(_has_condition(node, file) for node in held)


def _has_condition(node: ast.expr, file: File) -> bool:
    match node:
        case ast.List(elts=items) | ast.Tuple(elts=items) | ast.Dict(values=items):
            return any(_has_condition(item, file) or file.definition(item) is not None for item in items)
        case ast.ListComp(elt=inner) | ast.DictComp(value=inner) | ast.Lambda(body=inner):
            return _has_condition(inner, file)
        case ast.IfExp(body=first, orelse=second):
            return _has_condition(first, file) or _has_condition(second, file)
        case ast.Call():  # such as waiting.is_empty()
            return file.is_symbolic(node)
    return _is_condition(node, file)


def _chain(node: ast.expr, op: type[ast.operator]) -> list[ast.expr]:
    is_link = isinstance(node, ast.BinOp) and isinstance(node.op, op)
    return [*_chain(node.left, op), *_chain(node.right, op)] if is_link else [node]  # type: ignore[attr-defined]


def _repeated(operands: list[ast.expr]) -> Findings:
    seen: set[str] = set()
    for each in operands:
        if (text := ast.dump(each)) in seen and "choose" not in text:
            yield each, f"{quoted(each)} is written twice, where something else was probably meant"
        seen.add(text)


def _two_values_at_once(node: ast.BinOp, file: File) -> Findings:
    """``(x != A) | (x != B)`` is always true, and ``(x == A) & (x == B)`` is never true."""
    if isinstance(node.op, ast.BitOr):
        comparison: type[ast.cmpop] = ast.NotEq
        problem = "one of them is always true. For 'neither', use &"
    elif isinstance(node.op, ast.BitAnd):
        comparison = ast.Eq
        problem = "one of them is always false. For 'either', use |"
    else:
        return
    first_tests: dict[str, ast.Compare] = {}
    for test in _chain(node, type(node.op)):
        if not isinstance(test, ast.Compare) or not isinstance(test.ops[0], comparison):
            continue
        subject = ast.dump(test.left)
        value = _fixed_value(test.comparators[0], file)
        if value is None or "choose" in subject:
            continue
        first = first_tests.setdefault(subject, test)
        if _fixed_value(first.comparators[0], file) != value:
            yield test, f"{quoted(first)} and {quoted(test)} test one value, so {problem}"


def _fixed_value(node: ast.expr, file: File) -> object:
    """Return the literal or the enum member that ``node`` spells out, or None. Parameters may be equal elsewhere."""
    if isinstance(node, ast.Constant):
        return node.value
    value = file.value(node)
    is_member = isinstance(node, ast.Attribute) and isinstance(value, enum.Enum) and value.name == node.attr
    return value if is_member else None


def _alternatives(operands: list[ast.expr], file: File) -> Findings:
    """``x == (A or B)`` and ``x == 1 | 2`` compare with one value."""
    for each in operands:
        match each:
            case ast.BoolOp(values=values) if not any(_is_python_bool(v, file) or file.is_symbolic(v) for v in values):
                parent = file.source.parents[each]
                if isinstance(parent, ast.Compare) and not isinstance(parent.ops[0], ast.Eq | ast.NotEq):
                    continue  # a default, as in x < (limit or 3)
            case ast.BinOp(op=ast.BitOr() | ast.BitAnd(), left=left, right=right):
                if type(file.value(left)) is not int or type(file.value(right)) is not int:
                    continue
            case _:
                continue
        problem = (
            f"Python makes one value of {quoted(each)}, so only that value is compared. To compare with several, "
            "write 'x in (A, B)'"
        )
        yield each, problem


def _call(node: ast.Call, file: File) -> Findings:
    if any(file.value(node.func) is each for each in INTROSPECTION) and node.args and file.is_symbolic(node.args[0]):
        about_language = any(
            file.is_language(each) or file.is_sort(each)
            for given in node.args[1:]
            for each in getattr(given, "elts", [given])
        )
        is_asserted = any(isinstance(each, ast.Assert) for each in file.source.ancestors(node))
        if not about_language and not is_asserted and not (file.value(node.func) is getattr and len(node.args) == 2):
            problem = (
                f"{quoted(node)} inspects gangproof's stand-in for a value, and not the value, so it is the same in "
                "every state"
            )
            yield node, problem
    elif file.is_language(node.func, "among", "one_of", "implies", "require"):
        yield from _repeated(node.args)
        yield from _alternatives(node.args, file) if file.is_language(node.func, "among", "one_of") else ()
    elif file.is_language(node.func, "any_", "count_") and node.args:
        match node.args[0]:
            case ast.GeneratorExp(elt=ast.Call(func=inner) as body) if file.is_language(inner, "implies"):
                problem = (
                    f"{quoted(body)} is true for every element for which its first argument is false. To require both "
                    "conditions, use 'and', or & in core words"
                )
                yield body, problem
    elif file.is_language(node.func, "ite"):
        yield from _repeated(node.args[1:])


def _unused_elements(node: ast.GeneratorExp, file: File) -> Findings:
    """``all_(x[j] for k in Job)`` is about one job."""
    names = [each for each in nodes_in(node) if isinstance(each, ast.Name) and isinstance(each.ctx, ast.Load)]
    bound = [(each.target, each.iter) for each in node.generators if file.is_sort(each.iter)]
    for number, (target, sort) in enumerate(bound):
        if isinstance(target, ast.Name) and not target.id.startswith("_"):
            is_hidden = any(ast.dump(later) == ast.dump(target) for later, _ in bound[number + 1 :])
            is_used = any(each.id == target.id and file.owner(each) is node for each in names)
            if is_hidden or (not is_used and any(file.sort_of(each) is file.value(sort) for each in names)):
                problem = f"this generator never uses its {target.id}, but uses another element of {ast.unparse(sort)}"
                yield target, problem


def _unused_parameters(node: ast.FunctionDef, file: File) -> Findings:
    """``move(src: Node, dst: Node)`` that reads ``src`` throughout is about one node."""
    read = {each.id for each in nodes_in(node) if isinstance(each, ast.Name) and file.owner(each) is node}
    sorts = {
        each.arg: file.value(each.annotation)
        for each in node.args.args
        if each.annotation and file.is_sort(each.annotation)
    }
    for name in sorted(sorts.keys() - read):
        if not name.startswith("_") and (
            others := [each for each in sorts if each in read and sorts[each] is sorts[name]]
        ):
            yield node, f"{node.name} never uses its parameter {name}, but uses {others[0]}, which is of the same sort"


def _used_up(node: ast.Name | ast.Attribute, file: File) -> Findings:
    if not (_is_consumed(node, file) and file.is_iterator(node)):
        return
    if isinstance(node, ast.Name):
        owner, stores = file.owner(node), file.uses(node, ast.Store)
        loads = sorted(file.uses(node, ast.Load), key=lambda each: (each.lineno, each.col_offset))
        earlier = [each for each in loads[: loads.index(node)] if _is_consumed(each, file)]
        is_second = len(stores) < 2 and any(not _are_alternatives(each, node, file) for each in earlier)
        is_shared = owner is file.source.tree and owner not in file.values  # by every machine that is built
        if not (is_second or is_shared or _is_repeated(node, stores[0] if stores else owner, file)):
            return
    yield node, f"{ast.unparse(node)} is an iterator, which is empty after its first use. Make it a list"


def _is_consumed(node: ast.expr, file: File) -> bool:
    parent = file.source.parents[node]
    if isinstance(parent, ast.Call):
        return node in parent.args and file.value(parent.func) not in (next, print, isinstance, itertools.islice)
    return isinstance(parent, ast.Starred | ast.Compare) or getattr(parent, "iter", None) is node


def _are_alternatives(first: ast.AST, second: ast.AST, file: File) -> bool:
    """Return whether the nodes are in different branches of one ``if``."""
    a, b = ([each, *file.source.ancestors(each)] for each in (first, second))
    common = next(each for each in a if each in b)
    mine, theirs = a[a.index(common) - 1], b[b.index(common) - 1]
    if isinstance(common, ast.If):
        return mine in common.body and theirs in common.orelse
    return isinstance(common, ast.IfExp) and common.test not in (mine, theirs)


def _is_repeated(use: ast.expr, binding: ast.AST, file: File) -> bool:
    """Return whether ``use`` may run several times for one run of ``binding``."""
    around = {binding, *file.source.ancestors(binding)}
    inside = [use, *file.source.ancestors(use)]
    for each in itertools.takewhile(lambda each: each not in around, inside):
        if isinstance(each, ast.FunctionDef) and not each.decorator_list:
            calls = file.mentions(each.name)
            if len(calls) > 1 or any(
                _is_repeated(call, binding, file) for call in calls if each not in file.source.ancestors(call)
            ):
                return True
        loops = [each.iter] if isinstance(each, ast.For) else [loop.iter for loop in getattr(each, "generators", ())]
        if not all(map(file.is_sort, itertools.takewhile(lambda values: values not in inside, loops))):
            return True
    return False


def _late_binding(node: Function | ast.GeneratorExp, file: File) -> Findings:
    """A function that is stored in a Python loop sees the last value of the loop's variable."""
    if isinstance(node, ast.FunctionDef):
        is_stored = not node.decorator_list and any(_is_stored(each, file) for each in file.mentions(node.name))
    else:
        is_stored = _is_stored(node, file)
    body = node.elt if isinstance(node, ast.GeneratorExp) else node.body
    parts = body if isinstance(body, list) else [body]
    around = list(file.source.ancestors(node)) if is_stored else []
    for name in (each for part in parts for each in nodes_in(part) if isinstance(each, ast.Name) and around):
        for store in file.uses(name, ast.Store):
            loop = next(each for each in file.source.ancestors(store) if not isinstance(each, ast.Tuple))
            is_around = loop in around or (isinstance(loop, ast.comprehension) and file.source.parents[loop] in around)
            if isinstance(loop, ast.For | ast.comprehension) and is_around and not file.is_sort(loop.iter):
                problem = (
                    f"this runs after its loop has ended, so {name.id} always has its last value. Keep the value in a "
                    f"default argument, as in {name.id}={name.id}"
                )
                yield name, problem


def _is_stored(node: ast.AST, file: File) -> bool:
    match file.source.parents[node]:
        case ast.Call(func=ast.Attribute(attr="append" | "add" | "insert")) | ast.Assign(targets=[ast.Subscript()]):
            return True
        case parent:
            return isinstance(parent, ast.ListComp | ast.SetComp | ast.DictComp)
