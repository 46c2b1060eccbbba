apiVersion: v1
kind: Pod
metadata:
  name: r1
  namespace: default
  labels: {applicationId: j, queue: root.team}
  annotations:
    yunikorn.apache.org/task-group-name: first
    yunikorn.apache.org/schedulingPolicyParameters: gangSchedulingStyle=Soft placeholderTimeoutInSeconds=30
    yunikorn.apache.org/task-groups: |
      [{"name": "first", "minMember": 1, "minResource": {"cpu": "1"}, "labels": {"placeholder": "first"}, "nodeSelector": {"kubernetes.io/hostname": "n1"}},
       {"name": "second", "minMember": 1, "minResource": {"cpu": "1"}, "labels": {"placeholder": "second", "hold": "true"}, "nodeSelector": {"kubernetes.io/hostname": "n2"}}]
spec:
  schedulerName: yunikorn
  containers:
  - name: main
    image: registry.k8s.io/pause:3.10
    resources: {requests: {cpu: 1}}
