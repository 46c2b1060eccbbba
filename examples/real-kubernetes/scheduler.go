package main

import (
	"context"
	"testing/synctest"
	"time"

	"k8s.io/apimachinery/pkg/runtime"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/events"
	"k8s.io/klog/v2"
	"k8s.io/kubernetes/pkg/scheduler"
	"k8s.io/kubernetes/pkg/scheduler/apis/config"
	configscheme "k8s.io/kubernetes/pkg/scheduler/apis/config/scheme"
)

// cycleTime is much shorter than a backoff, and much longer than the creation of a request's objects.
const cycleTime = 100 * time.Millisecond

// startScheduler returns the function that stops it.
func startScheduler(client kubernetes.Interface, configuration []byte) func() {
	ctx, cancel := context.WithCancel(context.Background())
	decoded := must(runtime.Decode(configscheme.Codecs.UniversalDecoder(), configuration))
	factory := informers.NewSharedInformerFactory(client, 0)
	recorder := func(string) events.EventRecorderLogger { return &events.FakeRecorder{} }
	profiles := scheduler.WithProfiles(decoded.(*config.KubeSchedulerConfiguration).Profiles...)
	sched := must(scheduler.New(ctx, client, factory, nil, recorder, profiles))
	factory.Start(ctx.Done())
	utilruntime.Must(sched.WaitForHandlersSync(ctx))
	synctest.Wait()
	sched.SchedulingQueue.Run(klog.Background())
	go func() {
		for ctx.Err() == nil {
			// Polling keeps a cycle from starting while a request is half applied.
			if len(sched.SchedulingQueue.PodsInActiveQ()) > 0 {
				sched.ScheduleOne(ctx)
			}
			time.Sleep(cycleTime)
		}
	}()
	time.Sleep(cycleTime / 2)
	return func() {
		cancel()
		sched.SchedulingQueue.Close()
		time.Sleep(time.Minute) // lets the scheduler's goroutines end
	}
}
