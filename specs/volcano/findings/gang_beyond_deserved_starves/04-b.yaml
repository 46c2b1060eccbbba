apiVersion: batch/v1
kind: Job
metadata:
  name: b
  namespace: default
  annotations: {scheduling.volcano.sh/group-min-member: '2'}
spec:
  parallelism: 2
  completions: 2
  template:
    metadata:
      labels: {app: b}
      annotations: {scheduling.volcano.sh/queue-name: q2}
    spec:
      schedulerName: volcano
      restartPolicy: Never
      containers:
      - name: main
        image: registry.k8s.io/pause:3.10
        resources: {requests: {cpu: 1}}
