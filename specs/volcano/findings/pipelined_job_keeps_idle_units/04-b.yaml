apiVersion: scheduling.volcano.sh/v1beta1
kind: PodGroup
metadata: {name: b, namespace: default}
spec: {minMember: 1, queue: default}
---
apiVersion: v1
kind: Pod
metadata:
  name: b-0
  namespace: default
  labels: {app: b}
  annotations: {scheduling.k8s.io/group-name: b}
spec:
  schedulerName: volcano
  containers:
  - name: main
    image: registry.k8s.io/pause:3.10
    resources: {requests: {cpu: 1}}
