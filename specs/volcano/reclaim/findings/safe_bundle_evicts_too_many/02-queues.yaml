apiVersion: scheduling.volcano.sh/v1beta1
kind: Queue
metadata: {name: borrower}
spec:
  weight: 1
  reclaimable: true
  deserved: {cpu: 8, nvidia.com/gpu: 8}
---
apiVersion: scheduling.volcano.sh/v1beta1
kind: Queue
metadata: {name: owner}
spec:
  weight: 1
  reclaimable: true
  deserved: {cpu: 8, nvidia.com/gpu: 8}
