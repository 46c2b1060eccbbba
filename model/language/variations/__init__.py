"""A *variation* is a changed copy of a spec, so that a proposal is a few lines and not a second file.

    new = gangproof.vary("reservation")
    new.drop_guard("admit", "one_at_a_time")

The result must be the machine that the same edit of the source would give, or else an error. Start at `variation`.

A machine holds the guards and writes of its actions as data, so they are edited there. `guards` finds a guard by its
name or text. A *helper* is a Python function that actions and properties call. To replace one, or to add members to an
enum, needs the Python code again: `rerunning` runs the functions of the affected actions and properties once more.
`missed` refuses the change if the spec has also used the old helper or enum outside these functions.
"""
