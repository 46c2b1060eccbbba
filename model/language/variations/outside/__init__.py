"""Finds where a spec calls a helper, or lists the members of an enum, outside its actions and properties.

That code has run before the variation existed, and has left only Python values such as sizes and tables. So it is read
instead of run, by a points-to analysis: every name, attribute and container gets the set of all that it may hold.

Only harmless operations are listed. Any other instruction or library function may do anything with its arguments, which
then *escape*. So a style of Python that the analysis does not know leads to a refusal, not to a missed use.

- `operations` turns bytecode into a few kinds of operation, because a spec may have no source.
- `things` are the members of the sets, which `heap` holds.
- `reader` computes the sets, and records the uses in `runs`.
- `objects` has Python's data model, and `library` some of its functions.
- `modules` selects the top-level statements on which a spec depends.
"""
