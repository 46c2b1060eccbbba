apiVersion: scheduling.k8s.io/v1beta1
kind: PodGroup
metadata: {name: train, namespace: default}
spec:
  priorityClassName: urgent
  schedulingPolicy: {gang: {minCount: 1}}
---
apiVersion: v1
kind: Pod
metadata:
  name: train-0
  namespace: default
  labels: {app: train}
spec:
  priorityClassName: urgent
  schedulingGroup: {podGroupName: train}
  containers:
  - name: main
    image: registry.k8s.io/pause:3.10
    resources: {requests: {cpu: 1}}
