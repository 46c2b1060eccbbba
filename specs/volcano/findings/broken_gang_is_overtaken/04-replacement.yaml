apiVersion: v1
kind: Pod
metadata:
  name: a-2
  namespace: default
  labels: {app: a}
  annotations: {scheduling.k8s.io/group-name: a}
spec:
  schedulerName: volcano
  containers:
  - name: main
    image: registry.k8s.io/pause:3.10
    resources: {requests: {cpu: 1}}
