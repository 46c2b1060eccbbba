apiVersion: scheduling.k8s.io/v1beta1
kind: PodGroup
metadata: {name: urgent, namespace: default}
spec:
  priorityClassName: urgent
  schedulingPolicy: {gang: {minCount: 2}}
---
apiVersion: v1
kind: Pod
metadata:
  name: urgent-0
  namespace: default
  labels: {app: urgent}
spec:
  priorityClassName: urgent
  schedulingGroup: {podGroupName: urgent}
  containers:
  - name: main
    image: registry.k8s.io/pause:3.10
    resources: {requests: {cpu: 2}}
---
apiVersion: v1
kind: Pod
metadata:
  name: urgent-1
  namespace: default
  labels: {app: urgent}
spec:
  priorityClassName: urgent
  schedulingGroup: {podGroupName: urgent}
  containers:
  - name: main
    image: registry.k8s.io/pause:3.10
    resources: {requests: {cpu: 2}}
