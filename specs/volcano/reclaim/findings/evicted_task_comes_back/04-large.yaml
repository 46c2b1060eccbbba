apiVersion: scheduling.volcano.sh/v1beta1
kind: PodGroup
metadata: {name: large, namespace: default}
spec: {minMember: 1, queue: q1}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: large, namespace: default}
spec:
  replicas: 1
  selector: {matchLabels: {app: large}}
  template:
    metadata:
      labels: {app: large}
      annotations: {scheduling.k8s.io/group-name: large}
    spec:
      schedulerName: volcano
      containers:
      - name: main
        image: registry.k8s.io/pause:3.10
        resources: {requests: {cpu: 2}}
