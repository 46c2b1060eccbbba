"""JUnit and SARIF reports. A report passes if and only if the command's exit status is 0.

`suites` turns a command's result into `cases`, `junit` and `sarif` write them, and `options` adds the flags.
"""
