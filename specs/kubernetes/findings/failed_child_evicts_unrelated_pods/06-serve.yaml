apiVersion: scheduling.k8s.io/v1alpha3
kind: CompositePodGroup
metadata: {name: serve, namespace: default}
spec:
  priorityClassName: urgent
  workloadRef: {workloadName: serve, templateName: serve}
  schedulingPolicy: {gang: {minGroupCount: 1}}
