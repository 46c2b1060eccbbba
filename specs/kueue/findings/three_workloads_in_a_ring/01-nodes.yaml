apiVersion: v1
kind: Node
metadata:
  name: n1
  labels: {kubernetes.io/hostname: n1}
  annotations: {kwok.x-k8s.io/node: fake}
status:
  capacity: {cpu: 16, memory: 16Gi, pods: 110}
  allocatable: {cpu: 16, memory: 16Gi, pods: 110}
  conditions:
  - {type: Ready, status: 'True'}
