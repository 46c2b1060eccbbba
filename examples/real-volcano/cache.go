//go:build !v1_7

package main

import (
	"context"
	"log"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/record"
	"volcano.sh/apis/pkg/apis/scheduling/v1beta1"
	"volcano.sh/volcano/pkg/scheduler/api"
	"volcano.sh/volcano/pkg/scheduler/cache"
	"volcano.sh/volcano/pkg/scheduler/metrics"
)

// mock is never started. It is reused, because the goroutines of its work queues do not end.
var mock *cache.SchedulerCache

func init() {
	metrics.InitKubeSchedulerRelatedMetrics()
	mock = cache.NewCustomMockSchedulerCache("volcano", nil, nil, nil, nil, &record.FakeRecorder{})
	// A session writes the root queue through the client, and not through the cache.
	root := &v1beta1.Queue{ObjectMeta: metav1.ObjectMeta{Name: "root"}}
	if _, err := mock.VCClient().SchedulingV1beta1().Queues().Create(context.Background(), root, metav1.CreateOptions{}); err != nil {
		log.Fatal(err)
	}
}

func emptyCache() *cache.SchedulerCache {
	clear(mock.Nodes)
	clear(mock.Jobs)
	clear(mock.Queues)
	clear(mock.PriorityClasses)
	clear(mock.NamespaceCollection)
	mock.NodeList = nil
	return mock
}

func addNode(objects *cache.SchedulerCache, node *v1.Node) {
	if err := objects.AddOrUpdateNode(node); err != nil {
		log.Fatal(err)
	}
}

func (c observedCache) AddBindTask(binding *cache.BindContext) error {
	return c.seen.bind(binding.TaskInfo)
}

func (observedCache) UpdateJobStatus(job *api.JobInfo, _, _, _ bool) (*api.JobInfo, error) {
	return job, nil
}
