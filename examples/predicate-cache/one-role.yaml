# The master and the worker have the same role, so they share their cached errors.
apiVersion: scheduling.volcano.sh/v1beta1
kind: PodGroup
metadata: {name: one-role, namespace: ml}
spec: {minMember: 2}
---
apiVersion: v1
kind: Pod
metadata:
  name: one-role-master
  namespace: ml
  annotations: {scheduling.k8s.io/group-name: one-role, volcano.sh/task-spec: trainer}
spec:
  schedulerName: volcano
  restartPolicy: Never
  nodeSelector: {pool: cpu}
  containers: [{name: main, image: trainer, resources: {requests: {cpu: "2"}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: one-role-worker
  namespace: ml
  annotations: {scheduling.k8s.io/group-name: one-role, volcano.sh/task-spec: trainer}
spec:
  schedulerName: volcano
  restartPolicy: Never
  containers: [{name: main, image: trainer, resources: {limits: {cpu: "2", nvidia.com/gpu: "1"}}}]
