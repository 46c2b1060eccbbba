apiVersion: v1
kind: Pod
metadata:
  name: next
  namespace: default
  labels: {applicationId: next, queue: root.team}
spec:
  schedulerName: yunikorn
  nodeSelector: {kubernetes.io/hostname: n2}
  containers:
  - name: main
    image: registry.k8s.io/pause:3.10
    resources: {requests: {cpu: 1}}
