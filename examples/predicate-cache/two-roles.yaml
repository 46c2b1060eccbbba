# The master and the worker each have their own role.
apiVersion: scheduling.volcano.sh/v1beta1
kind: PodGroup
metadata: {name: two-roles, namespace: ml}
spec: {minMember: 2}
---
apiVersion: v1
kind: Pod
metadata:
  name: two-roles-master
  namespace: ml
  annotations: {scheduling.k8s.io/group-name: two-roles, volcano.sh/task-spec: master}
spec:
  schedulerName: volcano
  restartPolicy: Never
  nodeSelector: {pool: cpu}
  containers: [{name: main, image: trainer, resources: {requests: {cpu: "2"}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: two-roles-worker
  namespace: ml
  annotations: {scheduling.k8s.io/group-name: two-roles, volcano.sh/task-spec: worker}
spec:
  schedulerName: volcano
  restartPolicy: Never
  containers: [{name: main, image: trainer, resources: {limits: {cpu: "2", nvidia.com/gpu: "1"}}}]
