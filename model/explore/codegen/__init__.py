"""Compiles specs to bytecode, and the kernels that run it to machine code.

A spec becomes `bytecode` in milliseconds. The kernels do not depend on the spec: `translate` turns them into LLVM text
and `jit` compiles that with llvmlite, so users need no C compiler. Only `canon`, for symmetry reduction, is machine
code for one spec. `gangproof.runtime.code_cache` keeps object code between runs.
"""
