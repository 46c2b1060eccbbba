# Replaces the scheduler's configuration. Use a throwaway cluster.
apiVersion: v1
kind: ConfigMap
metadata: {name: yunikorn-configs, namespace: yunikorn}
data:
  queues.yaml: |
    partitions:
    - name: default
      queues:
      - name: root
        submitacl: '*'
        queues:
        - {name: team, resources: {max: {vcore: 2}}}
