apiVersion: batch.volcano.sh/v1alpha1
kind: Job
metadata: {name: pretrain, namespace: ml, creationTimestamp: "2026-02-01T08:00:00Z"}
spec:
  schedulerName: volcano
  queue: training
  minAvailable: 8
  networkTopology: {mode: hard, highestTierAllowed: 1}
  tasks:
  - name: worker
    replicas: 8
    template:
      spec:
        restartPolicy: Never
        containers:
        - {name: main, image: train, resources: {requests: {cpu: "2", memory: 8Gi, nvidia.com/gpu: "1"}, limits: {nvidia.com/gpu: "1"}}}
---
apiVersion: batch.volcano.sh/v1alpha1
kind: Job
metadata: {name: tune, namespace: ml, creationTimestamp: "2026-02-01T08:00:05Z"}
spec:
  schedulerName: volcano
  queue: training
  minAvailable: 3
  policies: [{event: PodEvicted, action: RestartJob}]
  tasks:
  - name: chief
    replicas: 1
    minAvailable: 1
    template:
      spec:
        restartPolicy: Never
        containers: [{name: main, image: tune, resources: {requests: {cpu: "1", memory: 2Gi}}}]
  - name: trial
    replicas: 4
    minAvailable: 1
    template:
      spec:
        restartPolicy: Never
        containers:
        - {name: main, image: tune, resources: {requests: {cpu: "2", memory: 4Gi, nvidia.com/gpu: "1"}, limits: {nvidia.com/gpu: "1"}}}
---
apiVersion: batch.volcano.sh/v1alpha1
kind: Job
metadata: {name: explore, namespace: ml, creationTimestamp: "2026-02-01T08:01:00Z"}
spec:
  schedulerName: volcano
  queue: notebooks
  tasks:
  - name: kernel
    replicas: 2
    template:
      spec:
        restartPolicy: Never
        containers:
        - {name: main, image: lab, resources: {requests: {cpu: "1", memory: 2Gi, nvidia.com/gpu: "1"}, limits: {nvidia.com/gpu: "1"}}}
