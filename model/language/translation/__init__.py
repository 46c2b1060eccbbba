"""Reads a body that is written in plain Python, and records what Python would do with it.

    if held[j] < size and not runs[j]:              with when((held[j] < size) & ~runs[j]):
        held[j] += 1                      becomes       held[j] += 1

The right side is the *core*: the words that build expressions, guards and writes. Engines know nothing else, so there
is one semantics. `tracing.record` first runs a body as it stands. If the core accepts it, it keeps the meaning and the
digest that it has always had. Otherwise it comes here.

Python cannot overload ``if``, ``and``, ``is`` or ``return``. So each function of the user is compiled again, with calls
of `runtime` in their place, and with its own file name and positions. That copy runs once, on symbols. Where a test
depends on the state, both branches run, each under its condition, and `flow` joins the names that they have set.

A value that does not depend on the state stays a Python value, and Python computes with it. A *condition* is therefore
a Python bool or a boolean expression.

    syntax, compiling       rewrite a function's syntax tree, and compile it
    cache                   keeps that code for the bundled specs
    runtime                 what the rewritten code calls
    reading                 the state of one run of a body
    conditions, values      build small expressions; values that depend on a condition
    items, containers       the contents of a list, set or dictionary; working copies of those
    operators, functions    Python's operators and built-in functions on all these values
    demands, facts, checks  where Python would raise an error while it computes a value
    calls                   decides what a call runs, and what it passes
    flow                    branches, ``return``, ``break`` and ``continue``
    loops                   chooses among three forms of a loop: `at_once`, `staged`, or unrolled
    boundary                reads a helper apart from its caller, between a variation and its base
    fusing                  joins the stages of the finished action

Why not diastatic-malt, the stand-alone AutoGraph? It has no converter for ``match``, ``:=``, ``is``, ``in`` or
comprehensions, which are half of this work. It also moves each branch into a function of a generated file, whereas
listings and explanations need the user's own frames and positions.
"""
