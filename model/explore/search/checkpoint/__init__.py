"""Checkpoint files, from which a search resumes with the same results as an uninterrupted one.

A search of a hundred million states can take longer than a user or a CI job may wait. So it can be stopped, and go on
later, even with another number of threads:

    Exploration(machine, time_limit=60, saving=Saving(path))
    Exploration(machine, resume=path)

A file has the states in the order found, and how far they have been expanded. It has no hash tables, because those can
be rebuilt. Since states are only bits, the file also names the spec that gives them their meaning.

- `file_format` has the layout of the file. Start there.
- `writing` replaces a file atomically, and never one that is not this search's to replace.
- `reading` loads a file into a new search.
- `matching` decides whether a file is of this spec.
- `earlier_releases` finds the machine of a file from another release, and makes up for what the file lacks.

The module `saving`, beside this folder, decides when to write.
"""
