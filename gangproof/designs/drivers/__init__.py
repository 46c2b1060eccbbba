"""Tests a scheduler against a spec. The environment's steps are generated, and the scheduler chooses its own.

Start at `api`. A `subject` is the driver under test, and `answer` lays out the `result`.

At one set of sizes, `vocabulary` checks the names that a driver uses, and `runs` judges one run as it happens. `growth`
ends a run that needs a larger spec. `generation` chooses the inputs, and `search` sends them until a run fails.
`shrinking` shortens that run, `failures` has `conform` explain it, and `replaying` sends it again later.

Some inputs are not random. `steering` looks for `situations` that are untested, and `planning` finds a path to one in
the spec. `untaken` says why an action was left out all the same.

A test without a failure is no pass if `progress` finds that the scheduler stopped short of one of the spec's `goals`.
`endings` tells the end of a workload from a step that the scheduler owes.

`drawing` repeats the search at other `sets` of sizes. `awareness` finds out which parameters the driver can follow, and
`simplifying` shrinks a set that fails.

`playing` asks whether the code has the flaw of one of the spec's `counterexamples`. `following` leads it along that
run, and `flaws` recognises the violation.
"""
