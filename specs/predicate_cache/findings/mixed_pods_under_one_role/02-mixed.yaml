apiVersion: scheduling.volcano.sh/v1beta1
kind: PodGroup
metadata: {name: mixed, namespace: default}
spec: {minMember: 2, queue: default}
---
apiVersion: v1
kind: Pod
metadata:
  name: mixed-0
  namespace: default
  labels: {app: mixed}
  annotations:
    scheduling.k8s.io/group-name: mixed
    volcano.sh/task-spec: worker
spec:
  schedulerName: volcano
  nodeSelector: {zone: a}
  containers:
  - name: main
    image: registry.k8s.io/pause:3.10
    resources: {requests: {cpu: 1}}
---
apiVersion: v1
kind: Pod
metadata:
  name: mixed-1
  namespace: default
  labels: {app: mixed}
  annotations:
    scheduling.k8s.io/group-name: mixed
    volcano.sh/task-spec: worker
spec:
  schedulerName: volcano
  nodeSelector: {zone: b}
  containers:
  - name: main
    image: registry.k8s.io/pause:3.10
    resources: {requests: {cpu: 1}}
