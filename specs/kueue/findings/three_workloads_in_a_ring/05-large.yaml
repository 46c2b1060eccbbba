apiVersion: batch/v1
kind: Job
metadata:
  name: large
  namespace: default
  labels:
    kueue.x-k8s.io/queue-name: b
    kueue.x-k8s.io/priority-class: priority-1
spec:
  suspend: true
  template:
    metadata: {labels: {app: large}}
    spec:
      restartPolicy: Never
      containers:
      - name: main
        image: registry.k8s.io/pause:3.10
        resources: {requests: {cpu: 5}}
