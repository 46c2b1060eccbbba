"""Compiles LLVM text to functions that Python can call. It uses llvmlite, so users need no C compiler."""

import ctypes
import functools
import hashlib
import re
import weakref
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any, Final

import llvmlite
import llvmlite.binding as llvm

from gangproof.runtime import code_cache
from model.explore import kernels, layout
from model.explore.codegen import translate


class Code:
    """A compiled module. ``problem`` says why it could not be cached."""

    def __init__(self, object_code: bytes, problem: str | None = None) -> None:
        engine = llvm.create_mcjit_compiler(llvm.parse_assembly("", llvm.create_context()), _machine())
        engine.add_object_file(llvm.ObjectFileRef.from_data(object_code))
        engine.finalize_object()
        self._engine: Final = engine
        self.problem: Final = problem
        # Python frees a reference cycle in any order, but the context of a module must outlive the engine that owns
        # it. The finalizer keeps both alive until the engine is closed.
        weakref.finalize(self, engine.close).atexit = False

    def address(self, name: str) -> int:
        """The address of the function ``name``, valid while this object lives."""
        return int(self._engine.get_function_address(name))

    def function(self, name: str, arguments: int) -> Callable[..., Any]:
        """The function ``name``, which takes and returns 64-bit integers. Calls release Python's global lock."""
        found = ctypes.CFUNCTYPE(*[ctypes.c_int64] * (1 + arguments))(self.address(name))
        found.code = self  # type: ignore[attr-defined]
        return found

    def kernel(self, source: translate.Kernel) -> Callable[..., Any]:
        """The compiled form of one of the module's entries."""
        return self.function(source.__name__, source.__code__.co_argcount)


def compile_text(text: str) -> Code:
    """The module ``text``, from the cache if it is there."""
    return _cached(text, lambda: text)


def compile_kernels(entries: Sequence[translate.Kernel], **constants: int) -> Code:
    """The module that exports the kernels ``entries``, from the cache if it is there."""
    identity = f"{_sources()} {[each.__name__ for each in entries]} {constants}"
    return _cached(identity, lambda: translate.translate(entries, constants))


@functools.cache
def _sources() -> str:
    """A digest of the files that kernels are made from. It takes far less time than translating them."""
    files = [*sorted(Path(kernels.__file__).parent.glob("*.py")), Path(translate.__file__), Path(layout.__file__)]
    return hashlib.sha256(b"\0".join(file.read_bytes() for file in files)).hexdigest()


def _cached(identity: str, text: Callable[[], str]) -> Code:
    # Raise the first number when `_object_code` changes.
    parts = ["2", llvmlite.__version__, *map(str, llvm.llvm_version_info), *_processor(), identity]
    key = hashlib.sha256("\0".join(parts).encode()).hexdigest()
    object_code = code_cache.load(key)
    if object_code is not None:
        return Code(object_code)
    object_code = _object_code(text())
    return Code(object_code, code_cache.keep(key, object_code))


def _object_code(text: str) -> bytes:
    machine = _machine()
    # A separate context lets threads compile concurrently.
    module = llvm.parse_assembly(f"{text}\n{_declarations(text)}", llvm.create_context())
    module.verify()
    # Kernels are optimised by hand, so a few passes are enough.
    passes = llvm.create_new_module_pass_manager()
    passes.add_sroa_pass()
    passes.add_always_inliner_pass()
    passes.add_simplify_cfg_pass()
    passes.add_instruction_combine_pass()
    passes.add_simplify_cfg_pass()
    passes.run(module, llvm.create_pass_builder(machine, llvm.create_pipeline_tuning_options(speed_level=2)))
    return bytes(machine.emit_object(module))


def _declarations(text: str) -> str:
    """Declare the intrinsics that ``text`` calls. Only recent versions of LLVM do so themselves."""
    calls = {name: (result, given) for result, name, given in re.findall(r"call (.+) (@llvm\.[\w.]+)\((.*)\)", text)}
    return "\n".join(
        f"declare {result} {name}({', '.join(each.rpartition(' ')[0] for each in given.split(', '))})"
        for name, (result, given) in calls.items()
    )


@functools.cache
def _processor() -> tuple[str, str]:
    """The name and features of the processor."""
    try:
        features = llvm.get_host_cpu_features().flatten()
    except RuntimeError:
        # LLVM cannot list them on every system. It then uses those that the name implies.
        features = ""
    return llvm.get_host_cpu_name(), features


def _machine() -> Any:
    llvm.initialize_native_target()
    llvm.initialize_native_asmprinter()
    name, features = _processor()
    return llvm.Target.from_default_triple().create_target_machine(cpu=name, features=features, opt=2)
