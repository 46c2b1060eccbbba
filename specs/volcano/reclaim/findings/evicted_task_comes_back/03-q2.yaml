apiVersion: scheduling.volcano.sh/v1beta1
kind: Queue
metadata: {name: q2}
spec: {weight: 1, reclaimable: true, deserved: {cpu: 1}}
