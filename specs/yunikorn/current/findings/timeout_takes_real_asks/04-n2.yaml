apiVersion: v1
kind: Node
metadata:
  name: n2
  labels: {kubernetes.io/hostname: n2}
  annotations: {kwok.x-k8s.io/node: fake}
status:
  capacity: {cpu: 1, memory: 16Gi, pods: 110}
  allocatable: {cpu: 1, memory: 16Gi, pods: 110}
  conditions:
  - {type: Ready, status: 'True'}
