# Sixteen nodes of eight GPUs. Each team has half of them as its quota.
apiVersion: kueue.x-k8s.io/v1beta2
kind: ResourceFlavor
metadata: {name: v100}
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: ClusterQueue
metadata: {name: vc-0e4a51}
spec:
  namespaceSelector: {}
  resourceGroups:
  - coveredResources: [nvidia.com/gpu]
    flavors:
    - name: v100
      resources: [{name: nvidia.com/gpu, nominalQuota: 64}]
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: ClusterQueue
metadata: {name: vc-ee9e8c}
spec:
  namespaceSelector: {}
  resourceGroups:
  - coveredResources: [nvidia.com/gpu]
    flavors:
    - name: v100
      resources: [{name: nvidia.com/gpu, nominalQuota: 64}]
---
apiVersion: v1
kind: NodeList
items:
- {metadata: {name: node-1}, status: &size {allocatable: {nvidia.com/gpu: 8, pods: 110}}}
- {metadata: {name: node-2}, status: *size}
- {metadata: {name: node-3}, status: *size}
- {metadata: {name: node-4}, status: *size}
- {metadata: {name: node-5}, status: *size}
- {metadata: {name: node-6}, status: *size}
- {metadata: {name: node-7}, status: *size}
- {metadata: {name: node-8}, status: *size}
- {metadata: {name: node-9}, status: *size}
- {metadata: {name: node-10}, status: *size}
- {metadata: {name: node-11}, status: *size}
- {metadata: {name: node-12}, status: *size}
- {metadata: {name: node-13}, status: *size}
- {metadata: {name: node-14}, status: *size}
- {metadata: {name: node-15}, status: *size}
- {metadata: {name: node-16}, status: *size}
