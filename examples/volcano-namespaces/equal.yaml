apiVersion: v1
kind: Node
metadata: {name: n1}
status: {allocatable: {cpu: "16", pods: "110"}}
---
apiVersion: scheduling.volcano.sh/v1beta1
kind: Queue
metadata: {name: q1}
spec: {weight: 1}
---
apiVersion: scheduling.volcano.sh/v1beta1
kind: Queue
metadata: {name: q2}
spec: {weight: 1}
---
apiVersion: batch.volcano.sh/v1alpha1
kind: Job
metadata: {name: in-q1, namespace: ns1}
spec:
  queue: q1
  minAvailable: 1
  tasks:
  - name: worker
    replicas: 5
    minAvailable: 1
    template: {spec: {restartPolicy: Never, containers: [{name: main, image: work, resources: {requests: {cpu: "1"}}}]}}
---
apiVersion: batch.volcano.sh/v1alpha1
kind: Job
metadata: {name: in-q1, namespace: ns2}
spec:
  queue: q1
  minAvailable: 1
  tasks:
  - name: worker
    replicas: 10
    minAvailable: 1
    template: {spec: {restartPolicy: Never, containers: [{name: main, image: work, resources: {requests: {cpu: "1"}}}]}}
---
apiVersion: batch.volcano.sh/v1alpha1
kind: Job
metadata: {name: in-q2, namespace: ns3}
spec:
  queue: q2
  minAvailable: 1
  tasks:
  - name: worker
    replicas: 10
    minAvailable: 1
    template: {spec: {restartPolicy: Never, containers: [{name: main, image: work, resources: {requests: {cpu: "1"}}}]}}
---
apiVersion: batch.volcano.sh/v1alpha1
kind: Job
metadata: {name: in-q2, namespace: ns4}
spec:
  queue: q2
  minAvailable: 1
  tasks:
  - name: worker
    replicas: 2
    minAvailable: 1
    template: {spec: {restartPolicy: Never, containers: [{name: main, image: work, resources: {requests: {cpu: "1"}}}]}}
