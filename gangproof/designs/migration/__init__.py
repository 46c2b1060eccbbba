"""``gangproof migrate``: brings a stored file that lacks its bundled spec to the form that later releases write.

Since release 0.4.0, a checkpoint or a trace carries its machine, and every file has a stamp of the user's changes.
Older files, and those that were written with ``legacy=true``, have neither. Release 0.11.0 is the last that can build
their machines. As with ``pg_upgrade``, that release runs beside this one, and rewrites the file.
"""
