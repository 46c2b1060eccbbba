apiVersion: apps/v1
kind: DaemonSet
metadata: {name: daemon, namespace: default}
spec:
  selector: {matchLabels: {app: daemon}}
  template:
    metadata:
      labels:
        app: daemon
        applicationId: daemon
        queue: root.team
    spec:
      schedulerName: yunikorn
      nodeSelector: {kubernetes.io/hostname: n1}
      containers:
      - name: main
        image: registry.k8s.io/pause:3.10
        resources: {requests: {cpu: 1}}
