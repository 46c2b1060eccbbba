apiVersion: scheduling.k8s.io/v1beta1
kind: PodGroup
metadata: {name: train, namespace: default}
spec:
  priorityClassName: batch
  schedulingPolicy: {gang: {minCount: 2}}
  disruptionMode: {all: {}}
---
apiVersion: v1
kind: Pod
metadata:
  name: train-0
  namespace: default
  labels: {app: train}
spec:
  nodeSelector: {kubernetes.io/hostname: n1}
  priorityClassName: batch
  schedulingGroup: {podGroupName: train}
  terminationGracePeriodSeconds: 600
  containers:
  - name: main
    image: registry.k8s.io/pause:3.10
    resources: {requests: {cpu: 1}}
    lifecycle: {preStop: {sleep: {seconds: 600}}}
---
apiVersion: v1
kind: Pod
metadata:
  name: train-1
  namespace: default
  labels: {app: train}
spec:
  nodeSelector: {kubernetes.io/hostname: n2}
  priorityClassName: batch
  schedulingGroup: {podGroupName: train}
  terminationGracePeriodSeconds: 600
  containers:
  - name: main
    image: registry.k8s.io/pause:3.10
    resources: {requests: {cpu: 1}}
    lifecycle: {preStop: {sleep: {seconds: 600}}}
