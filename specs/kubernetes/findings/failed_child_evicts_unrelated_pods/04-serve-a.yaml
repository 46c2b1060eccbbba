apiVersion: scheduling.k8s.io/v1beta1
kind: PodGroup
metadata: {name: serve-a, namespace: default}
spec:
  priorityClassName: urgent
  schedulingPolicy: {gang: {minCount: 2}}
  parentCompositePodGroupName: serve
  workloadRef: {workloadName: serve, templateName: serve-a}
---
apiVersion: v1
kind: Pod
metadata:
  name: serve-a-0
  namespace: default
  labels: {app: serve}
spec:
  priorityClassName: urgent
  schedulingGroup: {podGroupName: serve-a}
  containers:
  - name: main
    image: registry.k8s.io/pause:3.10
    resources: {requests: {cpu: 2}}
---
apiVersion: v1
kind: Pod
metadata:
  name: serve-a-1
  namespace: default
  labels: {app: serve}
spec:
  priorityClassName: urgent
  schedulingGroup: {podGroupName: serve-a}
  containers:
  - name: main
    image: registry.k8s.io/pause:3.10
    resources: {requests: {cpu: 2}}
