apiVersion: batch.volcano.sh/v1alpha1
kind: Job
metadata: {name: spread, namespace: default}
spec:
  schedulerName: volcano
  queue: default
  minAvailable: 4
  tasks:
  - name: worker
    replicas: 4
    template:
      metadata: {labels: {app: spread}}
      spec:
        restartPolicy: Never
        topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: zone
          whenUnsatisfiable: DoNotSchedule
          labelSelector: {matchLabels: {app: spread}}
        containers:
        - name: main
          image: registry.k8s.io/pause:3.10
          resources: {requests: {cpu: 1}}
