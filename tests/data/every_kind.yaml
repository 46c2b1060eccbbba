# One stored object of each kind that has no example, with the nested sections that readers look into.
- {apiVersion: v1, kind: Namespace, metadata: {name: acme, uid: u1, labels: {acme.example/tier: gold},
   annotations: {openshift.io/node-selector: "acme.example/pool=blue", yunikorn.apache.org/namespace.quota: '{"cpu": "90"}'}},
   status: {phase: Active}}
- {apiVersion: v1, kind: Node, metadata: {name: ip-10-20-30-40.acme.internal, uid: u2,
   labels: {acme.example/pool: blue, acme.example/serial: "7700001", topology.kubernetes.io/zone: Zurich}},
   spec: {taints: [{key: acme.example/fpga, value: present, effect: PreferNoSchedule}]},
   status: {allocatable: {cpu: "64", memory: 256Gi, pods: "110", acme.example/fpga: "8"},
            nodeInfo: {bootID: b, kubeletVersion: v1.34.1-acme}}}
- {apiVersion: v1, kind: LimitRange, metadata: {name: bounds, namespace: acme, uid: u3},
   spec: {limits: [{type: Container, defaultRequest: {memory: 1Mi}}]}}
- {apiVersion: v1, kind: ResourceQuota, metadata: {name: budget, namespace: acme, uid: u4},
   spec: {hard: {pods: "99", requests.acme.example/fpga: "6"},
          scopeSelector: {matchExpressions: [{scopeName: PriorityClass, operator: In, values: [urgent]}]}},
   status: {used: {pods: "1"}}}
- {apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: urgent, uid: u5}, value: 9}
- {apiVersion: node.k8s.io/v1, kind: RuntimeClass, metadata: {name: sandbox, uid: u6}, overhead: {podFixed: {cpu: 10m}},
   scheduling: {nodeSelector: {acme.example/pool: blue}, tolerations: [{key: acme.example/fpga, operator: Exists}]}}
- {apiVersion: resource.k8s.io/v1, kind: DeviceClass, metadata: {name: accelerator, uid: u35},
   spec: {extendedResourceName: acme.example/asic, selectors: [{cel: {expression:
     "device.driver == 'asic.acme.example' && device.attributes['asic.acme.example'].type == 'whole'"}}]}}
- {apiVersion: resource.k8s.io/v1, kind: ResourceSlice, metadata: {name: devices, uid: u36},
   spec: {driver: asic.acme.example, nodeName: ip-10-20-30-40.acme.internal, pool: {name: local, generation: 1},
          devices: [{name: first, attributes: {type: {string: whole}}}]}}
- {apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: fast, uid: u7}, volumeBindingMode: Immediate}
- {apiVersion: v1, kind: PersistentVolume, metadata: {name: disk, uid: u8}, spec: {nodeAffinity: {required:
   {nodeSelectorTerms: [{matchExpressions: [{key: acme.example/serial, operator: Gt, values: ["7700000"]}]}]}}}}
- {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: ledger, namespace: acme, uid: u9},
   spec: {volumeName: disk, storageClassName: fast, accessModes: [ReadWriteOnce]}, status: {phase: Bound}}
- {apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: late, uid: u50, annotations: {}},
   provisioner: disk.acme.example, volumeBindingMode: WaitForFirstConsumer,
   allowedTopologies: [{matchLabelExpressions: [{key: acme.example/pool, values: [blue]}]}]}
- {apiVersion: storage.k8s.io/v1, kind: CSIDriver, metadata: {name: disk.acme.example, uid: u51}, spec: {storageCapacity: true}}
- {apiVersion: storage.k8s.io/v1, kind: CSINode, metadata: {name: ip-10-20-30-40.acme.internal, uid: u52},
   spec: {drivers: [{name: disk.acme.example, topologyKeys: [acme.example/pool], allocatable: {count: 1}}]}}
- {apiVersion: storage.k8s.io/v1, kind: CSIStorageCapacity, metadata: {name: room, namespace: acme, uid: u53},
   storageClassName: late, capacity: 9Gi, nodeTopology: {matchLabels: {acme.example/pool: blue}}}
- {apiVersion: storage.k8s.io/v1, kind: VolumeAttachment, metadata: {name: stale, uid: u54},
   spec: {attacher: disk.acme.example, nodeName: ip-10-20-30-40.acme.internal, source: {persistentVolumeName: spare}}}
- {apiVersion: v1, kind: PersistentVolume, metadata: {name: spare, uid: u55}, status: {phase: Released},
   spec: {storageClassName: late, capacity: {storage: 1Gi}, csi: {driver: disk.acme.example}, claimRef: {name: gone}}}
- {apiVersion: resource.k8s.io/v1, kind: ResourceClaimTemplate, metadata: {name: chips, namespace: acme, uid: u56},
   spec: {spec: {devices: {requests: [{exactly: {deviceClassName: accelerator, count: 1}}]}}}}
- {apiVersion: resource.k8s.io/v1, kind: ResourceClaim, metadata: {name: chip, namespace: acme, uid: u57},
   spec: {devices: {requests: [{exactly: {deviceClassName: accelerator}}]}},
   status: {allocation: {devices: {results: [{driver: asic.acme.example, pool: local, device: first}]}}}}
- apiVersion: v1
  kind: Pod
  metadata: {name: claimant, namespace: acme, uid: u58}
  spec:
    containers: [{name: app}]
    resourceClaims: [{name: one, resourceClaimName: chip}, {name: two, resourceClaimTemplateName: chips}]
    volumes: [{name: scratch, ephemeral: {volumeClaimTemplate: {spec:
      {storageClassName: late, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}}}]
  status: {phase: Pending, resourceClaimStatuses: [{name: two, resourceClaimName: claimant-two}]}
- {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: guard, namespace: acme, uid: u10},
   spec: {minAvailable: 1, selector: {matchLabels: {app: billing}}},
   status: {disruptionsAllowed: 0, disruptedPods: {billing-0: "2026-01-01T00:00:00Z"}}}
- {apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingAdmissionPolicy, metadata: {name: acme-audit, uid: u90},
   spec: {failurePolicy: Fail, paramKind: {apiVersion: rules.acme.example/v1, kind: AcmeRule},
          matchConstraints: {namespaceSelector: {matchLabels: {acme.example/tier: gold}}, resourceRules: [
            {apiGroups: [""], operations: [CREATE], resources: [pods/eviction]},
            {apiGroups: [ml.acme.example, "*"], operations: ["*"], resources: [acmetrainers/status]}]},
          validations: [{expression: "object.metadata.name != 'ledger'", message: ask alice}],
          auditAnnotations: [{key: owner, valueExpression: "'finance'"}]}}
- {apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingAdmissionPolicyBinding, metadata: {name: acme-audit, uid: u91},
   spec: {policyName: acme-audit, validationActions: [Audit], paramRef: {name: payroll},
          matchResources: {namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: acme}}}}}
- apiVersion: v1
  kind: Pod
  metadata: {name: billing-0, namespace: acme, uid: u11, labels: {app: billing}, annotations: {gpu-fraction: "0.5"},
             creationTimestamp: "2026-01-01T00:00:00Z", ownerReferences: [{kind: StatefulSet, name: billing}]}
  spec: &spec
    restartPolicy: Never
    priorityClassName: urgent
    runtimeClassName: sandbox
    hostNetwork: true
    containers: [{name: app, command: [sleep, infinity], ports: [{containerPort: 80}],
                  resources: {requests: {cpu: "1"}, limits: {acme.example/fpga: "1"}}}]
    initContainers: [{name: proxy, restartPolicy: Always, resources: {requests: {cpu: 100m}}}]
    volumes: [{name: data, persistentVolumeClaim: {claimName: ledger}}, {name: old, rbd: {image: x}}]
    tolerations: [{key: acme.example/fpga, value: present}]
    topologySpreadConstraints: [{maxSkew: 9, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: ScheduleAnyway,
                                 labelSelector: {matchLabels: {app: billing}}}]
    affinity:
      nodeAffinity:
        requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchExpressions: [
          {key: topology.kubernetes.io/zone, operator: NotIn, values: [zurich]}]}]}
        preferredDuringSchedulingIgnoredDuringExecution: [{weight: 1, preference: {matchFields: [
          {key: metadata.name, operator: In, values: [ip-10-20-30-40.acme.internal]}]}}]
      podAntiAffinity:
        preferredDuringSchedulingIgnoredDuringExecution: [{weight: 1, podAffinityTerm: {topologyKey: acme.example/pool,
          namespaceSelector: {matchLabels: {acme.example/tier: gold}}, labelSelector: {matchLabels: {app: billing}}}}]
  status:
    phase: Pending
    conditions: [{type: PodScheduled, status: "False", reason: Unschedulable, message: "0/1 nodes are available"}]
    containerStatuses: [{name: app, state: {waiting: {reason: ImagePullBackOff}}}]
- {apiVersion: apps/v1, kind: StatefulSet, metadata: {name: billing, namespace: acme, uid: u12},
   spec: {replicas: 1, selector: {matchLabels: {app: billing}}, template: {metadata: {labels: {app: billing}}, spec: *spec},
          volumeClaimTemplates: [{metadata: {name: scratch}}]}, status: {}}
- {apiVersion: apps/v1, kind: Deployment, metadata: {name: portal, namespace: acme, uid: u13},
   spec: {replicas: 2, template: &template {metadata: {annotations: {}}, spec: {restartPolicy: Never,
          containers: [{name: app, resources: {requests: {cpu: "1"}}}]}}}, status: {}}
- {apiVersion: batch/v1, kind: CronJob, metadata: {name: nightly, namespace: acme},
   spec: {jobTemplate: {metadata: {}, spec: {template: *template}}}}
- {apiVersion: batch/v1, kind: Job, metadata: {name: payroll, namespace: acme, uid: u14},
   spec: &job {parallelism: 2, completions: 2, completionMode: Indexed, backoffLimit: 1, template: *template,
          podFailurePolicy: {rules: [{action: Ignore, onPodConditions: [{type: DisruptionTarget}]}]}},
   status: {startTime: "2026-01-01T00:00:00Z", conditions: [{type: Suspended, status: "False"}]}}
- {apiVersion: batch.volcano.sh/v1alpha1, kind: Job, metadata: {name: forecast, namespace: acme, uid: u15},
   spec: {minAvailable: 2, maxRetry: 1, plugins: {ssh: [], svc: []}, policies: [{event: PodEvicted, action: RestartJob}],
          tasks: [{name: master, replicas: 1, template: *template, dependsOn: {name: [cruncher]},
                   policies: [{event: TaskCompleted, action: CompleteJob}]},
                  {name: cruncher, replicas: 2, template: *template}]}, status: {state: {phase: Pending}}}
- {apiVersion: jobset.x-k8s.io/v1alpha2, kind: JobSet, metadata: {name: pipeline, namespace: acme, uid: u16},
   spec: &set {startupPolicy: {startupPolicyOrder: InOrder}, failurePolicy: {maxRestarts: 1}, successPolicy: {operator: All},
          replicatedJobs: [{name: node, template: {metadata: {}, spec: *job}}]},
   status: {replicatedJobsStatus: [{name: node, succeeded: 0}]}}
- {apiVersion: trainer.kubeflow.org/v1alpha1, kind: ClusterTrainingRuntime, metadata: {name: torchy, uid: u17},
   spec: {mlPolicy: {numNodes: 1, mpi: {}}, template: {spec: *set}}}
- {apiVersion: trainer.kubeflow.org/v1alpha1, kind: TrainJob, metadata: {name: finetune, namespace: acme, uid: u18},
   spec: {runtimeRef: {name: torchy}, trainer: {numNodes: 2}, initializer: {dataset: {}},
          podTemplateOverrides: [{targetJobs: [{name: node}], spec: {nodeSelector: {acme.example/pool: blue}}}]}, status: {}}
- {apiVersion: leaderworkerset.x-k8s.io/v1, kind: LeaderWorkerSet, metadata: {name: chatbot, namespace: acme, uid: u19},
   spec: {leaderWorkerTemplate: {size: 2, workerTemplate: *template}}, status: {}}
- {apiVersion: kubeflow.org/v2beta1, kind: MPIJob, metadata: {name: weather, namespace: acme, uid: u20},
   spec: {launcherCreationPolicy: WaitForWorkersReady, runPolicy: {schedulingPolicy: {}},
          mpiReplicaSpecs: {Launcher: {template: *template}, Worker: {replicas: 2, template: *template}}}, status: {}}
- {apiVersion: kubeflow.org/v1, kind: PyTorchJob, metadata: {name: ranking, namespace: acme, uid: u21},
   spec: {elasticPolicy: {minReplicas: 1}, pytorchReplicaSpecs: {Worker: {replicas: 2, template: *template}}}, status: {}}
- {apiVersion: ray.io/v1, kind: RayJob, metadata: {name: tuning, namespace: acme, uid: u22},
   spec: {deletionStrategy: {deletionRules: [{policy: DeleteCluster, condition: {jobStatus: SUCCEEDED}}]},
          rayClusterSpec: &ray {enableInTreeAutoscaling: true, autoscalerOptions: {},
            headGroupSpec: {rayStartParams: {num-cpus: "0"}, template: *template},
            workerGroupSpecs: [{groupName: beefy, minReplicas: 1, maxReplicas: 3, rayStartParams: {}, template: *template}]}},
   status: {}}
- {apiVersion: ray.io/v1, kind: RayService, metadata: {name: scoring, namespace: acme, uid: u23},
   spec: {rayClusterConfig: *ray}, status: {activeServiceStatus: {}}}
- {apiVersion: sparkoperator.k8s.io/v1beta2, kind: SparkApplication, metadata: {name: invoices, namespace: acme, uid: u24},
   spec: {type: Python, batchSchedulerOptions: {}, dynamicAllocation: {enabled: true},
          sparkConf: {spark.executor.instances: "2", spark.kubernetes.executor.label.acme.example/tier: gold,
                      spark.executor.resource.gpu.vendor: acme.example, spark.executor.resource.gpu.amount: "0"},
          driver: {memory: 1g}, executor: {memory: 1g}}, status: {applicationState: {state: SUBMITTED}}}
- {apiVersion: workload.codeflare.dev/v1beta2, kind: AppWrapper, metadata: {name: bundle, namespace: acme, uid: u25},
   spec: {components: [
     {template: {apiVersion: batch/v1, kind: Job, metadata: {name: wrapped}, spec: *job}},
     {template: {apiVersion: v1, kind: Secret, metadata: {name: login}}},
     {podSets: [{path: "template.spec.roles[0].pod", replicas: 2}],
      template: {apiVersion: example.test/v1, kind: Sweep, metadata: {name: custom}, spec: {roles: [{pod: *template}]}}}]},
   status: {}}
- {apiVersion: kueue.x-k8s.io/v1beta2, kind: ResourceFlavor, metadata: {name: onprem, uid: u26}, spec: {}}
- {apiVersion: kueue.x-k8s.io/v1beta2, kind: ClusterQueue, metadata: {name: finance, uid: u27},
   spec: {namespaceSelector: {}, preemption: {borrowWithinCohort: {}}, flavorFungibility: {}, resourceGroups: [
     {coveredResources: [cpu], flavors: [{name: onprem, resources: [{name: cpu, nominalQuota: 4}]}]}]},
   status: {conditions: [{type: Active, status: "True"}]}}
- {apiVersion: kueue.x-k8s.io/v1beta2, kind: LocalQueue, metadata: {name: intake, namespace: acme, uid: u28},
   spec: {clusterQueue: finance}}
- {apiVersion: kueue.x-k8s.io/v1beta2, kind: Workload, metadata: {name: job-payroll-5f3a1, namespace: acme, uid: u29,
   ownerReferences: [{kind: Job, name: payroll}]},
   spec: {queueName: intake, podSets: [{name: main, count: 2, template: *template}]},
   status: {conditions: [{type: QuotaReserved, status: "True"}], requeueState: {count: 1},
            admissionChecks: [{name: provisioning, state: Pending, message: context deadline exceeded}],
            admission: {clusterQueue: finance, podSetAssignments: [{name: main, count: 2, flavors: {cpu: onprem},
              topologyAssignment: {levels: [acme.example/pool], slices: [{domainCount: 1, podCounts: {universal: 2},
                valuesPerLevel: [{individual: {prefix: bl, roots: [ue]}}]}]}}]}}}
- {apiVersion: v1, kind: Pod, metadata: {name: etl-1, namespace: acme, uid: u30, labels: {applicationId: etl, queue: Quants},
   annotations: {yunikorn.apache.org/user.info: '{"user": "alice.smith", "groups": ["analysts"]}',
                 yunikorn.apache.org/task-group-name: cruncher,
                 yunikorn.apache.org/task-groups: '[{"name": "cruncher", "MinMember": 2, "minResource": {"cpu": "1"}}]'}},
   spec: {schedulerName: yunikorn, containers: [{name: app, resources: {requests: {cpu: "1"}}}]}, status: {phase: Pending}}
- apiVersion: v1
  kind: ConfigMap
  metadata: {name: yunikorn-configs, namespace: yunikorn, uid: u31}
  data:
    admissionController.filtering.bypassNamespaces: "^ac,^kube-system$"
    queues.yaml: |
      partitions:
      - name: default
        placementrules: [{name: provided, filter: {type: allow, users: ["^ali.*"]}}]
        queues:
        - name: root
          submitacl: " analysts"
          queues: [{name: quants, parent: no, resources: {max: {vcore: 010}}, properties: {priority.offset: "1"}}]
- apiVersion: v1
  kind: ConfigMap
  metadata: {name: volcano-scheduler-configmap, namespace: volcano-system, uid: u32}
  data:
    volcano-scheduler.conf: |
      actions: "enqueue, allocate, preempt"
      configurations: [{name: allocate, arguments: {predicateErrorCacheEnable: "false"}}]
      tiers:
      - plugins:
        - {name: gang, enablePreemptable: off}
        - {name: extender, arguments: {}}
        - {name: overcommit, arguments: {overcommit-factor: 1.50}}
        - {name: binpack, arguments: {binpack.resources: "acme.example/fpga", binpack.resources.acme.example/fpga: 2}}
- apiVersion: v1
  kind: ConfigMap
  metadata: {name: kueue-manager-config, namespace: kueue-system, uid: u33}
  data:
    controller_manager_config.yaml: |
      apiVersion: config.kueue.x-k8s.io/v1beta2
      kind: Configuration
      integrations: {frameworks: [batch/job]}
      waitForPodsReady: {timeout: 5m, requeuingStrategy: {}}
      fairSharing: {preemptionStrategies: [LessThanInitialShare]}
      resources: {excludeResourcePrefixes: [acme.example/]}
- apiVersion: v1
  kind: ConfigMap
  metadata: {name: scheduler-config, namespace: kube-system, uid: u34}
  data:
    config.yaml: |
      apiVersion: kubescheduler.config.k8s.io/v1
      kind: KubeSchedulerConfiguration
      extenders: [{tlsConfig: {}}]
      profiles:
      - plugins: {multiPoint: {enabled: [{name: NodeResourcesFit, weight: 2}]}}
        pluginConfig: [{name: NodeResourcesFit, args: {scoringStrategy: {type: MostAllocated, resources: [{name: cpu}]}}}]
---
apiVersion: karpenter.sh/v1
kind: NodePool
metadata: {name: spare}
spec:
  limits: {cpu: "0"}
  template:
    metadata: {labels: {tier: spare}}
    spec:
      nodeClassRef: {group: karpenter.k8s.aws, kind: EC2NodeClass, name: spare}
      requirements: [{key: karpenter.sh/capacity-type, operator: In, values: [spot]}]
      taints: [{key: spare, effect: NoSchedule}]
status:
  resources: {cpu: "0"}
  conditions: [{type: Ready, status: "True"}]
---
apiVersion: cloud.google.com/v1
kind: ComputeClass
metadata: {name: spare}
spec: {nodePoolAutoCreation: {enabled: false}, autopilot: {enabled: false}}
---
apiVersion: karpenter.sh/v1
kind: NodeClaim
metadata: {name: spare-1, labels: {tier: spare}}
spec:
  taints: [{key: spare, effect: NoSchedule}]
status:
  allocatable: {cpu: "4"}
  conditions: [{type: Initialized, status: Unknown}]
