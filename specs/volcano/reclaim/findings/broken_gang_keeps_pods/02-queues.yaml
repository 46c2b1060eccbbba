apiVersion: scheduling.volcano.sh/v1beta1
kind: Queue
metadata: {name: borrower}
spec:
  weight: 1
  reclaimable: true
  deserved: {cpu: 2, nvidia.com/gpu: 2}
---
apiVersion: scheduling.volcano.sh/v1beta1
kind: Queue
metadata: {name: owner}
spec:
  weight: 1
  reclaimable: true
  deserved: {cpu: 2, nvidia.com/gpu: 2}
