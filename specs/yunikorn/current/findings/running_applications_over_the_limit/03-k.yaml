apiVersion: v1
kind: Pod
metadata:
  name: k-0
  namespace: default
  labels: {applicationId: k, queue: root.team}
spec:
  schedulerName: yunikorn
  containers:
  - name: main
    image: registry.k8s.io/pause:3.10
    resources: {requests: {cpu: 1}}
