"""Puts a comparison of scheduling policies with the optimum into words, for the commands ``compare`` and ``review``.

The comparison itself gives figures, such as a *gap* of 50%: the policy starts half of what the best placement could.
That does not tell a user what to do. So the answer for a policy begins with three questions, and the figures follow::

    What is lost: 32 GPUs. pretrain stays pending, but a better choice of nodes would start it too.
    Why: finetune is placed on node-5. Placing it on node-1 would leave room for pretrain.
    What to change: Set the scoringStrategy of kube-scheduler's NodeResourcesFit to MostAllocated.

The main modules are:

    document    puts the parts below in order; begin here
    questions   the three answers above
    table       a row of figures for each policy, and one for the optimum
    pictures    the two placements, drawn node by node
    notes       what could change the answer, such as a time limit or random ties
    details     the evidence
"""
