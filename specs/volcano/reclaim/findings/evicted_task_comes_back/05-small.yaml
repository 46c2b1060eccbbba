apiVersion: scheduling.volcano.sh/v1beta1
kind: PodGroup
metadata: {name: small, namespace: default}
spec: {minMember: 1, queue: q2}
---
apiVersion: v1
kind: Pod
metadata:
  name: small-0
  namespace: default
  labels: {app: small}
  annotations: {scheduling.k8s.io/group-name: small}
spec:
  schedulerName: volcano
  containers:
  - name: main
    image: registry.k8s.io/pause:3.10
    resources: {requests: {cpu: 1}}
