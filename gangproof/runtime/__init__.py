"""What every package may use. It imports none of them.

- `errors` has the exceptions for bad input, and `arguments` checks the options that many functions share.
- `files` decides whether an output may replace a file, and `streams` what may reach a terminal.
- `deadline`, `interrupts` and `progress` limit, stop and show long work. `workers` and `backends` spread it.
- `user_files`, `imports` and `cells` run and follow a user's code, and `owners` tells it from ours.
"""
