partitions:
- name: default
  queues:
  - name: root
    submitacl: "*"
    queues:
    - name: research
      limits:
      - {limit: one job each, users: ["*"], maxapplications: 1}
      - {limit: all interns together, groups: [interns], maxresources: {vcore: 4}}
