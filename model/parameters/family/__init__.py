"""Shows that a spec's function is one machine for all sizes and values.

A spec is a Python function, which could build a different machine for each argument. The proof is about one machine,
whose sorts have any size and whose open numbers are uninterpreted constants. This package shows that every machine the
function can return is an instance of that one. A mistake here gives a false proof, which no certificate notices.

A *sort* is a kind of element, such as ``Gang``, and a *size* is a parameter that says how many there are. A parameter
is *open* if the proof is to cover all its values. A *stand-in* is passed in its place: an object that *carries* one
ordinary value, and records what the function does with it. A *path* is one sequence of outcomes of the function's
comparisons. A spec wraps a computation in `by_size` to have the proof cover every result that it could give. An
*excuse* accepts that a machine is too small to reach some action or premise. An *end* is a bound of a variable's range.

The argument (the example at the end follows it through):

1. Uses. The function is called on stand-ins (`open_values`) for the open parameters. They become terms in expressions,
   constants and initial values. Every other use that could reveal a value is refused, except inside `by_size`, whose
   result is unknown to the proof but for what `open_results` establishes. A stand-in is not asked about ``is``,
   ``type`` or a call of compiled code, so `probes` traces the function for those, and `callees` lists the harmless
   ones. `excuses` refuses a spec that reads back what `by_size` has decided.
2. Comparisons. Nothing else can steer the function, and `paths` takes every outcome that z3 cannot rule out
   (`regions`). Any values therefore lead down one of the paths. All paths must build the same machine (`forms`), or one
   with fewer actions. That one has fewer runs, so it inherits safety; deadlock freedom and liveness are then UNKNOWN.
3. Rejected values. A path that ends in a ``raise`` or ``assert`` of the spec is outside the claim (`rejections`). A
   crash ends the proof, and so does an error of the language that may be due to the values that the stand-ins carry.
   The proof assumes the bounds and the `conditions` that the answer states. A check inside `by_size` is not seen, so
   more is proved.
4. A value for each element. It is claimed only if the function builds the same machine from a stand-in for any tuple,
   in all `mixtures` with the other parameters. Otherwise all elements share one value, and the answer says so.
5. Reading a tuple. Its ``len`` is the size of its sort, and its ``max``, ``min`` and ``sum`` are further unknowns
   (`open_tuples`). A loop may only reject items (`checking`), and runs once, for an arbitrary element. If the spec
   accepts a tuple, then that run is accepted for every element, and builds the same machine. The answer states each
   length that was assumed.
6. Ranges. A known end of a range is a candidate invariant, which a proof must prove to use it. An unknown end is
   not used, and then `values_in_range` is not claimed.
7. Other parameters. They are called fixed only if they have their given value on every path.

`symbolic_evaluation` carries this out for the parameters that `open_family` chooses. With ``--any-size``, those are the
sizes.

What is assumed, and cannot be shown: the machine depends only on the arguments and on no earlier call, `by_size`
changes no object, and the function does not inspect gangproof's internals. To catch a spec that breaks this, the open
machine is compared with ordinary ones on each path, at several small values, and at `large_values`. That is a sample.
`kept_state` finds the caches that would defeat that test, among the objects that `places` describes.

For example, with ``--any size,quota``::

    def design(gangs=2, size=2, quota=3):
        if size > quota:
            raise ValueError("no gang fits")
        m.sort(Gang, gangs)
        used = m.scalar("used", by_size(lambda: range(quota + 1)), init=0)
        ...
            require(fits=used + size <= quota)

With ``gangs=3`` a sort grows, so ``gangs`` is a size and is opened too. The stand-ins carry 2, 2 and 3, so the first
call takes the path ``size <= quota``. It builds a machine whose guard has the terms ``size`` and ``quota``, and whose
``used`` has the ends 0 and ``quota``. Another call is forced down ``size > quota``, and ends in the spec's own error.
The family is that machine, under the condition ``size <= quota``. If that branch had changed a guard instead, the two
machines would differ, and the answer would be UNKNOWN with the line of the ``if``.
"""
