apiVersion: v1
kind: Pod
metadata:
  name: r1
  namespace: default
  labels: {applicationId: j, queue: root.team}
  annotations:
    yunikorn.apache.org/task-group-name: worker
    yunikorn.apache.org/schedulingPolicyParameters: gangSchedulingStyle=Soft
    yunikorn.apache.org/task-groups: |
      [{"name": "worker", "minMember": 2, "minResource": {"cpu": "1"}, "labels": {"placeholder": "worker"}}]
spec:
  schedulerName: yunikorn
  containers:
  - name: main
    image: registry.k8s.io/pause:3.10
    resources: {requests: {cpu: 1}}
---
apiVersion: v1
kind: Pod
metadata:
  name: r2
  namespace: default
  labels: {applicationId: j, queue: root.team}
  annotations:
    yunikorn.apache.org/task-group-name: worker
    yunikorn.apache.org/schedulingPolicyParameters: gangSchedulingStyle=Soft
    yunikorn.apache.org/task-groups: |
      [{"name": "worker", "minMember": 2, "minResource": {"cpu": "1"}, "labels": {"placeholder": "worker"}}]
spec:
  schedulerName: yunikorn
  containers:
  - name: main
    image: registry.k8s.io/pause:3.10
    resources: {requests: {cpu: 1}}
