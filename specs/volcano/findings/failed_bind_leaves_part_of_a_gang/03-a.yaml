apiVersion: batch.volcano.sh/v1alpha1
kind: Job
metadata: {name: a, namespace: default}
spec:
  schedulerName: volcano
  queue: default
  minAvailable: 2
  tasks:
  - name: worker
    replicas: 2
    template:
      metadata: {labels: {app: a}}
      spec:
        restartPolicy: Never
        containers:
        - name: main
          image: registry.k8s.io/pause:3.10
          resources: {requests: {cpu: 1}}
