apiVersion: scheduling.volcano.sh/v1beta1
kind: PodGroup
metadata: {name: old, namespace: default}
spec: {minMember: 1, queue: default}
---
apiVersion: v1
kind: Pod
metadata:
  name: old-0
  namespace: default
  labels: {app: old}
  annotations: {scheduling.k8s.io/group-name: old}
spec:
  schedulerName: volcano
  terminationGracePeriodSeconds: 600
  containers:
  - name: main
    image: registry.k8s.io/pause:3.10
    resources: {requests: {cpu: 2}}
    lifecycle: {preStop: {sleep: {seconds: 600}}}
