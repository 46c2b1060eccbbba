apiVersion: scheduling.k8s.io/v1beta1
kind: PodGroup
metadata: {name: serve-b, namespace: default}
spec:
  priorityClassName: urgent
  schedulingPolicy: {gang: {minCount: 1}}
  parentCompositePodGroupName: serve
  workloadRef: {workloadName: serve, templateName: serve-b}
---
apiVersion: v1
kind: Pod
metadata:
  name: serve-b-0
  namespace: default
  labels: {app: serve}
spec:
  priorityClassName: urgent
  schedulingGroup: {podGroupName: serve-b}
  containers:
  - name: main
    image: registry.k8s.io/pause:3.10
    resources: {requests: {cpu: 2}}
