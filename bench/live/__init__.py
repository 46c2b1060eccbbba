"""The live test bed: seeded situations on complete real schedulers, compared with gangproof's answers.

Recording and scoring are separate steps, so that a recording can be scored again when the model changes.
"""
