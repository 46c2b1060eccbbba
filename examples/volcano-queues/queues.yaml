apiVersion: scheduling.volcano.sh/v1beta1
kind: Queue
metadata: {name: ml}
spec:
  weight: 1
  capability: {cpu: "48", nvidia.com/gpu: "12"}
  deserved: {cpu: "32", nvidia.com/gpu: "10"}
  guarantee: {resource: {nvidia.com/gpu: "2"}}
---
apiVersion: scheduling.volcano.sh/v1beta1
kind: Queue
metadata: {name: training}
spec:
  parent: ml
  weight: 3
  deserved: {cpu: "32", nvidia.com/gpu: "8"}
---
apiVersion: scheduling.volcano.sh/v1beta1
kind: Queue
metadata: {name: notebooks}
spec:
  parent: ml
  weight: 1
  guarantee: {resource: {nvidia.com/gpu: "2"}}
  deserved: {nvidia.com/gpu: "2"}
