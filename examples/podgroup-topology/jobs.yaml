# Jobs that are not started yet: how many pods each will make, and in which group
apiVersion: v1
kind: List
items:
- apiVersion: batch/v1
  kind: Job
  metadata: {name: serve-0, namespace: ns}
  spec:
    parallelism: 3
    template:
      spec:
        restartPolicy: Never
        schedulingGroup: {podGroupName: serve-0}
        priorityClassName: serving
        containers: [{name: main, image: serve, resources: {requests: {cpu: "2", memory: 1Gi}}}]
- apiVersion: batch/v1
  kind: Job
  metadata: {name: serve-1, namespace: ns}
  spec:
    parallelism: 3
    template:
      spec:
        restartPolicy: Never
        schedulingGroup: {podGroupName: serve-1}
        priorityClassName: serving
        containers: [{name: main, image: serve, resources: {requests: {cpu: "2", memory: 1Gi}}}]
- apiVersion: batch/v1
  kind: Job
  metadata: {name: batch, namespace: ns}
  spec:
    parallelism: 4
    template:
      spec:
        restartPolicy: Never
        schedulingGroup: {podGroupName: batch}
        containers: [{name: main, image: batch, resources: {requests: {cpu: "1", memory: 1Gi}}}]
