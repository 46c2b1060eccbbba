apiVersion: v1
kind: Pod
metadata:
  name: filler
  namespace: default
  labels: {app: filler}
spec:
  nodeSelector: {kubernetes.io/hostname: n1}
  priorityClassName: batch
  containers:
  - name: main
    image: registry.k8s.io/pause:3.10
    resources: {requests: {cpu: 2}}
---
apiVersion: v1
kind: Pod
metadata:
  name: bystander
  namespace: default
  labels: {app: bystander}
spec:
  nodeSelector: {kubernetes.io/hostname: n2}
  priorityClassName: batch
  containers:
  - name: main
    image: registry.k8s.io/pause:3.10
    resources: {requests: {cpu: 1}}
