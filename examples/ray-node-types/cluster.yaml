# The node types of a `ray up` configuration
cluster_name: node-types
max_workers: 10
head_node_type: head
available_node_types:
  head:
    resources: {CPU: 0}
    max_workers: 0
  six-gpus:
    resources: {GPU: 6}
    max_workers: 5
  two-gpus-one-tpu:
    resources: {GPU: 2, TPU: 1}
    max_workers: 5
