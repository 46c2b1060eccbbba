// Command inprocess runs kube-scheduler's unmodified scheduler package on a fake API client and a virtual clock.
// Backoffs then take no time, and each cluster gets a fresh scheduler with its own configuration. It opens no socket.
//
// It reads one request per line and writes one line with the node of each pod that is left ("" if pending).
package main

import (
	"context"
	"encoding/json"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"os/signal"
	"strconv"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"k8s.io/apiserver/pkg/util/feature"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes/fake"
	"k8s.io/client-go/kubernetes/scheme"
	clienttesting "k8s.io/client-go/testing"
	"k8s.io/client-go/tools/events"
	"k8s.io/klog/v2"
	"k8s.io/kubernetes/pkg/scheduler"
	"k8s.io/kubernetes/pkg/scheduler/apis/config"
	configscheme "k8s.io/kubernetes/pkg/scheduler/apis/config/scheme"
)

type request struct {
	Configuration json.RawMessage
	// The first batch exists before the scheduler starts. Each later one is created once the pods have settled.
	Batches [][]json.RawMessage
}

const (
	gates         = "GenericWorkload=true,TopologyAwareWorkloadScheduling=true,CompositePodGroup=true"
	cycleTime     = 100 * time.Millisecond
	batchInterval = 3 * time.Second
	longerBackoff = 40 * time.Second
)

func must[T any](value T, err error) T {
	utilruntime.Must(err)
	return value
}

// versioning gives each patched pod or group a new resourceVersion, without which the scheduler ignores the update.
type versioning struct{ clienttesting.ObjectTracker }

func (v versioning) Patch(gvr schema.GroupVersionResource, obj runtime.Object, ns string, _ ...metav1.PatchOptions) error {
	metadata := must(meta.Accessor(obj))
	metadata.SetResourceVersion(strconv.Itoa(must(strconv.Atoi(metadata.GetResourceVersion())) + 1))
	return v.ObjectTracker.Patch(gvr, obj, ns)
}

// newClient returns a fake client on which a Binding sets the pod's node, as it does on an API server.
func newClient() *fake.Clientset {
	client := fake.NewSimpleClientset()
	tracker := versioning{client.Tracker()}
	client.PrependReactor("patch", "*", clienttesting.ObjectReaction(tracker))
	client.PrependReactor("create", "pods", func(action clienttesting.Action) (bool, runtime.Object, error) {
		binding := action.(clienttesting.CreateAction).GetObject().(*v1.Binding)
		stored, err := tracker.Get(action.GetResource(), binding.Namespace, binding.Name)
		if err != nil {
			return true, nil, err
		}
		pod := stored.(*v1.Pod)
		pod.Spec.NodeName, pod.Status.NominatedNodeName = binding.Target.Name, ""
		return true, binding, tracker.Patch(action.GetResource(), pod, pod.Namespace)
	})
	return client
}

func create(client *fake.Clientset, batch []json.RawMessage) {
	for _, text := range batch {
		object := must(runtime.Decode(scheme.Codecs.UniversalDeserializer(), text))
		metadata := must(meta.Accessor(object))
		metadata.SetResourceVersion("1")
		metadata.SetUID(types.UID(metadata.GetNamespace() + "/" + metadata.GetName()))
		utilruntime.Must(client.Tracker().Add(object))
		time.Sleep(time.Microsecond)
	}
}

// settle waits until no pod has been bound or deleted for the given time.
func settle(ctx context.Context, client *fake.Clientset, quiet time.Duration) map[string]string {
	var before map[string]string
	for {
		nodes := map[string]string{}
		for _, pod := range must(client.CoreV1().Pods("").List(ctx, metav1.ListOptions{})).Items {
			nodes[pod.Namespace+"/"+pod.Name] = pod.Spec.NodeName
		}
		if maps.Equal(nodes, before) {
			return nodes
		}
		before = nodes
		time.Sleep(quiet)
	}
}

func run(input request) map[string]string {
	ctx, cancel := context.WithCancel(context.Background())
	decoded := must(runtime.Decode(configscheme.Codecs.UniversalDecoder(), input.Configuration))
	client := newClient()
	factory := informers.NewSharedInformerFactory(client, 0)
	recorder := func(string) events.EventRecorderLogger { return &events.FakeRecorder{} }
	profiles := scheduler.WithProfiles(decoded.(*config.KubeSchedulerConfiguration).Profiles...)
	sched := must(scheduler.New(ctx, client, factory, nil, recorder, profiles))
	factory.Start(ctx.Done())
	utilruntime.Must(sched.WaitForHandlersSync(ctx))
	synctest.Wait()
	create(client, input.Batches[0])
	sched.SchedulingQueue.Run(klog.Background())
	go func() {
		for ctx.Err() == nil {
			// Polling keeps a cycle from starting while a batch is half created.
			if len(sched.SchedulingQueue.PodsInActiveQ()) > 0 {
				sched.ScheduleOne(ctx)
			}
			time.Sleep(cycleTime)
		}
	}()
	time.Sleep(cycleTime / 2)
	for _, batch := range input.Batches[1:] {
		create(client, batch)
		// The spacing decides whose backoff ends first, so repeated runs show both sides of such races.
		settle(ctx, client, batchInterval+rand.N[time.Duration](6)*time.Second)
	}
	nodes := settle(ctx, client, longerBackoff)
	cancel()
	sched.SchedulingQueue.Close()
	time.Sleep(time.Minute) // lets the scheduler's goroutines end
	return nodes
}

func serve(t *testing.T) {
	in, out := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for {
		var input request
		err := in.Decode(&input)
		if err == io.EOF {
			return
		}
		utilruntime.Must(err)
		synctest.Test(t, func(*testing.T) { utilruntime.Must(out.Encode(run(input))) })
	}
}

func main() {
	utilruntime.Must(feature.DefaultMutableFeatureGate.Set(gates))
	utilruntime.ErrorHandlers = nil // their rate limiter compares with the real clock
	// The scheduler listens for this signal, and Go's signal loop has to start on the real clock.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGUSR2)
	// Go offers its virtual clock only to tests.
	matchAll := func(_, _ string) (bool, error) { return true, nil }
	testing.Main(matchAll, []testing.InternalTest{{Name: "serve", F: serve}}, nil, nil)
}
