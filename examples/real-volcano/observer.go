package main

import (
	"errors"

	"volcano.sh/volcano/pkg/scheduler/api"
	"volcano.sh/volcano/pkg/scheduler/cache"
	"volcano.sh/volcano/pkg/scheduler/framework"
)

// step is what an action did to a pod: try, allocate, pipeline, deallocate, bind, fail_bind or evict.
type step struct {
	Action string `json:"action"`
	Kind   string `json:"kind"`
	Pod    string `json:"pod"`
	Node   string `json:"node"`
}

// observer is an ordinary plugin that decides nothing. It comes first, so it sees every task that is tried.
type observer struct {
	action         string
	steps          []step
	bindsToFailure int
}

func (*observer) Name() string { return "observer" }

func (o *observer) OnSessionOpen(session *framework.Session) {
	session.AddAllocatableFn(o.Name(), func(_ *api.QueueInfo, task *api.TaskInfo) bool {
		o.note("try", task)
		return true
	})
	session.AddEventHandler(&framework.EventHandler{
		AllocateFunc: func(event *framework.Event) {
			if event.Task.Status == api.Pipelined {
				o.note("pipeline", event.Task)
			} else {
				o.note("allocate", event.Task)
			}
		},
		DeallocateFunc: func(event *framework.Event) { o.note("deallocate", event.Task) },
	})
}

func (*observer) OnSessionClose(*framework.Session) {}

func (o *observer) note(kind string, task *api.TaskInfo) {
	o.steps = append(o.steps, step{Action: o.action, Kind: kind, Pod: task.Name, Node: task.NodeName})
}

func (o *observer) bind(task *api.TaskInfo) error {
	o.bindsToFailure--
	if o.bindsToFailure == 0 {
		o.note("fail_bind", task)
		return errors.New("this binding was chosen to fail")
	}
	o.note("bind", task)
	return nil
}

// observedCache is Volcano's cache, except that what it would send to the API server goes to the observer.
type observedCache struct {
	*cache.SchedulerCache
	seen *observer
}

func (c observedCache) Evict(task *api.TaskInfo, _ string) error {
	c.seen.note("evict", task)
	return nil
}

func (observedCache) UpdateQueueStatus(*api.QueueInfo) error { return nil }
