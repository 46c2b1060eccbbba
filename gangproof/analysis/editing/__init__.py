"""Changes to the user's input: as edited values, as a cluster that is read again, as text and as kubectl commands.

Nothing here knows why a change is made, or what follows from it in the scheduler.
"""
