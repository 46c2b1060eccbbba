"""`Reader`: applies the operations of a spec's code to sets of things, until no set grows."""

import builtins
import inspect
import sys
from collections import ChainMap
from collections.abc import Collection, Hashable, Iterable, Sequence
from types import CodeType, FunctionType
from typing import Final

from model.language.machine.machine import Machine
from model.language.python.bytecode import is_module_code
from model.language.python.errors import Location, definition
from model.language.python.redirection import code_of
from model.language.variations.lookup import State
from model.language.variations.outside.heap import Heap, TooMuchCode
from model.language.variations.outside.library import Library
from model.language.variations.outside.objects import Objects
from model.language.variations.outside.operations import Kind, Operation, operations
from model.language.variations.outside.runs import Run, Stretch, Use
from model.language.variations.outside.things import (
    ITEMS,
    RESULT,
    UNKEYED,
    Arguments,
    Role,
    Thing,
    Things,
    defaults_of,
    definition_of,
    union,
)

Targets = Collection[FunctionType | type]

_STARS: Final = inspect.CO_VARARGS | inspect.CO_VARKEYWORDS


class Reader:
    """Searches for uses of ``targets``. The functions that declare ``machine`` count only if they are asked for."""

    run: Run
    _operation: Operation

    def __init__(self, machine: Machine, targets: Targets) -> None:
        self.heap = Heap()
        self.targets = {self.heap.existing(target) for target in targets}
        self.state = self.heap.existing(State(machine))
        self.objects = Objects(self)
        self.library = Library(self)
        self._scopes: dict[Hashable, Run | None] = {
            definition_of(code): None for code, _ in machine._audit.scopes.values()
        }
        self.runs: dict[Hashable, Run] = {}

    def read(self, stretches: Iterable[Stretch]) -> list[Run]:
        """Return the run of each stretch."""
        found = list(map(self._begin, stretches))
        try:
            while self.heap.outdated:
                for run in [*found, *self.runs.values()]:
                    self._update(run)
        except TooMuchCode, RecursionError:  # so the code may do anything
            for run in found:
                run.assigned.update(run.code.co_names)
                at = definition(run.code)
                run.own_uses += [Use(target.value, at, escape=at, is_assumed=True) for target in self.targets]
        return found

    def _begin(self, stretch: Stretch) -> Run:
        code = stretch.code
        own = stretch.values.maps[0] if isinstance(stretch.values, ChainMap) else {}
        names = Thing(Role.NAMES, code, owner=self.heap.module(stretch.globals), known=own)
        for name in {*_parameters(code), *code.co_freevars}.difference(own):
            self.heap.add(names, name, {self.heap.unknown})
        run = Run(code, names, stretch.offsets)
        self.heap.outdated.add(run)
        if definition_of(code) in self._scopes:
            self._scopes[definition_of(code)] = run
        return run

    def _update(self, run: Run) -> None:
        if run not in self.heap.outdated:
            return
        self.heap.outdated.remove(run)
        self.run = self.heap.reader = run
        for operation in operations(run.code):
            if run.offsets is None or operation.end < run.offsets.stop:
                self._operation = operation
                inputs = [union(self.heap.added(run.names, giver) for giver in slot) for slot in operation.inputs]
                self.heap.add(run.names, operation, self._apply(operation, inputs))

    # ---- what the present operation does

    def new(self, role: Role, items: Things = frozenset(), value: Hashable = None) -> Thing:
        """Return an object that it makes."""
        thing = self.heap.made((self.run, self._operation), role, value)
        self.heap.add(thing, ITEMS, items)
        return thing

    def note_uses(self, things: Things, *, is_escape: bool = False) -> None:
        """Record that it calls or lists ``things``."""
        if not self.run.includes(self._operation):
            return
        for target in things & self.targets:
            use = Use(target.value, self._line(), self._line() if is_escape else None)
            if use not in self.run.own_uses:
                self.run.own_uses.append(use)

    def change(self, things: Things, key: str, values: Things) -> None:
        """Record that it stores ``values`` in ``things``."""
        for thing in things:
            self.heap.add(thing, key, values)
            if key == ITEMS:
                self.heap.add(thing, UNKEYED, values)
            if thing.is_module:
                self.run.assigned.add(key)
            elif thing.role is not Role.LANGUAGE:
                self.run.changed.add(thing)

    def enter(self, function: Thing, arguments: Arguments) -> Run | None:
        """Record that it calls a function of the spec. Return None if that function is not read."""
        code = code_of(function.value) if function.exists else function.value
        caller, operation = self.run, self._operation
        if definition_of(code) in self._scopes:
            if (scope := self._scopes[definition_of(code)]) is not None:
                self._bind(scope, function, arguments)
            return scope
        is_escape = self.heap.unknown in arguments.starred
        # One run for each line of call keeps the users of a shared function, such as a decorator, apart.
        key = function, None if is_escape else operation
        is_new = key not in self.runs
        run = self.runs.setdefault(key, Run(code, Thing(Role.NAMES, code, owner=function.owner)))
        self._bind(run, function, arguments)
        if caller.includes(operation):
            caller.calls[self._line(), run] = is_escape
        if is_new:
            self.heap.outdated.add(run)
            self._update(run)
            self.run = self.heap.reader = caller
            self._operation = operation
        return run

    def _line(self) -> Location:
        return Location(self.run.code.co_filename, self._operation.line)

    def _bind(self, run: Run, function: Thing, arguments: Arguments) -> None:
        code = run.code
        named = code.co_varnames[: code.co_argcount + code.co_kwonlyargcount]
        given = dict(zip(named[: code.co_argcount], arguments.positional, strict=False)) | dict(arguments.keywords)
        for name in named:
            values = given[name] if name in given else arguments.starred | self._default(function, name)
            self.heap.add(run.names, name, values)
        others = [values for name, values in arguments.keywords.items() if name not in named]
        rest = union([*arguments.positional[code.co_argcount :], *others, arguments.starred])
        for name in _parameters(code)[len(named) :]:
            self.heap.add(run.names, name, {self.new(Role.CONTAINER, rest, name)})

    def _default(self, function: Thing, name: str) -> Things:
        if not function.exists:
            return self.heap.read(function, ITEMS)
        return {self.heap.existing(defaults_of(function.value).get(name), function.global_names)}

    # ---- the operations

    def _apply(self, operation: Operation, inputs: Sequence[Things]) -> Things:
        heap, objects, argument = self.heap, self.objects, operation.argument
        match operation.kind:
            case Kind.CONSTANT:
                return self._constant(argument)
            case Kind.LOAD:
                return self._load(argument)
            case Kind.STORE:
                self.change({self._holder(argument)}, argument, inputs[0])
            case Kind.IMPORT:
                names = (argument, argument.partition(".")[0], f"{self.module().known.get('__package__')}.{argument}")
                return {heap.existing(sys.modules.get(name.rstrip("."))) for name in names}
            case Kind.ATTRIBUTE:
                return objects.attribute(inputs[-1], argument)
            case Kind.STORE_ATTRIBUTE:
                objects.store_attribute(inputs[1], argument, inputs[0])
            case Kind.ITEM:
                return objects.item(*inputs)
            case Kind.STORE_ITEM:
                value, container, *keys = inputs
                objects.store_item(container, keys[0] if len(keys) == 1 else {self.new(Role.CONTAINER)}, value)
            case Kind.DELETE:
                self.change(inputs[0], ITEMS, objects.inspect(union(inputs)))
            case Kind.PACK if operation.opname == "BUILD_MAP":
                return objects.dictionary(inputs[::2], inputs[1::2])
            case Kind.PACK:
                return {self.new(Role.CONTAINER, union(inputs))}
            case Kind.APPEND:
                self.change(inputs[0], ITEMS, union(inputs[1:]))
            case Kind.EXTEND:
                self.change(inputs[0], ITEMS, objects.iterate(inputs[1]))
            case Kind.ITERATOR:
                return {self.new(Role.CONTAINER, objects.iterate(inputs[0]))}
            case Kind.NEXT:
                return objects.iterate(inputs[0])
            case Kind.UNPACK_REST:
                items = objects.iterate(inputs[0])
                return {*items, self.new(Role.CONTAINER, items)}
            case Kind.OPERATOR:
                return objects.operate(inputs, is_in_place=str(argument).endswith("="))
            case Kind.INSPECT | Kind.TEST:
                return objects.inspect(union(inputs))
            case Kind.FUNCTION:
                for function in inputs[0]:
                    heap.add(function, ITEMS, heap.items(union(inputs[1:])))
                return inputs[0]
            case Kind.CALL:
                first = len(inputs) - len(argument)
                keywords = dict(zip(argument, inputs[first:], strict=True))
                return objects.call(inputs[0], Arguments(tuple(inputs[1:first]), keywords))
            case Kind.CALL_WITH_STARS:
                return objects.call(inputs[0], Arguments(starred=objects.iterate(union(inputs[1:]))))
            case Kind.RETURN:
                heap.add(self.run.names, RESULT, inputs[0])
            case Kind.YIELD:
                generator = self.new(Role.CONTAINER, inputs[0])
                heap.add(self.run.names, RESULT, {generator})
                return heap.items({generator})
            case _:
                return objects.escape(union(inputs)) | union(inputs)
        return set()

    def _constant(self, value: object) -> Things:
        if isinstance(value, str):  # it may be the name of an attribute
            return {self.heap.made(None, Role.DATA, value)}
        if not isinstance(value, CodeType):
            return {self.heap.existing(value)}
        helpers = (target for target in self.targets if target.role is Role.FUNCTION)
        same = {helper for helper in helpers if definition_of(code_of(helper.value)) == definition_of(value)}
        return same or {self.heap.made(None, Role.FUNCTION, value, self.run.names)}

    def _load(self, name: str) -> Things:
        found = self.heap.read(self._holder(name), name)
        if self._operation.opname == "LOAD_NAME":  # a class sees the global names too
            found |= self.heap.read(self.module(), name) | self.heap.read(self.run.names, name)
        is_builtin = self._operation.opname.endswith(("NAME", "GLOBAL")) and name not in self.module().known
        return found | {self.heap.existing(vars(builtins)[name])} if is_builtin and name in vars(builtins) else found

    def _holder(self, name: str) -> Thing:
        """Return the names among which the present operation looks for ``name``."""
        opname = self._operation.opname
        if "GLOBAL" in opname or (opname.endswith("NAME") and is_module_code(self.run.code)):
            return self.module()
        names = self.run.names
        while names.value and name in names.value.co_freevars and names.owner and names.owner.owner:
            names = names.owner
        return names

    def module(self) -> Thing:
        """Return the global names of the present run."""
        names = self.run.names
        while names.owner is not None:
            names = names.owner
        return names


def _parameters(code: CodeType) -> tuple[str, ...]:
    return code.co_varnames[: code.co_argcount + code.co_kwonlyargcount + (code.co_flags & _STARS).bit_count()]
