"""Basic services that every other package of the project may use. This package imports none of those.

- `errors` has the exceptions for bad input, and `arguments` checks the options that many functions share.
- `files` decides whether an output may replace a file, and `streams` what may reach a terminal.
- `deadline`, `interrupts` and `progress` limit, stop and show long work. `workers` and `backends` run it in parallel.
- `user_files`, `imports` and `cells` run and follow a user's code, and `owners` tells that code from gangproof's.
"""
