apiVersion: v1
kind: Pod
metadata:
  name: loner
  namespace: default
  labels: {app: loner}
spec:
  priorityClassName: batch
  affinity:
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
      - topologyKey: kubernetes.io/hostname
        labelSelector: {matchLabels: {app: train}}
  containers:
  - name: main
    image: registry.k8s.io/pause:3.10
    resources: {requests: {cpu: 1}}
