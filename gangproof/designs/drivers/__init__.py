"""The command ``fuzz --spec``, which tests a scheduler against a spec. Start at `api`.

A *driver* is the adapter that passes inputs to the scheduler and reports its steps. The engine, `model.driving`, tests
a driver at one *set* of values for the spec's parameters. This package gives it the driver and the sets, and puts what
it finds into words:

- A `subject` is the driver under test. `connecting` starts it, and `reference` has the drivers of our own schedulers.
- `drawing` repeats the test at other `sets` of sizes, and `guidance` chooses some of those from the replies so far.
  `awareness` finds out which parameters the driver can follow, and `simplifying` shrinks a set that fails.
- `counterexamples` reads what ``--replay`` names, and `hypothesis_settings` adapts a test to pytest.
- `answer` and `json` lay out the `result`.
"""
