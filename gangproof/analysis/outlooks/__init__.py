"""Decides the outlook of each pending gang, which answers "will waiting help?".

For example, a gang needs 8 GPUs in a queue of 8, of which a batch job holds 4. It starts when that job ends, in every
run, so its outlook is ``wait``. If a service held the 4 GPUs, its outlook would be ``never``.

The answer is built in four steps, each in its own file:

1. present.py: what becomes of the gang if no work ends, in the likeliest run.
2. examination.py: the proofs and the searches, for all gangs at once.
3. in_the_model.py: the outlook that those give, if the model were the whole truth.
4. qualification.py: that outlook, or ``unknown`` if something that the model leaves out could change it.

diagnoses.py takes these steps, and assembles a `Diagnosis` for each gang.
"""
