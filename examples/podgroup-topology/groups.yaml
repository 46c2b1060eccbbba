apiVersion: v1
kind: Namespace
metadata: {name: ns}
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata: {name: serving}
value: 100
---
apiVersion: scheduling.k8s.io/v1alpha3
kind: CompositePodGroup
metadata: {name: serve, namespace: ns, creationTimestamp: "2026-08-01T09:00:00Z"}
spec:
  workloadRef: {workloadName: serve, templateName: root}
  schedulingPolicy: {gang: {minGroupCount: 1}}
  schedulingConstraints: {topology: [{key: topology.kubernetes.io/zone}]}
  priorityClassName: serving
---
apiVersion: scheduling.k8s.io/v1beta1
kind: PodGroup
metadata: {name: serve-0, namespace: ns}
spec:
  parentCompositePodGroupName: serve
  workloadRef: {workloadName: serve, templateName: replica}
  schedulingPolicy: {gang: {minCount: 3}}
  schedulingConstraints: {topology: [{key: topology.kubernetes.io/rack}]}
  priorityClassName: serving
---
apiVersion: scheduling.k8s.io/v1beta1
kind: PodGroup
metadata: {name: serve-1, namespace: ns}
spec:
  parentCompositePodGroupName: serve
  workloadRef: {workloadName: serve, templateName: replica}
  schedulingPolicy: {gang: {minCount: 3}}
  schedulingConstraints: {topology: [{key: topology.kubernetes.io/rack}]}
  priorityClassName: serving
---
apiVersion: scheduling.k8s.io/v1beta1
kind: PodGroup
metadata: {name: batch, namespace: ns, creationTimestamp: "2026-08-01T09:00:05Z"}
spec:
  schedulingPolicy: {gang: {minCount: 2}}
