"""A comparison of policies with the optimum in words, for ``compare`` and ``review``.

`questions` says what is lost, why, and what to change. `table` follows, and `notes` have what can change the answer.
`document` puts these together with the `pictures`, and `details` has the rest for ``--verbose``.
"""
