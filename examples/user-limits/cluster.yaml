apiVersion: v1
kind: Node
metadata: {name: n1}
status: {allocatable: {cpu: "32", pods: "110"}}
---
apiVersion: v1
kind: Pod
metadata:
  name: ann-train-0
  labels: {applicationId: ann-train, queue: root.research}
  annotations:
    yunikorn.apache.org/user.info: '{"user": "ann", "groups": ["staff"]}'
    yunikorn.apache.org/task-group-name: workers
    yunikorn.apache.org/task-groups: '[{"name": "workers", "minMember": 2, "minResource": {"cpu": "2"}}]'
spec:
  schedulerName: yunikorn
  containers: [{name: main, image: train, resources: {requests: {cpu: "2"}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: ann-tune-0
  labels: {applicationId: ann-tune, queue: root.research}
  annotations:
    yunikorn.apache.org/user.info: '{"user": "ann", "groups": ["staff"]}'
    yunikorn.apache.org/task-group-name: workers
    yunikorn.apache.org/task-groups: '[{"name": "workers", "minMember": 2, "minResource": {"cpu": "2"}}]'
spec:
  schedulerName: yunikorn
  containers: [{name: main, image: train, resources: {requests: {cpu: "2"}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: bob-train-0
  labels: {applicationId: bob-train, queue: root.research}
  annotations:
    yunikorn.apache.org/user.info: '{"user": "bob", "groups": ["interns"]}'
    yunikorn.apache.org/task-group-name: workers
    yunikorn.apache.org/task-groups: '[{"name": "workers", "minMember": 2, "minResource": {"cpu": "2"}}]'
spec:
  schedulerName: yunikorn
  containers: [{name: main, image: train, resources: {requests: {cpu: "2"}}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: eve-train-0
  labels: {applicationId: eve-train, queue: root.research}
  annotations:
    yunikorn.apache.org/user.info: '{"user": "eve", "groups": ["interns"]}'
    yunikorn.apache.org/task-group-name: workers
    yunikorn.apache.org/task-groups: '[{"name": "workers", "minMember": 2, "minResource": {"cpu": "2"}}]'
spec:
  schedulerName: yunikorn
  containers: [{name: main, image: train, resources: {requests: {cpu: "2"}}}]
