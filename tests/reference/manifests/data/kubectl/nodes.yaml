# The shape of `kubectl get nodes -o yaml`, shortened: status.conditions, images and managedFields are left in where
# they are short, to be passed over.
apiVersion: v1
kind: List
metadata:
  resourceVersion: ""
items:
- apiVersion: v1
  kind: Node
  metadata:
    annotations:
      node.alpha.kubernetes.io/ttl: "0"
    creationTimestamp: "2026-01-05T08:00:00Z"
    labels:
      kubernetes.io/hostname: worker-1
      disk: ssd
      topology.kubernetes.io/zone: a
    name: worker-1
    uid: 5a0c6b1e-1111-4d2a-9c55-000000000001
  spec:
    podCIDR: 10.244.1.0/24
  status:
    addresses:
    - address: 172.18.0.3
      type: InternalIP
    allocatable:
      cpu: 7910m
      ephemeral-storage: "95491281146"
      hugepages-2Mi: "0"
      memory: 30681980Ki
      nvidia.com/gpu: "2"
      pods: "110"
    capacity:
      cpu: "8"
      ephemeral-storage: 103610144Ki
      hugepages-2Mi: "0"
      memory: 32779132Ki
      nvidia.com/gpu: "2"
      pods: "110"
    conditions:
    - status: "True"
      type: Ready
- apiVersion: v1
  kind: Node
  metadata:
    labels: {kubernetes.io/hostname: worker-2, topology.kubernetes.io/zone: b}
    name: worker-2
  spec:
    taints:
    - effect: NoSchedule
      key: dedicated
      timeAdded: "2026-01-05T08:00:00Z"
      value: batch
    - {effect: NoExecute, key: node.kubernetes.io/unreachable}
    unschedulable: true
  status:
    allocatable: {cpu: "4", memory: 16Gi, pods: "20"}
