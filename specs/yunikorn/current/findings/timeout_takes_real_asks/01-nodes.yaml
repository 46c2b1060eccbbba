apiVersion: v1
kind: Node
metadata:
  name: n1
  labels: {kubernetes.io/hostname: n1}
  annotations: {kwok.x-k8s.io/node: fake}
status:
  capacity: {cpu: 1, memory: 16Gi, pods: 110}
  allocatable: {cpu: 1, memory: 16Gi, pods: 110}
  conditions:
  - {type: Ready, status: 'True'}
---
apiVersion: v1
kind: Node
metadata:
  name: spare
  labels: {kubernetes.io/hostname: spare}
  annotations: {kwok.x-k8s.io/node: fake}
status:
  capacity: {cpu: 4, memory: 16Gi, pods: 110}
  allocatable: {cpu: 4, memory: 16Gi, pods: 110}
  conditions:
  - {type: Ready, status: 'True'}
spec: {taints: [{key: spare, effect: NoSchedule}]}
