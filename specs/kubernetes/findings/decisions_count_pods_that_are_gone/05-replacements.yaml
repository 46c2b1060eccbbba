apiVersion: v1
kind: Pod
metadata:
  name: train-2
  namespace: default
  labels: {app: train}
spec:
  priorityClassName: batch
  schedulingGroup: {podGroupName: train}
  containers:
  - name: main
    image: registry.k8s.io/pause:3.10
    resources: {requests: {cpu: 1}}
---
apiVersion: v1
kind: Pod
metadata:
  name: train-3
  namespace: default
  labels: {app: train}
spec:
  priorityClassName: batch
  schedulingGroup: {podGroupName: train}
  containers:
  - name: main
    image: registry.k8s.io/pause:3.10
    resources: {requests: {cpu: 1}}
