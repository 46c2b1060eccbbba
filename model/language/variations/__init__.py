"""A *variation* is a changed copy of a spec, so that a proposal is a few lines and not a second file.

    new = gangproof.vary("reservation")
    new.drop_guard("admit", "one_at_a_time")

It must be the machine that the same edit of the source would give, or else an error. Start at `variation`. A guard or
a write is edited in the machine's data, and `guards` finds it by its name or text. A replaced helper or a wider enum
needs the Python code again: `rerunning` reads the affected bodies once more, and `missed` refuses the change if the
spec has also used the old helper or enum outside them.
"""
