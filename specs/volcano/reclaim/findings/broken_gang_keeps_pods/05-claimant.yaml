apiVersion: batch.volcano.sh/v1alpha1
kind: Job
metadata: {name: claimant, namespace: default}
spec:
  schedulerName: volcano
  queue: owner
  minAvailable: 2
  networkTopology: {mode: hard, highestTierAllowed: 1}
  tasks:
  - name: worker
    replicas: 2
    minAvailable: 0
    template:
      metadata: {labels: {app: claimant}}
      spec:
        restartPolicy: Never
        containers:
        - name: main
          image: registry.k8s.io/pause:3.10
          resources:
            requests: {cpu: 1, nvidia.com/gpu: 1}
            limits: {nvidia.com/gpu: 1}
