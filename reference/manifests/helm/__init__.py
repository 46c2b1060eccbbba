"""A scheduler's configuration in the values of its Helm chart.

We do not render charts. `charts` knows where each chart keeps the configuration, `releases` reads the values that Flux
or Argo CD passes to a chart, `repository` follows their references, and `installations` chooses the values that count.
If they are not in the input, `unknown` says which answers that leaves open.
"""
