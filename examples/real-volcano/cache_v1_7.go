//go:build v1_7

package main

import (
	v1 "k8s.io/api/core/v1"
	schedulingv1 "k8s.io/api/scheduling/v1"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/kubernetes/fake"
	"k8s.io/client-go/tools/record"
	"volcano.sh/volcano/cmd/scheduler/app/options"
	"volcano.sh/volcano/pkg/scheduler/api"
	"volcano.sh/volcano/pkg/scheduler/cache"
	"volcano.sh/volcano/pkg/scheduler/util"
)

// This release has no mock cache, so the fake client is supplied here.
var (
	client  = fake.NewSimpleClientset()
	factory = informers.NewSharedInformerFactory(client, 0)
)

func init() {
	options.ServerOpts = &options.ServerOption{PercentageOfNodesToFind: 100}
}

func emptyCache() *cache.SchedulerCache {
	return &cache.SchedulerCache{
		Nodes:               map[string]*api.NodeInfo{},
		Jobs:                map[api.JobID]*api.JobInfo{},
		Queues:              map[api.QueueID]*api.QueueInfo{},
		PriorityClasses:     map[string]*schedulingv1.PriorityClass{},
		NamespaceCollection: map[string]*api.NamespaceCollection{},
		VolumeBinder:        &util.FakeVolumeBinder{},
		Recorder:            &record.FakeRecorder{},
	}
}

func addNode(objects *cache.SchedulerCache, node *v1.Node) { objects.AddNode(node) }

func (c observedCache) AddBindTask(task *api.TaskInfo) error { return c.seen.bind(task) }

func (observedCache) Client() kubernetes.Interface { return client }

func (observedCache) SharedInformerFactory() informers.SharedInformerFactory { return factory }

func (observedCache) UpdateJobStatus(job *api.JobInfo, _ bool) (*api.JobInfo, error) { return job, nil }
