apiVersion: batch.volcano.sh/v1alpha1
kind: Job
metadata: {name: b, namespace: default}
spec:
  schedulerName: volcano
  queue: borrower
  minAvailable: 2
  tasks:
  - name: left
    replicas: 1
    minAvailable: 0
    template:
      metadata: {labels: {app: b}}
      spec:
        nodeSelector: {kubernetes.io/hostname: n1}
        restartPolicy: Never
        containers:
        - name: main
          image: registry.k8s.io/pause:3.10
          resources:
            requests: {cpu: 1, nvidia.com/gpu: 1}
            limits: {nvidia.com/gpu: 1}
  - name: right
    replicas: 1
    minAvailable: 0
    template:
      metadata: {labels: {app: b}}
      spec:
        nodeSelector: {kubernetes.io/hostname: n2}
        restartPolicy: Never
        containers:
        - name: main
          image: registry.k8s.io/pause:3.10
          resources:
            requests: {cpu: 1, nvidia.com/gpu: 1}
            limits: {nvidia.com/gpu: 1}
