"""Generates LLVM code for the successor function, the state table and the search.

llvmlite compiles it, so users need no C compiler. A search starts on unoptimised code, so that small specs answer at
once, and switches to optimised code if it lasts. `cache` keeps that object code; it is optional and checked by digest.
"""
