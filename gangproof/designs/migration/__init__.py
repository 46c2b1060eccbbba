"""``gangproof migrate``: rewrites an old checkpoint or trace in the form that later releases can read.

A *machine* is a spec built for given values of its parameters. An old file only names the bundled spec that built it.
Since release 0.4.0, a checkpoint or a trace carries its machine, and every file has a stamp of the user's changes.
Older files, and those that were written with ``legacy=true``, have neither. Release 0.11.0 is the last that can build
their machines. As with ``pg_upgrade``, that release runs beside this one, and rewrites the file.
"""
