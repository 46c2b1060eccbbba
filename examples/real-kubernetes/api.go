package main

import (
	"context"
	"errors"
	"maps"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/kubernetes/fake"
	"k8s.io/client-go/kubernetes/scheme"
	clienttesting "k8s.io/client-go/testing"
)

// watchBuffer holds the updates of one cycle, about two for each pod. A fake watch panics when it is full.
const watchBuffer = 4096

// fakeAPI stands in for the API server.
type fakeAPI struct {
	client         *fake.Clientset
	tracker        versioning
	bindsToFailure atomic.Int32
	failedBinds    atomic.Int32
}

// versioning gives each patched pod or group a new resourceVersion, without which the scheduler ignores the update.
type versioning struct{ clienttesting.ObjectTracker }

func (v versioning) Patch(gvr schema.GroupVersionResource, obj runtime.Object, ns string, _ ...metav1.PatchOptions) error {
	metadata := must(meta.Accessor(obj))
	metadata.SetResourceVersion(strconv.Itoa(must(strconv.Atoi(metadata.GetResourceVersion())) + 1))
	return v.ObjectTracker.Patch(gvr, obj, ns)
}

func newAPI() *fakeAPI {
	watch.DefaultChanSize = watchBuffer
	client := fake.NewSimpleClientset()
	api := &fakeAPI{client: client, tracker: versioning{client.Tracker()}}
	client.PrependReactor("patch", "*", clienttesting.ObjectReaction(api.tracker))
	client.PrependReactor("create", "pods", api.bind)
	return api
}

// bind sets the pod's node, as a Binding does on an API server.
func (api *fakeAPI) bind(action clienttesting.Action) (bool, runtime.Object, error) {
	if api.bindsToFailure.Add(-1) == 0 {
		api.failedBinds.Add(1)
		return true, nil, errors.New("this binding was chosen to fail")
	}
	binding := action.(clienttesting.CreateAction).GetObject().(*v1.Binding)
	stored, err := api.tracker.Get(action.GetResource(), binding.Namespace, binding.Name)
	if err != nil {
		return true, nil, err
	}
	pod := stored.(*v1.Pod)
	pod.Spec.NodeName = binding.Target.Name
	pod.Status.NominatedNodeName = ""
	return true, binding, api.tracker.Patch(action.GetResource(), pod, pod.Namespace)
}

func (api *fakeAPI) apply(changes request) {
	api.client.ClearActions() // the fake client would keep every call
	if changes.FailBind > 0 {
		api.bindsToFailure.Store(changes.FailBind)
	}
	for _, text := range changes.Create {
		object := must(runtime.Decode(scheme.Codecs.UniversalDeserializer(), text))
		metadata := must(meta.Accessor(object))
		metadata.SetResourceVersion("1")
		metadata.SetUID(types.UID(fullName(metadata)))
		utilruntime.Must(api.tracker.Add(object))
		time.Sleep(time.Microsecond) // the queue orders by the time of arrival
	}
	for _, pod := range changes.Delete {
		namespace, name, _ := strings.Cut(pod, "/")
		utilruntime.Must(api.client.CoreV1().Pods(namespace).Delete(context.Background(), name, metav1.DeleteOptions{}))
	}
}

// settle waits until no pod has been bound or deleted, and no binding has failed, for the given time.
func (api *fakeAPI) settle(quiet time.Duration) reply {
	before := api.state()
	for {
		time.Sleep(quiet)
		after := api.state()
		if maps.Equal(after.Nodes, before.Nodes) && after.FailedBinds == before.FailedBinds {
			return after
		}
		before = after
	}
}

func (api *fakeAPI) state() reply {
	ctx := context.Background()
	state := reply{Nodes: map[string]string{}, Conditions: map[string]string{}, FailedBinds: api.failedBinds.Load()}
	for _, pod := range must(api.client.CoreV1().Pods("").List(ctx, metav1.ListOptions{})).Items {
		state.Nodes[fullName(&pod)] = pod.Spec.NodeName
	}
	for _, group := range must(api.client.SchedulingV1beta1().PodGroups("").List(ctx, metav1.ListOptions{})).Items {
		if condition := meta.FindStatusCondition(group.Status.Conditions, "PodGroupInitiallyScheduled"); condition != nil {
			state.Conditions[fullName(&group)] = condition.Reason
		}
	}
	return state
}

func fullName(object metav1.Object) string {
	return object.GetNamespace() + "/" + object.GetName()
}
