apiVersion: scheduling.volcano.sh/v1beta1
kind: Queue
metadata: {name: q1}
spec: {weight: 1, reclaimable: true, deserved: {cpu: 1}}
