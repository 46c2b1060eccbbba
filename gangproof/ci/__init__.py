"""Answers for CI systems. `suites` turns the answer of a command into the `cases` that `junit` and `sarif` write;
`options` gives a command ``--junit`` and ``--sarif``. A report passes exactly if the command's exit status is 0."""
