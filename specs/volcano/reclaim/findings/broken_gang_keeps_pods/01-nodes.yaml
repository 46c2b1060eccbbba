apiVersion: v1
kind: Node
metadata:
  name: n1
  labels: {kubernetes.io/hostname: n1}
  annotations: {kwok.x-k8s.io/node: fake}
status:
  capacity: {cpu: 2, memory: 16Gi, pods: 110, nvidia.com/gpu: 2}
  allocatable: {cpu: 2, memory: 16Gi, pods: 110, nvidia.com/gpu: 2}
  conditions:
  - {type: Ready, status: 'True'}
---
apiVersion: v1
kind: Node
metadata:
  name: n2
  labels: {kubernetes.io/hostname: n2}
  annotations: {kwok.x-k8s.io/node: fake}
status:
  capacity: {cpu: 2, memory: 16Gi, pods: 110, nvidia.com/gpu: 2}
  allocatable: {cpu: 2, memory: 16Gi, pods: 110, nvidia.com/gpu: 2}
  conditions:
  - {type: Ready, status: 'True'}
---
apiVersion: topology.volcano.sh/v1alpha1
kind: HyperNode
metadata: {name: rack-1}
spec:
  tier: 1
  members:
  - {type: Node, selector: {exactMatch: {name: n1}}}
---
apiVersion: topology.volcano.sh/v1alpha1
kind: HyperNode
metadata: {name: rack-2}
spec:
  tier: 1
  members:
  - {type: Node, selector: {exactMatch: {name: n2}}}
