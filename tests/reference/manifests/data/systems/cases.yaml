# Objects of each system, and the gangs, queues and warnings that they are read as.
# Fields as in the API types: volcano-sh/apis pkg/apis/{batch,scheduling,topology}, kubernetes-sigs/kueue apis/kueue/v1beta2,
# kubernetes/api scheduling/{v1beta1,v1alpha3} (v1alpha1 from the text of KEP-4671), kubernetes-sigs/scheduler-plugins
# apis/scheduling/v1alpha1, NVIDIA/KAI-Scheduler pkg/apis/scheduling/{v2,v2alpha2}. The objects are written for these tests. Cores in "gangs" are thousandths.
#
# gangs: application -> "queue; groups as name min[/size] x vcore[ near keys]; then min, near, composites, priority"
- id: volcano job with minimum of all
  objects:
  - &job {apiVersion: batch.volcano.sh/v1alpha1, kind: Job, metadata: {name: j, namespace: ns}, spec: {minAvailable: 3,
      tasks: [{name: m, replicas: 1, template: &one {spec: {containers: [{resources: {requests: {cpu: 1}}}]}}},
              {name: w, replicas: 4, template: *one}]}}
  gangs: {ns/j: "root.default; m 0/1 x 1000, w 0/4 x 1000; min 3"}
- id: volcano job whose roles have minima
  objects:
  - {apiVersion: batch.volcano.sh/v1alpha1, kind: Job, metadata: {name: j, namespace: ns}, spec: {minAvailable: 4,
      priorityClassName: high, tasks: [{name: m, replicas: 1, minAvailable: 1, template: *one},
              {name: w, replicas: 4, minAvailable: 2, template: *one}]}}
  - {apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: high}, value: 70}
  gangs: {ns/j: "root.default; m 1 x 1000, w 2/4 x 1000; min 4; priority 70"}
- id: volcano job of which every pod is needed
  objects:
  - {apiVersion: batch.volcano.sh/v1alpha1, kind: Job, metadata: {name: j, namespace: ns}, spec: {queue: q,
      tasks: [{replicas: 2, template: *one}], ttlSecondsAfterFinished: 5}}
  gangs: {ns/j: "root.q; default0 2 x 1000"}
  warns: ["assumes that queue 'q' has no limits"]
- id: volcano job with partitions
  objects:
  - &spines {kind: List, items: [
      {apiVersion: topology.volcano.sh/v1alpha1, kind: HyperNode, metadata: {name: a}, spec: {tier: 1, tierName: leaf,
        members: [{type: Node, selector: {exactMatch: {name: n1}}}]}},
      {apiVersion: topology.volcano.sh/v1alpha1, kind: HyperNode, metadata: {name: b}, spec: {tier: 3, members: [
        {type: HyperNode, selector: {regexMatch: {pattern: "^a$"}}},
        {type: Node, selector: {labelMatch: {matchLabels: {disk: ssd}}}}]}}]}
  - {apiVersion: batch.volcano.sh/v1alpha1, kind: Job, metadata: {name: j, namespace: ns}, spec: {
      networkTopology: {mode: soft, highestTierAllowed: 4},
      tasks: [{name: w, replicas: 4, template: *one, partitionPolicy: {totalPartitions: 2, partitionSize: 2,
        minPartitions: 1, networkTopology: {mode: hard, highestTierName: leaf}}}]}}
  gangs: {ns/j: "root.default; w-0 2 x 1000 near tier-1, w-1 2 x 1000 near tier-1; min 4; near? tier-3; w = 1 of w-0 w-1"}
  labels: {n1: "tier-1=a tier-3=b", n2: "disk=ssd tier-3=b"}
- id: volcano pod group and its pods
  objects:
  - {apiVersion: scheduling.volcano.sh/v1beta1, kind: PodGroup, metadata: {name: g, namespace: ns},
      spec: {minMember: 2, minTaskMember: {w: 1}, queue: q, minResources: {cpu: 2}}}
  - {apiVersion: scheduling.volcano.sh/v1beta1, kind: Queue, metadata: {name: q}, spec: {parent: top, weight: 4,
      guarantee: {resource: {cpu: 1}}, reclaimable: false}}
  - {apiVersion: scheduling.volcano.sh/v1beta1, kind: Queue, metadata: {name: top}, spec: {capability: {cpu: 8},
      deserved: {cpu: 2}, priority: 3}}
  - {kind: Pod, metadata: {name: p0, namespace: ns, annotations: {scheduling.k8s.io/group-name: g,
      volcano.sh/task-spec: m}}, spec: &small {schedulerName: volcano, containers: [{resources: {requests: {cpu: 1}}}]}}
  - {kind: Pod, metadata: {name: p1, namespace: ns, annotations: {scheduling.k8s.io/group-name: g,
      volcano.sh/task-spec: w}}, spec: *small}
  - {kind: Pod, metadata: {name: p2, namespace: ns, annotations: {scheduling.k8s.io/group-name: g,
      volcano.sh/task-spec: w}}, spec: *small}
  gangs: {ns/g: "root.top.q; m 0/1 x 1000, w 1/2 x 1000; min 2"}
  queues: {root: "", root.default: "", root.top: "max 8000; deserved 2000; priority 3",
    root.top.q: "guaranteed 1000; reserved 1000; weight 4; not reclaimable"}
- id: volcano job that has started, with its pod group
  objects:
  - *job
  - {apiVersion: scheduling.volcano.sh/v1beta1, kind: PodGroup, metadata: {name: j-123, namespace: ns,
      ownerReferences: [{kind: Job, name: j}]}, spec: {minMember: 3}}
  - {kind: Pod, metadata: {name: p0, namespace: ns, annotations: {scheduling.k8s.io/group-name: j-123,
      volcano.sh/task-spec: w}}, spec: {nodeName: n1, containers: [{resources: {requests: {cpu: 1}}}]},
      status: {phase: Running}}
  gangs: {}
  running: {ns/p0: n1 root.default ns/j w}
  on_hold: {ns/j: short_of_pods}
- id: volcano sub-groups
  objects:
  - *spines
  - {apiVersion: scheduling.volcano.sh/v1beta1, kind: PodGroup, metadata: {name: g, namespace: ns}, spec: {minMember: 2,
      subGroupPolicy: [{name: s, subGroupSize: 2, minSubGroups: 1, networkTopology: {mode: hard, highestTierAllowed: 1}}]}}
  - {apiVersion: batch/v1, kind: Job, metadata: {name: g, namespace: ns}, spec: {parallelism: 4, template: {metadata: {
      annotations: {scheduling.k8s.io/group-name: g}}, spec: *small}}}
  gangs: {ns/g: "root.default; g-0 2 x 1000 near tier-1, g-1 2 x 1000 near tier-1; g = 1 of g-0 g-1"}
- id: volcano topology without a tier
  objects:
  - *spines
  - {apiVersion: batch.volcano.sh/v1alpha1, kind: Job, metadata: {name: h, namespace: ns}, spec: {minAvailable: 2,
      networkTopology: {mode: hard}, tasks: [{name: w, replicas: 2, template: {spec: *small}}]}}
  - {apiVersion: batch.volcano.sh/v1alpha1, kind: Job, metadata: {name: s, namespace: ns}, spec: {minAvailable: 2,
      networkTopology: {mode: soft}, tasks: [{name: w, replicas: 2, template: {spec: *small}}]}}
  gangs: {ns/h: "root.default; w 2 x 1000", ns/s: "root.default; w 2 x 1000; near? tier-1"}
  warns: ["without highestTierAllowed"]
- id: kueue cohort with limits
  objects:
  - &flavor {apiVersion: kueue.x-k8s.io/v1beta2, kind: ResourceFlavor, metadata: {name: f}, spec: {
      nodeLabels: {disk: ssd}, tolerations: [{key: spot, operator: Exists}], topologyName: t}}
  - {apiVersion: kueue.x-k8s.io/v1beta2, kind: Topology, metadata: {name: t}, spec: {
      levels: [{nodeLabel: block}, {nodeLabel: rack}]}}
  - {apiVersion: kueue.x-k8s.io/v1beta2, kind: ClusterQueue, metadata: {name: a}, spec: {namespaceSelector: {}, cohortName: c, resourceGroups: [
      {coveredResources: [cpu], flavors: [{name: f, resources: [
        {name: cpu, nominalQuota: 9, borrowingLimit: 1, lendingLimit: 2}]}]}]}}
  - {apiVersion: kueue.x-k8s.io/v1beta1, kind: ClusterQueue, metadata: {name: c}, spec: {namespaceSelector: {}, cohort: c, resourceGroups: [
      {coveredResources: [cpu], flavors: [{name: f, resources: [{name: cpu, nominalQuota: 3}]}]}]}}
  - {apiVersion: kueue.x-k8s.io/v1beta2, kind: Cohort, metadata: {name: c}, spec: {parentName: top, resourceGroups: [
      {coveredResources: [cpu], flavors: [{name: f, resources: [{name: cpu, nominalQuota: 1, lendingLimit: 4}]}]}],
      fairSharing: {weight: "2"}}}
  - {apiVersion: kueue.x-k8s.io/v1beta2, kind: LocalQueue, metadata: {name: lq, namespace: ns}, spec: {clusterQueue: a}}
  - {apiVersion: kueue.x-k8s.io/v1beta2, kind: Workload, metadata: {name: w, namespace: ns}, spec: {queueName: lq,
      priority: 5, podSets: [{name: p, count: 4, minCount: 2, template: *one, topologyRequest: {required: rack}}]}}
  gangs: {ns/w: "root.top.c_cohort.a; p 2/4 x 1000 near block rack; priority 5; on disk=ssd spot"}
  queues: {root: "", root.top: "max 13000; reserved 9000",
    root.top.c_cohort: "deserved 1000; reserved 9000; weight 2",
    root.top.c_cohort.a: "max 10000; deserved 9000; reserved 7000", root.top.c_cohort.c: "deserved 3000"}
- id: kueue without cohort, two flavors, a resource without quota
  objects:
  - {apiVersion: kueue.x-k8s.io/v1beta2, kind: ClusterQueue, metadata: {name: a.b}, spec: {namespaceSelector: {}, resourceGroups: [
      {coveredResources: [cpu], flavors: [{name: f, resources: [{name: cpu, nominalQuota: 4}]},
        {name: g, resources: [{name: cpu, nominalQuota: 2}]}]}], preemption: {withinClusterQueue: Never},
      fairSharing: {weight: 500m}}}
  - {apiVersion: kueue.x-k8s.io/v1beta2, kind: LocalQueue, metadata: {name: lq, namespace: ns}, spec: {clusterQueue: a.b}}
  - {apiVersion: batch/v1, kind: Job, metadata: {name: j, namespace: ns, labels: {kueue.x-k8s.io/queue-name: lq},
      annotations: {kueue.x-k8s.io/job-min-parallelism: "1"}}, spec: {parallelism: 5, completions: 3, template: {
      metadata: {annotations: {kueue.x-k8s.io/podset-preferred-topology: rack}},
      spec: {containers: [{resources: {requests: {cpu: 1, nvidia.com/gpu: 1}}}]}}}}
  gangs: {ns/j: "root.a_b; main 1/3 x 1000 near? rack"}
  queues: {root: "weight 1", root.a_b: "max 6000 0; deserved 6000; weight 500"}
  warns: ["the ResourceFlavor 'f' is not in the input",
    "queue root.a_b has no quota of nvidia.com/gpu",
    "counts as one domain"]
- id: kueue slices and pod sets that go together
  objects:
  - *flavor
  - {apiVersion: kueue.x-k8s.io/v1beta2, kind: Topology, metadata: {name: t}, spec: {
      levels: [{nodeLabel: block}, {nodeLabel: rack}]}}
  - {apiVersion: kueue.x-k8s.io/v1beta2, kind: ClusterQueue, metadata: {name: a}, spec: {namespaceSelector: {}, resourceGroups: [
      {coveredResources: [cpu], flavors: [{name: f, resources: [{name: cpu, nominalQuota: 9}]}]}]}}
  - {apiVersion: kueue.x-k8s.io/v1beta2, kind: LocalQueue, metadata: {name: lq, namespace: ns}, spec: {clusterQueue: a}}
  - {apiVersion: kueue.x-k8s.io/v1beta2, kind: Workload, metadata: {name: w, namespace: ns}, spec: {queueName: lq,
      podSets: [{name: l, count: 1, template: *one, topologyRequest: {required: block, podSetGroupName: x}},
        {name: w, count: 4, template: *one, topologyRequest: {required: block, podSetGroupName: x,
          podSetSliceRequiredTopology: rack, podSetSliceSize: 2}}]}}
  gangs: {ns/w: "root.a; l 1 x 1000, w-0 2 x 1000 near block rack, w-1 2 x 1000 near block rack;
    w = 2 of w-0 w-1; x = 2 of l w near block; on disk=ssd spot"}
- id: kueue workload that is admitted and runs
  objects:
  - {apiVersion: kueue.x-k8s.io/v1beta2, kind: ClusterQueue, metadata: {name: a}, spec: {namespaceSelector: {}}}
  - {apiVersion: kueue.x-k8s.io/v1beta2, kind: LocalQueue, metadata: {name: lq, namespace: ns}, spec: {clusterQueue: a}}
  - {apiVersion: kueue.x-k8s.io/v1beta2, kind: Workload, metadata: {name: w, namespace: ns, ownerReferences: [
      {kind: Job, name: j}]}, spec: {queueName: lq, podSets: [{count: 1, template: *one}]}, status: {admission: {}}}
  - {apiVersion: batch/v1, kind: Job, metadata: {name: j, namespace: ns, labels: {kueue.x-k8s.io/queue-name: lq}},
      spec: {template: *one}}
  - {kind: Pod, metadata: {name: p, namespace: ns, ownerReferences: [{kind: Job, name: j}]}, spec: {nodeName: n1,
      containers: [{resources: {requests: {cpu: 1}}}]}, status: {phase: Running}}
  gangs: {}
  running: {ns/p: n1 root.a ns/w main}
- id: kubernetes pod group with pods that differ
  objects:
  - &group {apiVersion: scheduling.k8s.io/v1beta1, kind: PodGroup, metadata: {name: g, namespace: ns}, spec: {
      schedulingPolicy: {gang: {minCount: 2}}, schedulingConstraints: {topology: [{key: rack}]}, priority: 9,
      disruptionMode: {all: {}}}}
  - {kind: Pod, metadata: {name: p0, namespace: ns}, spec: {schedulingGroup: {podGroupName: g}, priority: 9,
      containers: [{resources: {requests: {cpu: 1}}}]}}
  - {kind: Pod, metadata: {name: p1, namespace: ns}, spec: {schedulingGroup: {podGroupName: g}, priority: 9,
      containers: [{resources: {requests: {cpu: 1}}}]}}
  - {kind: Pod, metadata: {name: p2, namespace: ns}, spec: {schedulingGroup: {podGroupName: g}, priority: 9,
      containers: [{resources: {requests: {cpu: 2}}}]}}
  gangs: {ns/g: "root.default; g-0 0/2 x 1000, g-1 0/1 x 2000; min 2; near rack; priority 9"}
- id: kubernetes pod group without enough pods
  objects:
  - *group
  - {kind: Pod, metadata: {name: p0, namespace: ns}, spec: {schedulingGroup: {podGroupName: g}, priority: 9,
      containers: [{resources: {requests: {cpu: 1}}}]}}
  gangs: {}
  on_hold: {ns/g: short_of_pods}
- id: kubernetes basic group, policy from the template of its workload
  objects:
  - {apiVersion: scheduling.k8s.io/v1beta1, kind: Workload, metadata: {name: w, namespace: ns}, spec: {
      podGroupTemplates: [{name: t, schedulingPolicy: {basic: {}}, priority: 4}]}}
  - {apiVersion: scheduling.k8s.io/v1alpha2, kind: PodGroup, metadata: {name: g, namespace: ns}, spec: {
      podGroupTemplateRef: {workload: {workloadName: w, podGroupTemplateName: t}}}}
  - {apiVersion: apps/v1, kind: StatefulSet, metadata: {name: s, namespace: ns}, spec: {replicas: 3, template: {spec: {
      schedulingGroup: {podGroupName: g}, containers: [{resources: {requests: {cpu: 1}}}]}}}}
  gangs: {ns/g: "root.default; g 1/3 x 1000; priority 4"}
- id: kubernetes v1alpha1 with replicas of a group
  objects:
  - {apiVersion: scheduling.k8s.io/v1alpha1, kind: Workload, metadata: {name: w, namespace: ns}, spec: {
      podGroups: [{name: g, policy: {gang: {minCount: 1}}}]}}
  - {kind: Pod, metadata: {name: p0, namespace: ns}, spec: {workloadRef: {name: w, podGroup: g, podGroupReplicaKey: a},
      containers: [{resources: {requests: {cpu: 1}}}]}}
  - {kind: Pod, metadata: {name: p1, namespace: ns}, spec: {workloadRef: {name: w, podGroup: g, podGroupReplicaKey: b},
      containers: [{resources: {requests: {cpu: 1}}}]}}
  gangs: {ns/w/g/a: "root.default; w/g/a 1 x 1000", ns/w/g/b: "root.default; w/g/b 1 x 1000"}
- id: kubernetes composite of two levels
  objects:
  - {apiVersion: scheduling.k8s.io/v1alpha3, kind: CompositePodGroup, metadata: {name: top, namespace: ns}, spec: {
      schedulingPolicy: {gang: {minGroupCount: 2}}, schedulingConstraints: {topology: [{key: zone}]}}}
  - {apiVersion: scheduling.k8s.io/v1alpha3, kind: CompositePodGroup, metadata: {name: in, namespace: ns}, spec: {
      parentCompositePodGroupName: top, schedulingPolicy: {basic: {}}}}
  - {apiVersion: scheduling.k8s.io/v1alpha3, kind: PodGroup, metadata: {name: a, namespace: ns}, spec: {
      parentCompositePodGroupName: top, schedulingPolicy: {gang: {minCount: 2}}}}
  - {apiVersion: scheduling.k8s.io/v1alpha3, kind: PodGroup, metadata: {name: b, namespace: ns}, spec: {
      parentCompositePodGroupName: in, schedulingPolicy: {gang: {minCount: 1}}}}
  - {apiVersion: scheduling.k8s.io/v1alpha3, kind: PodGroup, metadata: {name: c, namespace: ns}, spec: {
      parentCompositePodGroupName: in, schedulingPolicy: {gang: {minCount: 5}}}}
  - {apiVersion: batch/v1, kind: Job, metadata: {name: a, namespace: ns}, spec: {parallelism: 2, template: {spec: {
      schedulingGroup: {podGroupName: a}, containers: [{resources: {requests: {cpu: 1}}}]}}}}
  - {apiVersion: batch/v1, kind: Job, metadata: {name: b, namespace: ns}, spec: {parallelism: 2, template: {spec: {
      schedulingGroup: {podGroupName: b}, containers: [{resources: {requests: {cpu: 3}}}]}}}}
  gangs: {ns/top: "root.default; a 2 x 1000, b 1/2 x 3000; top = 2 of a in near zone; in = 1 of b"}
  warns: ["only 0 of the 5 required pods exist"]
- id: coscheduling pod group
  objects:
  - {apiVersion: scheduling.x-k8s.io/v1alpha1, kind: PodGroup, metadata: {name: g, namespace: ns}, spec: {minMember: 2,
      scheduleTimeoutSeconds: 10}}
  - {kind: Pod, metadata: {name: p0, namespace: ns, labels: {scheduling.x-k8s.io/pod-group: g}}, spec: {priority: 6,
      containers: [{resources: {requests: {cpu: 1}}}]}}
  - {kind: Pod, metadata: {name: p1, namespace: ns, labels: {scheduling.x-k8s.io/pod-group: g}}, spec: {priority: 6,
      containers: [{resources: {requests: {cpu: 1}}}]}}
  gangs: {ns/g: "root.default; g 2 x 1000; priority 6"}
- id: ray cluster with autoscaling
  objects:
  - &ray {apiVersion: ray.io/v1, kind: RayCluster, metadata: {name: r, namespace: ns}, spec: {enableInTreeAutoscaling: true,
      headGroupSpec: {template: *one}, workerGroupSpecs: [
        {groupName: a, replicas: 2, minReplicas: 1, maxReplicas: 9, numOfHosts: 2, template: *one},
        {groupName: b, suspend: true, template: *one}]}}
  gangs: {ns/r: "root.default; headgroup 1 x 1500, a 2/4 x 1000"}
- id: ray cluster without autoscaling in a queue of kueue, beside pod groups that nobody manages
  objects:
  - {apiVersion: ray.io/v1, kind: RayCluster, metadata: {name: r, namespace: ns, labels: {kueue.x-k8s.io/queue-name: lq}},
      spec: {headGroupSpec: {template: *one}, workerGroupSpecs: [{groupName: a, replicas: 2, template: *one}]}}
  - {apiVersion: ray.io/v1, kind: RayCluster, metadata: {name: s, namespace: ns}, spec: {headGroupSpec: {template: *one}}}
  - *flavor
  - {apiVersion: kueue.x-k8s.io/v1beta2, kind: ClusterQueue, metadata: {name: a}, spec: {namespaceSelector: {}, resourceGroups: [
      {coveredResources: [memory], flavors: [{name: f, resources: [{name: memory, nominalQuota: 9}]}]}]}}
  - {apiVersion: kueue.x-k8s.io/v1beta2, kind: LocalQueue, metadata: {name: lq, namespace: ns}, spec: {clusterQueue: a}}
  gangs: {ns/r: "root.a; headgroup 1 x 1000, a 2 x 1000", ns/s: "root.unmanaged; headgroup 1 x 1000"}
  queues: {root: "", root.a: "max 0 9; deserved 9", root.unmanaged: ""}
  warns: ["queue root.a has no quota of cpu", "gangs that no queue manages are in root.unmanaged"]
- id: ray cluster whose pods run, in a queue of volcano
  objects:
  - {apiVersion: ray.io/v1, kind: RayCluster, metadata: {name: r, namespace: ns, labels: {volcano.sh/queue-name: q}},
      spec: {headGroupSpec: {template: *one}}}
  - {apiVersion: scheduling.volcano.sh/v1beta1, kind: Queue, metadata: {name: q}}
  - {kind: Pod, metadata: {name: p, namespace: ns, labels: {ray.io/cluster: r, ray.io/group: headgroup}}, spec: {
      nodeName: n1, containers: [{resources: {requests: {cpu: 1}}}]}, status: {phase: Running}}
  gangs: {}
  running: {ns/p: n1 root.q ns/r headgroup}
- id: kueue workload of a single pod
  objects:
  - {apiVersion: kueue.x-k8s.io/v1beta2, kind: ClusterQueue, metadata: {name: a}, spec: {namespaceSelector: {}}}
  - {apiVersion: kueue.x-k8s.io/v1beta2, kind: LocalQueue, metadata: {name: lq, namespace: ns}, spec: {clusterQueue: a}}
  - {apiVersion: kueue.x-k8s.io/v1beta2, kind: Workload, metadata: {name: w, namespace: ns, ownerReferences: [
      {kind: Pod, name: p}]}, spec: {queueName: lq, podSets: [{count: 1, template: *one}]}}
  - {kind: Pod, metadata: {name: p, namespace: ns}, spec: {nodeName: n2,
      containers: [{resources: {requests: {cpu: 1}}}]}, status: {phase: Running}}
  gangs: {}
  running: {ns/p: n2 root.a ns/w main}
- id: volcano tree that is not even
  objects:
  - {apiVersion: topology.volcano.sh/v1alpha1, kind: HyperNode, metadata: {name: a}, spec: {tier: 1, members: [
      {type: Node, selector: {exactMatch: {name: n1}}}]}}
  - {apiVersion: topology.volcano.sh/v1alpha1, kind: HyperNode, metadata: {name: b}, spec: {tier: 2, members: [
      {type: Node, selector: {exactMatch: {name: n2}}}, {type: Node, selector: {exactMatch: {name: gone}}}]}}
  gangs: {}
  labels: {n1: "tier-1=a tier-2=a", n2: "disk=ssd tier-2=b"}
  warns: ["skipping the member Node 'gone'"]
- id: elastic quotas of namespaces
  objects:
  - {apiVersion: scheduling.x-k8s.io/v1alpha1, kind: ElasticQuota, metadata: {name: q, namespace: ns}, spec: {
      min: {cpu: 2}, max: {cpu: 4}}}
  - {apiVersion: scheduling.x-k8s.io/v1alpha1, kind: ElasticQuota, metadata: {name: q, namespace: a.b}, spec: {
      min: {cpu: 1}}}
  - {apiVersion: scheduling.x-k8s.io/v1alpha1, kind: PodGroup, metadata: {name: g, namespace: ns}, spec: {minMember: 1}}
  - {kind: Pod, metadata: {name: p0, namespace: ns, labels: {scheduling.x-k8s.io/pod-group: g}}, spec: {
      containers: [{resources: {requests: {cpu: 1}}}]}}
  - {apiVersion: ray.io/v1, kind: RayCluster, metadata: {name: r, namespace: ns}, spec: {headGroupSpec: {template: *one}}}
  - {apiVersion: ray.io/v1, kind: RayCluster, metadata: {name: r, namespace: ot}, spec: {headGroupSpec: {template: *one}}}
  gangs: {ns/g: root.elastic.ns; g 1 x 1000, ns/r: root.elastic.ns; headgroup 1 x 1000,
    ot/r: root.default; headgroup 1 x 1000}
  queues: {root: "", root.default: "", root.elastic: max 3000, root.elastic.ns: max 4000; deserved 2000,
    root.elastic.a_b: deserved 1000}
- id: KAI queues with quotas, limits and weights, and a pod group
  objects:
  - {apiVersion: scheduling.run.ai/v2, kind: Queue, metadata: {name: dept}, spec: {displayName: Department, resources: {
      cpu: {quota: 0, limit: -1, overQuotaWeight: 1}, memory: {quota: -1, limit: -1, overQuotaWeight: 1},
      gpu: {limit: -1}}}}
  - {apiVersion: scheduling.run.ai/v2, kind: Queue, metadata: {name: team.a}, spec: {parentQueue: dept, priority: 90,
      preemptMinRuntime: 5m, reclaimMinRuntime: 1m, resources: {cpu: {quota: 2000, limit: 8000, overQuotaWeight: 3},
      memory: {quota: 1, limit: 2, overQuotaWeight: 1}, gpu: {quota: 0.5, limit: 1.5, overQuotaWeight: 2}}}}
  - {apiVersion: scheduling.run.ai/v2alpha2, kind: PodGroup, metadata: {name: g, namespace: ns}, spec: {queue: team.a,
      minMember: 2, priorityClassName: build}}
  - {apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: build}, value: 125}
  - {kind: Pod, metadata: {name: k0, namespace: ns, annotations: {pod-group-name: g}}, spec: &kai {
      schedulerName: kai-scheduler, containers: [{resources: {requests: {cpu: 1}}}]}}
  - {kind: Pod, metadata: {name: k1, namespace: ns, annotations: {pod-group-name: g}}, spec: *kai}
  - {kind: Pod, metadata: {name: k2, namespace: ns, annotations: {pod-group-name: g}}, spec: *kai}
  gangs: {ns/g: "root.dept.team_a; g 2/3 x 1000; priority 125"}
  queues: {root: "", root.dept: "", root.dept.team_a: "max 8000 2000000 1500; deserved 2000 1000000 500; weight 2; priority 90"}
  warns: ["overQuotaWeight differs by resource: using 2",
    "preemptMinRuntime is not modelled", "reclaimMinRuntime is not modelled", "a gang that is not preemptible"]
- id: KAI subgroups in a tree, each near itself
  objects:
  - {apiVersion: kai.scheduler/v1alpha1, kind: Topology, metadata: {name: net}, spec: {levels: [{nodeLabel: zone},
      {nodeLabel: rack}]}}
  - {apiVersion: scheduling.run.ai/v2alpha2, kind: PodGroup, metadata: {name: g, namespace: ns}, spec: {queue: q,
      minMember: 3, topologyConstraint: {topology: net, preferredTopologyLevel: zone}, subGroups: [
      {name: decode, topologyConstraint: {topology: net, requiredTopologyLevel: rack}},
      {name: leader, parent: decode, minMember: 1}, {name: workers, parent: decode, minMember: 1},
      {name: prefill, minMember: 1}]}}
  - {kind: Pod, metadata: {name: k0, namespace: ns, annotations: {pod-group-name: g},
      labels: {kai.scheduler/subgroup-name: leader}}, spec: *kai}
  - {kind: Pod, metadata: {name: k1, namespace: ns, annotations: {pod-group-name: g},
      labels: {kai.scheduler/subgroup-name: workers}}, spec: *kai}
  - {kind: Pod, metadata: {name: k2, namespace: ns, annotations: {pod-group-name: g},
      labels: {kai.scheduler/subgroup-name: workers}}, spec: *kai}
  - {kind: Pod, metadata: {name: k3, namespace: ns, annotations: {pod-group-name: g},
      labels: {kai.scheduler/subgroup-name: prefill}}, spec: *kai}
  gangs: {ns/g: "root.q; leader 1 x 1000, workers 1/2 x 1000, prefill 1 x 1000; near? zone; decode = 2 of leader workers near zone rack"}
  warns: ["assumes that queue 'q' has no limits"]
- id: KAI gang that runs, and one with too few pods in a subgroup
  objects:
  - {apiVersion: scheduling.run.ai/v2, kind: Queue, metadata: {name: q}, spec: {}}
  - {apiVersion: scheduling.run.ai/v2alpha2, kind: PodGroup, metadata: {name: g, namespace: ns}, spec: {queue: q,
      minMember: 1}}
  - {apiVersion: scheduling.run.ai/v2alpha2, kind: PodGroup, metadata: {name: h, namespace: ns}, spec: {queue: q,
      minMember: 2, subGroups: [{name: a, minMember: 2}]}}
  - {kind: Pod, metadata: {name: k0, namespace: ns, annotations: {pod-group-name: g}}, spec: {nodeName: n1,
      schedulerName: kai-scheduler, containers: [{resources: {requests: {cpu: 1}}}]}}
  - {kind: Pod, metadata: {name: k1, namespace: ns, annotations: {pod-group-name: h},
      labels: {kai.scheduler/subgroup-name: a}}, spec: *kai}
  - {kind: Pod, metadata: {name: k2, namespace: ns, annotations: {pod-group-name: h},
      labels: {kai.scheduler/subgroup-name: b}}, spec: *kai}
  gangs: {}
  running: {ns/k0: "n1 root.q ns/g g"}
  on_hold: {ns/h: short_of_pods}
  warns: ["subgroups (a)"]
- id: KAI subgroups of which one is enough
  objects:
  - {apiVersion: scheduling.run.ai/v2, kind: Queue, metadata: {name: q}, spec: {}}
  - {apiVersion: scheduling.run.ai/v2alpha2, kind: PodGroup, metadata: {name: g, namespace: ns}, spec: {queue: q,
      minSubGroup: 1, subGroups: [{name: a}, {name: b}, {name: c, minMember: 3}]}}
  - {kind: Pod, metadata: {name: k1, namespace: ns, annotations: {pod-group-name: g},
      labels: {kai.scheduler/subgroup-name: a}}, spec: *kai}
  - {kind: Pod, metadata: {name: k2, namespace: ns, annotations: {pod-group-name: g},
      labels: {kai.scheduler/subgroup-name: b}}, spec: *kai}
  gangs: {ns/g: "root.q; a 1 x 1000, b 1 x 1000; g-subgroups = 1 of a b"}
  warns: ["only 0 of the 3 required pods of subgroup c"]
