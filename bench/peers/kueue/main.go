// Command kueue-peer runs Kueue's core controllers and scheduler on the objects of an API server until nothing
// changes, prints every admission and eviction as JSON, and exits. It opens no port.
//
// Kueue's cycles race with its controllers. By default the controllers catch up after every cycle, so the answer does
// not depend on the load of the machine. With -free-running, the scheduler uses its own loop and timers.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"os"
	"sync/atomic"
	"time"
	_ "unsafe" // for go:linkname

	"github.com/go-logr/logr"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/tools/record"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/metrics"
	"sigs.k8s.io/controller-runtime/pkg/metrics/server"
	config "sigs.k8s.io/kueue/apis/config/v1beta2"
	kueue "sigs.k8s.io/kueue/apis/kueue/v1beta2"
	"sigs.k8s.io/kueue/pkg/cache/queue"
	quota "sigs.k8s.io/kueue/pkg/cache/scheduler"
	"sigs.k8s.io/kueue/pkg/controller/core"
	"sigs.k8s.io/kueue/pkg/controller/core/indexer"
	"sigs.k8s.io/kueue/pkg/controller/tas"
	tasindexer "sigs.k8s.io/kueue/pkg/controller/tas/indexer"
	"sigs.k8s.io/kueue/pkg/scheduler"
	"sigs.k8s.io/kueue/pkg/scheduler/preemption/expectations"
	"sigs.k8s.io/kueue/pkg/util/wait"
	"sigs.k8s.io/kueue/pkg/webhooks"
	"sigs.k8s.io/kueue/pkg/workload"
)

const (
	idleCycles = 8  // enough for a head to try all of its flavors
	maxRounds  = 12 // of evictions; more are taken as a preemption loop
)

//go:linkname runCycle sigs.k8s.io/kueue/pkg/scheduler.(*Scheduler).schedule
func runCycle(*scheduler.Scheduler, context.Context) wait.SpeedSignal

//go:linkname retryInadmissible sigs.k8s.io/kueue/pkg/cache/queue.requeueWorkloadsCQ
func retryInadmissible(context.Context, *queue.Manager, kueue.ClusterQueueReference) int

var (
	ctx         = context.Background()
	freeRunning = flag.Bool("free-running", false, "use the scheduler's own loop and timers")
	settings    = flag.String("configuration", "{}", "Kueue's Configuration, as JSON")
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

// Timestamps have whole seconds, and Kueue breaks ties by random UIDs. This clock and backdate avoid ties.
type tickingClock struct {
	clock.RealClock
	ticks atomic.Int64
}

func (c *tickingClock) Now() time.Time {
	return time.Now().Add(time.Duration(c.ticks.Add(1)) * time.Second)
}

func backdate(object any) (any, error) {
	if w, ok := object.(*kueue.Workload); ok && w.Annotations["created"] != "" {
		w.CreationTimestamp = metav1.NewTime(must(time.Parse(time.RFC3339, w.Annotations["created"])))
	}
	return object, nil
}

type peer struct {
	manager   ctrl.Manager
	quota     *quota.Cache
	queues    *queue.Manager
	scheduler *scheduler.Scheduler
	workloads []kueue.Workload
	evicted   map[workload.Reference]string
	phases    map[string]string
	history   []string
}

func start(kubeconfig string) *peer {
	var cfg config.Configuration
	check(json.Unmarshal([]byte(*settings), &cfg))
	check(kueue.AddToScheme(scheme.Scheme))
	ctrl.SetLogger(logr.Discard())
	rest := must(clientcmd.RESTConfigFromKubeConfig(must(os.ReadFile(kubeconfig))))
	rest.QPS = -1
	manager := must(ctrl.NewManager(rest, ctrl.Options{
		Metrics: server.Options{BindAddress: "0"},
		Cache:   cache.Options{DefaultTransform: backdate},
	}))
	client, expected, requeuer := manager.GetClient(), expectations.New(), queue.NewRequeuer()
	p := &peer{manager: manager, evicted: map[workload.Reference]string{}, phases: map[string]string{}}
	p.quota = quota.New(client, quota.WithFairSharing(cfg.FairSharing != nil))
	p.queues = queue.NewManager(client, p.quota, requeuer, queue.WithPreemptionExpectations(expected))
	p.scheduler = scheduler.New(p.queues, p.quota, client, &record.FakeRecorder{},
		scheduler.WithFairSharing(cfg.FairSharing),
		scheduler.WithPreemptionExpectations(expected),
		scheduler.WithClock(nil, &tickingClock{}))
	check(indexer.Setup(ctx, manager.GetFieldIndexer()))
	check(tasindexer.SetupIndexes(ctx, manager.GetFieldIndexer()))
	must(core.SetupControllers(manager, p.queues, p.quota, &cfg, nil, expected, nil))
	must(tas.SetupControllers(manager, p.queues, p.quota, &cfg, nil))
	if *freeRunning {
		check(manager.Add(requeuer))
	}
	go func() { check(manager.Start(ctx)) }()
	<-manager.Elected()
	return p
}

// load applies the validation of Kueue's webhooks and waits until the controllers have seen every object.
func (p *peer) load() {
	for previous := -1.0; ; time.Sleep(250 * time.Millisecond) {
		var queues kueue.ClusterQueueList
		var flavors kueue.ResourceFlavorList
		check(p.manager.GetClient().List(ctx, &queues))
		check(p.manager.GetClient().List(ctx, &flavors))
		ready := len(must(p.quota.Snapshot(ctx)).ResourceFlavors) == len(flavors.Items)
		for _, q := range queues.Items {
			check(webhooks.ValidateClusterQueue(&q).ToAggregate())
			ready = ready && len(q.Status.Conditions) > 0
		}
		for _, f := range flavors.Items {
			check(webhooks.ValidateResourceFlavor(&f).ToAggregate())
		}
		sums := map[string]float64{}
		for _, family := range must(metrics.Registry.Gather()) {
			for _, m := range family.Metric {
				sums[family.GetName()] += m.GetGauge().GetValue() + m.GetCounter().GetValue()
			}
		}
		done := sums["controller_runtime_reconcile_total"]
		if ready && done == previous && sums["controller_runtime_active_workers"] == 0 {
			break
		}
		previous = done
	}
	p.sync()
	for _, w := range p.workloads {
		check(webhooks.ValidateWorkload(&w, nil).ToAggregate())
	}
}

// sync waits until Kueue's caches and the API server agree on every Workload, and returns a summary of the state.
func (p *peer) sync() string {
	for ; ; time.Sleep(40 * time.Millisecond) {
		versions := map[workload.Reference]string{}
		for name, q := range must(p.quota.Snapshot(ctx)).ClusterQueues() {
			for key, info := range q.Workloads {
				versions[key] = info.Obj.ResourceVersion
			}
			for _, info := range p.queues.PendingWorkloadsInfo(name) {
				versions[workload.Key(info.Obj)] = info.Obj.ResourceVersion
			}
		}
		var list kueue.WorkloadList
		check(p.manager.GetAPIReader().List(ctx, &list))
		state, agree := "", true
		for _, w := range list.Items {
			version, known := versions[workload.Key(&w)]
			reserved := workload.HasQuotaReservation(&w)
			agree = agree && (*freeRunning || !known || version == w.ResourceVersion)
			// Kueue may drop a deactivated Workload from its cache before the reservation is removed.
			agree = agree && (!workload.IsActive(&w) || p.quota.IsAdded(p.info(&w)) == reserved)
			state += fmt.Sprint(reserved, workload.IsEvicted(&w))
		}
		if agree {
			p.workloads = list.Items
			p.note()
			return state
		}
	}
}

// note adds the admissions and evictions since the last call to the history.
func (p *peer) note() {
	for _, w := range p.workloads {
		phase := ""
		if workload.HasQuotaReservation(&w) {
			phase = "admitted"
			if workload.IsEvicted(&w) {
				phase = "evicted: " + evictionReason(&w)
			}
		}
		if phase != "" && phase != p.phases[w.Name] {
			p.history = append(p.history, w.Name+" "+phase)
		}
		p.phases[w.Name] = phase
	}
}

func evictionReason(w *kueue.Workload) string {
	if cause := meta.FindStatusCondition(w.Status.Conditions, kueue.WorkloadPreempted); cause != nil {
		return cause.Reason
	}
	return meta.FindStatusCondition(w.Status.Conditions, kueue.WorkloadEvicted).Reason
}

func (p *peer) info(w *kueue.Workload) workload.Info {
	info := *workload.NewInfo(w)
	if info.ClusterQueue == "" {
		info.ClusterQueue, _ = p.queues.ClusterQueueForWorkload(w)
	}
	return info
}

func (p *peer) queued() (count int) {
	for name, waiting := range p.queues.Dump() {
		if p.quota.ClusterQueueActive(name) {
			count += len(waiting)
		}
	}
	return count
}

// schedule runs cycles until they change nothing.
func (p *peer) schedule() {
	for idle, previous := 0, ""; idle < idleCycles; idle++ {
		state := ""
		if *freeRunning {
			time.Sleep(400 * time.Millisecond)
			state = p.sync()
		} else if p.queued() > 0 {
			runCycle(p.scheduler, ctx)
			state = fmt.Sprint(p.sync(), p.queued())
		}
		if state != previous {
			idle, previous = 0, state
		}
	}
}

// release does what a job controller does once the pods of an evicted Workload are gone.
// It returns the ClusterQueues that may use the freed quota.
func (p *peer) release() (affected []kueue.ClusterQueueReference) {
	snapshot := must(p.quota.Snapshot(ctx))
	for _, w := range p.workloads {
		if !workload.IsEvicted(&w) || !workload.HasQuotaReservation(&w) {
			continue
		}
		if _, again := p.evicted[workload.Key(&w)]; !again {
			p.evicted[workload.Key(&w)] = evictionReason(&w)
		}
		affected = append(affected, w.Status.Admission.ClusterQueue)
		if q := snapshot.ClusterQueue(w.Status.Admission.ClusterQueue); q != nil && q.HasParent() {
			for _, other := range q.Parent().Root().SubtreeClusterQueues() {
				affected = append(affected, other.Name)
			}
		}
		workload.UnsetQuotaReservationWithCondition(&w, "Pending", "evicted", time.Now())
		check(p.manager.GetClient().Status().Update(ctx, &w))
	}
	p.sync()
	return affected
}

func main() {
	flag.Parse()
	p := start(flag.Arg(0))
	p.load()
	p.release()
	if *freeRunning {
		check(p.scheduler.Start(ctx))
	}
	p.schedule()
	round := 0
	for ; round < maxRounds; round++ {
		affected := p.release()
		if len(affected) == 0 {
			break
		}
		p.schedule()
		if !*freeRunning { // Kueue's timer does this one second after the release
			for _, name := range affected {
				retryInadmissible(ctx, p.queues, name)
			}
			p.schedule()
		}
	}
	answer := map[string]any{"workloads": p.workloads, "evicted": p.evicted, "history": p.history, "settled": round < maxRounds}
	check(json.NewEncoder(os.Stdout).Encode(answer))
}
