apiVersion: v1
items:
- apiVersion: v1
  kind: Pod
  metadata:
    creationTimestamp: "2026-01-12T08:40:11Z"
    generateName: node-exporter-
    labels:
      app: node-exporter
      controller-revision-hash: 6d5f7c9b84
    name: node-exporter-b1x7q
    namespace: monitoring
    ownerReferences:
    - apiVersion: apps/v1
      blockOwnerDeletion: true
      controller: true
      kind: DaemonSet
      name: node-exporter
      uid: c3a4d9d6-90a1-4a4c-8f4b-3f3c1f6f0a11
    resourceVersion: "2300111"
    uid: 7c1f0f0e-2c55-4b57-9b35-5e2d4f1a0b01
  spec:
    containers:
    - image: registry.example.org/node-exporter:1.8.2
      name: node-exporter
      resources:
        requests:
          cpu: 100m
          memory: 64Mi
    nodeName: worker-1
    restartPolicy: Always
    schedulerName: default-scheduler
    tolerations:
    - operator: Exists
  status:
    phase: Running
    qosClass: Burstable
- apiVersion: v1
  kind: Pod
  metadata:
    creationTimestamp: "2026-01-12T08:40:12Z"
    generateName: node-exporter-
    labels:
      app: node-exporter
      controller-revision-hash: 6d5f7c9b84
    name: node-exporter-d2x7q
    namespace: monitoring
    ownerReferences:
    - apiVersion: apps/v1
      blockOwnerDeletion: true
      controller: true
      kind: DaemonSet
      name: node-exporter
      uid: c3a4d9d6-90a1-4a4c-8f4b-3f3c1f6f0a11
    resourceVersion: "2300112"
    uid: 7c1f0f0e-2c55-4b57-9b35-5e2d4f1a0b02
  spec:
    containers:
    - image: registry.example.org/node-exporter:1.8.2
      name: node-exporter
      resources:
        requests:
          cpu: 100m
          memory: 64Mi
    nodeName: worker-2
    restartPolicy: Always
    schedulerName: default-scheduler
    tolerations:
    - operator: Exists
  status:
    phase: Running
    qosClass: Burstable
- apiVersion: v1
  kind: Pod
  metadata:
    creationTimestamp: "2026-01-12T08:40:13Z"
    generateName: node-exporter-
    labels:
      app: node-exporter
      controller-revision-hash: 6d5f7c9b84
    name: node-exporter-f3x7q
    namespace: monitoring
    ownerReferences:
    - apiVersion: apps/v1
      blockOwnerDeletion: true
      controller: true
      kind: DaemonSet
      name: node-exporter
      uid: c3a4d9d6-90a1-4a4c-8f4b-3f3c1f6f0a11
    resourceVersion: "2300113"
    uid: 7c1f0f0e-2c55-4b57-9b35-5e2d4f1a0b03
  spec:
    containers:
    - image: registry.example.org/node-exporter:1.8.2
      name: node-exporter
      resources:
        requests:
          cpu: 100m
          memory: 64Mi
    nodeName: worker-3
    restartPolicy: Always
    schedulerName: default-scheduler
    tolerations:
    - operator: Exists
  status:
    phase: Running
    qosClass: Burstable
- apiVersion: v1
  kind: Pod
  metadata:
    creationTimestamp: "2026-01-12T08:40:14Z"
    generateName: node-exporter-
    labels:
      app: node-exporter
      controller-revision-hash: 6d5f7c9b84
    name: node-exporter-h4x7q
    namespace: monitoring
    ownerReferences:
    - apiVersion: apps/v1
      blockOwnerDeletion: true
      controller: true
      kind: DaemonSet
      name: node-exporter
      uid: c3a4d9d6-90a1-4a4c-8f4b-3f3c1f6f0a11
    resourceVersion: "2300114"
    uid: 7c1f0f0e-2c55-4b57-9b35-5e2d4f1a0b04
  spec:
    containers:
    - image: registry.example.org/node-exporter:1.8.2
      name: node-exporter
      resources:
        requests:
          cpu: 100m
          memory: 64Mi
    nodeName: worker-4
    restartPolicy: Always
    schedulerName: default-scheduler
    tolerations:
    - operator: Exists
  status:
    phase: Running
    qosClass: Burstable
- apiVersion: v1
  kind: Pod
  metadata:
    creationTimestamp: "2026-01-12T08:40:15Z"
    generateName: node-exporter-
    labels:
      app: node-exporter
      controller-revision-hash: 6d5f7c9b84
    name: node-exporter-k5x7q
    namespace: monitoring
    ownerReferences:
    - apiVersion: apps/v1
      blockOwnerDeletion: true
      controller: true
      kind: DaemonSet
      name: node-exporter
      uid: c3a4d9d6-90a1-4a4c-8f4b-3f3c1f6f0a11
    resourceVersion: "2300115"
    uid: 7c1f0f0e-2c55-4b57-9b35-5e2d4f1a0b05
  spec:
    containers:
    - image: registry.example.org/node-exporter:1.8.2
      name: node-exporter
      resources:
        requests:
          cpu: 100m
          memory: 64Mi
    nodeName: worker-5
    restartPolicy: Always
    schedulerName: default-scheduler
    tolerations:
    - operator: Exists
  status:
    phase: Running
    qosClass: Burstable
- apiVersion: v1
  kind: Pod
  metadata:
    creationTimestamp: "2026-01-12T08:40:16Z"
    generateName: node-exporter-
    labels:
      app: node-exporter
      controller-revision-hash: 6d5f7c9b84
    name: node-exporter-m6x7q
    namespace: monitoring
    ownerReferences:
    - apiVersion: apps/v1
      blockOwnerDeletion: true
      controller: true
      kind: DaemonSet
      name: node-exporter
      uid: c3a4d9d6-90a1-4a4c-8f4b-3f3c1f6f0a11
    resourceVersion: "2300116"
    uid: 7c1f0f0e-2c55-4b57-9b35-5e2d4f1a0b06
  spec:
    containers:
    - image: registry.example.org/node-exporter:1.8.2
      name: node-exporter
      resources:
        requests:
          cpu: 100m
          memory: 64Mi
    nodeName: gpu-1
    restartPolicy: Always
    schedulerName: default-scheduler
    tolerations:
    - operator: Exists
  status:
    phase: Running
    qosClass: Burstable
- apiVersion: v1
  kind: Pod
  metadata:
    annotations:
      yunikorn.apache.org/schedulingPolicyParameters: placeholderTimeoutInSeconds=600 gangSchedulingStyle=Hard
      yunikorn.apache.org/task-group-name: driver
      yunikorn.apache.org/task-groups: |-
        [
          {
            "name": "driver",
            "minMember": 1,
            "minResource": {"cpu": "2", "memory": "4505Mi"},
            "nodeSelector": {"pool": "spark"}
          },
          {
            "name": "executor",
            "minMember": 5,
            "minResource": {"cpu": "2", "memory": "9011Mi"},
            "nodeSelector": {"pool": "spark"}
          }
        ]
    creationTimestamp: "2026-01-31T02:00:00Z"
    labels:
      applicationId: nightly-etl
      queue: root.spark.pipelines
      spark-app-name: nightly-etl
      spark-role: driver
      spark-version: 3.5.4
      team: data-platform
    name: nightly-etl-driver
    namespace: spark
    resourceVersion: "4187002"
    uid: a2f6a2c4-8d15-4d0b-9c1a-51f3a7d0e101
  spec:
    containers:
    - args:
      - driver
      - --properties-file
      - /opt/spark/conf/spark.properties
      - --class
      - org.example.NightlyEtl
      - local:///opt/jobs/nightly-etl.jar
      env:
      - name: SPARK_APPLICATION_ID
        value: nightly-etl
      image: registry.example.org/spark:3.5.4
      imagePullPolicy: IfNotPresent
      name: spark-kubernetes-driver
      ports:
      - containerPort: 7078
        name: driver-rpc-port
        protocol: TCP
      resources:
        limits:
          memory: 4505Mi
        requests:
          cpu: "2"
          memory: 4505Mi
    dnsPolicy: ClusterFirst
    nodeSelector:
      pool: spark
    priority: 0
    restartPolicy: Never
    schedulerName: yunikorn
    serviceAccountName: spark
    tolerations:
    - effect: NoExecute
      key: node.kubernetes.io/not-ready
      operator: Exists
      tolerationSeconds: 300
  status:
    phase: Pending
    qosClass: Burstable
- apiVersion: v1
  kind: Pod
  metadata:
    annotations:
      yunikorn.apache.org/schedulingPolicyParameters: placeholderTimeoutInSeconds=600 gangSchedulingStyle=Hard
      yunikorn.apache.org/task-group-name: driver
      yunikorn.apache.org/task-groups: |-
        [
          {
            "name": "driver",
            "minMember": 1,
            "minResource": {"cpu": "2", "memory": "4505Mi"},
            "nodeSelector": {"pool": "spark"}
          },
          {
            "name": "executor",
            "minMember": 7,
            "minResource": {"cpu": "2", "memory": "9011Mi"},
            "nodeSelector": {"pool": "spark"}
          }
        ]
    creationTimestamp: "2026-01-31T02:00:00Z"
    labels:
      applicationId: churn-features
      queue: root.spark.retention
      spark-app-name: churn-features
      spark-role: driver
      spark-version: 3.5.4
      team: growth
    name: churn-features-driver
    namespace: spark
    resourceVersion: "4187003"
    uid: a2f6a2c4-8d15-4d0b-9c1a-51f3a7d0e102
  spec:
    containers:
    - args:
      - driver
      - --properties-file
      - /opt/spark/conf/spark.properties
      - --class
      - org.example.ChurnFeatures
      - local:///opt/jobs/churn-features.jar
      env:
      - name: SPARK_APPLICATION_ID
        value: churn-features
      image: registry.example.org/spark:3.5.4
      imagePullPolicy: IfNotPresent
      name: spark-kubernetes-driver
      ports:
      - containerPort: 7078
        name: driver-rpc-port
        protocol: TCP
      resources:
        limits:
          memory: 4505Mi
        requests:
          cpu: "2"
          memory: 4505Mi
    dnsPolicy: ClusterFirst
    nodeSelector:
      pool: spark
    priority: 0
    restartPolicy: Never
    schedulerName: yunikorn
    serviceAccountName: spark
    tolerations:
    - effect: NoExecute
      key: node.kubernetes.io/not-ready
      operator: Exists
      tolerationSeconds: 300
  status:
    phase: Pending
    qosClass: Burstable
- apiVersion: v1
  kind: Pod
  metadata:
    annotations:
      yunikorn.apache.org/schedulingPolicyParameters: placeholderTimeoutInSeconds=600 gangSchedulingStyle=Hard
      yunikorn.apache.org/task-group-name: driver
      yunikorn.apache.org/task-groups: |-
        [
          {
            "name": "driver",
            "minMember": 1,
            "minResource": {"cpu": "2", "memory": "4505Mi"},
            "nodeSelector": {"pool": "spark"}
          },
          {
            "name": "executor",
            "minMember": 3,
            "minResource": {"cpu": "2", "memory": "9011Mi"},
            "nodeSelector": {"pool": "spark"}
          }
        ]
    creationTimestamp: "2026-01-31T02:01:00Z"
    labels:
      applicationId: hourly-report
      queue: root.spark.pipelines
      spark-app-name: hourly-report
      spark-role: driver
      spark-version: 3.5.4
      team: data-platform
    name: hourly-report-driver
    namespace: spark
    resourceVersion: "4187004"
    uid: a2f6a2c4-8d15-4d0b-9c1a-51f3a7d0e103
  spec:
    containers:
    - args:
      - driver
      - --properties-file
      - /opt/spark/conf/spark.properties
      - --class
      - org.example.HourlyReport
      - local:///opt/jobs/hourly-report.jar
      env:
      - name: SPARK_APPLICATION_ID
        value: hourly-report
      image: registry.example.org/spark:3.5.4
      imagePullPolicy: IfNotPresent
      name: spark-kubernetes-driver
      ports:
      - containerPort: 7078
        name: driver-rpc-port
        protocol: TCP
      resources:
        limits:
          memory: 4505Mi
        requests:
          cpu: "2"
          memory: 4505Mi
    dnsPolicy: ClusterFirst
    nodeSelector:
      pool: spark
    priority: 0
    restartPolicy: Never
    schedulerName: yunikorn
    serviceAccountName: spark
    tolerations:
    - effect: NoExecute
      key: node.kubernetes.io/not-ready
      operator: Exists
      tolerationSeconds: 300
  status:
    phase: Pending
    qosClass: Burstable
kind: List
metadata:
  resourceVersion: ""
