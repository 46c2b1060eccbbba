"""Explains a counterexample, why a state is reachable, and why an action is enabled or not.

A *counterexample* is a run of a spec that violates a property. A *variation* is a spec that a user has derived from
another by changing it. A *call* is an action with arguments. The names in backticks are modules.

`evidence` replays a counterexample in the interpreter, and gives it a `story`: the constants (`cast`), the steps
(`telling`) with what they have decided (`decisions`, `notes`), and what is wrong at the end (`endings`, `blocked`). For
a variation, it marks what the user has changed (`edits`), and says what would have happened without that (`original`).

All of them, and `guards` for a single call, ask `reasons` why a condition has its value. `terms` takes a sum apart, and
`naming` prints the answer in the author's names. So a printed number is always a value of the interpreter, and choosing
the facts can only make an answer less helpful, never wrong.
"""
