"""A comparison of policies with the optimum in words, for ``compare`` and ``review``.

A user wants a cause and a remedy, and not only the *gap*, which is how far a policy falls short of the optimum. So the
answer for a policy has three parts, such as::

    What is lost: 32 GPUs. With better packing, pretrain could start as well.
    Why: finetune went to node-5; node-1 would leave room for pretrain.
    What to change: Set the scoringStrategy of kube-scheduler's NodeResourcesFit to MostAllocated.

The module `questions` writes those, and `table` the figures below them. `notes` says what could change the answer, such
as a time limit or random ties. `document` puts these together with the `pictures`, and `details` has the evidence.
"""
