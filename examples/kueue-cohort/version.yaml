# Names the version of Kueue for gangproof. Kueue 0.21 would start job-segment instead of job-detect.
apiVersion: v1
kind: ConfigMap
metadata:
  name: kueue-version
  labels:
    app.kubernetes.io/name: kueue
    app.kubernetes.io/version: v0.17.8
