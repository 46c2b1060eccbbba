apiVersion: v1
kind: ConfigMap
metadata:
  name: yunikorn-configs
  namespace: yunikorn
data:
  health.checkInterval: "30s"
  queues.yaml: |
    partitions:
      - name: default
        nodesortpolicy: {type: binpacking, resourceweights: {vcore: 2.0}}
        queues:
          - name: root
            submitacl: "*"
            queues:
              - name: batch
                parent: true
                maxapplications: 20
                resources: {max: {memory: 40G, vcore: 40, nvidia.com/gpu: 4}}
                properties: {application.sort.policy: fair}
                queues:
                  - name: gang
                    maxapplications: 5
                    resources: {guaranteed: {memory: 10G, vcore: 10}, max: {memory: 20G, vcore: 20500m}}
                    properties: {application.sort.policy: fifo}
                  - name: inherits
                    maxapplications: 5
