apiVersion: batch/v1
kind: Job
metadata:
  name: small
  namespace: default
  labels:
    kueue.x-k8s.io/queue-name: b
    kueue.x-k8s.io/priority-class: priority-0
spec:
  suspend: true
  template:
    metadata: {labels: {app: small}}
    spec:
      restartPolicy: Never
      containers:
      - name: main
        image: registry.k8s.io/pause:3.10
        resources: {requests: {cpu: 2}}
