"""Drives a scheduler's code through a spec, at one set of sizes. It generates, steers and shrinks the inputs.

A *driver* is the user's adapter to the scheduler. The spec's actions are of two kinds. The engine sends those of the
environment, such as ``submit(app1)``, as *inputs*. The code answers with its own *steps*, such as
``allocate(app1, node2)``. A run fails as soon as no run of the spec explains it. Start at `search`, which sends inputs
until that happens.

- `protocol` is all that the engine knows of a driver, and `vocabulary` checks the names that it uses.
- `runs` judges one run as it happens. `growth` ends a run that needs a larger spec, and `counts` adds up the runs.
- `generation` chooses the inputs. `choosing` draws random ones, and `corpus` remembers earlier runs to resume.
- Some inputs are not random: `steering` looks for `situations` that are untested, and `planning` finds a path to one
  in the spec. `setbacks` remembers where the code has left a plan.
- `shrinking` shortens a failing run, `failures` has `model.conform` explain it, and `replaying` sends it again later.

A test without a failure covers only what it has exercised. `declined` finds the inputs that the driver never applied,
`concurrency` finds how many gangs it has had at once, and `untaken` says why an action was left out. It is no pass if
`progress` finds that the scheduler stopped short of one of the spec's `goals`. `endings` tells the end of a workload
from a step that the scheduler should have taken.

`playing` asks whether the code has the flaw of a counterexample. `following` leads it along that run, `flaws`
recognises the violation, and `unshown` decides whether the driver has reported enough to blame the code.
"""
