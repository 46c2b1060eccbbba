apiVersion: scheduling.volcano.sh/v1beta1
kind: PodGroup
metadata: {name: a, namespace: default}
spec: {minMember: 2, queue: default}
---
apiVersion: v1
kind: Pod
metadata:
  name: a-0
  namespace: default
  labels: {app: a}
  annotations: {scheduling.k8s.io/group-name: a}
spec:
  schedulerName: volcano
  containers:
  - name: main
    image: registry.k8s.io/pause:3.10
    resources: {requests: {cpu: 1}}
---
apiVersion: v1
kind: Pod
metadata:
  name: a-1
  namespace: default
  labels: {app: a}
  annotations: {scheduling.k8s.io/group-name: a}
spec:
  schedulerName: volcano
  containers:
  - name: main
    image: registry.k8s.io/pause:3.10
    resources: {requests: {cpu: 1}}
