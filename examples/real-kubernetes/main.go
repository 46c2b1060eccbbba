// Command real-kubernetes runs kube-scheduler's unmodified scheduler package on a fake API client and a virtual clock.
// Backoffs then take no time. It opens no socket.
//
// It answers each line of JSON, a request, with the state of the cluster once the pods have settled.
package main

import (
	"encoding/json"
	"io"
	"os"
	"os/signal"
	"runtime"
	"runtime/debug"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"k8s.io/apiserver/pkg/util/feature"
)

const gates = "GenericWorkload=true,TopologyAwareWorkloadScheduling=true,CompositePodGroup=true"

type request struct {
	// Configuration is a KubeSchedulerConfiguration. It starts a new scheduler on an empty cluster.
	Configuration json.RawMessage
	Create        []json.RawMessage
	// Delete has pods, as namespace/name.
	Delete []string
	// FailBind makes the n-th binding from now on fail, counting from 1.
	FailBind int32
	// The pods have settled when none was bound or deleted for this long.
	QuietSeconds int
}

type reply struct {
	// Nodes has the node of each pod by namespace/name, or "" if it is pending.
	Nodes map[string]string `json:"nodes"`
	// Conditions has the reason of PodGroupInitiallyScheduled by namespace/name.
	Conditions  map[string]string `json:"conditions"`
	FailedBinds int32             `json:"failedBinds"`
}

var (
	requests = json.NewDecoder(os.Stdin)
	replies  = json.NewEncoder(os.Stdout)
)

func must[T any](value T, err error) T {
	utilruntime.Must(err)
	return value
}

// read returns the next request, and ends the program if there is none.
func read() request {
	var next request
	err := requests.Decode(&next)
	if err == io.EOF {
		os.Exit(0)
	}
	return must(next, err)
}

// serveCluster answers requests, and returns the one that starts another cluster.
func serveCluster(next request) request {
	api := newAPI()
	stop := startScheduler(api.client, next.Configuration)
	defer stop()
	for {
		api.apply(next)
		utilruntime.Must(replies.Encode(api.settle(time.Duration(next.QuietSeconds) * time.Second)))
		if next = read(); next.Configuration != nil {
			return next
		}
	}
}

func serve(t *testing.T) {
	next := read()
	for {
		synctest.Test(t, func(*testing.T) { next = serveCluster(next) })
	}
}

func main() {
	// The heap is small and the goroutines mostly take turns, so these two settings save much CPU time.
	runtime.GOMAXPROCS(1)
	debug.SetGCPercent(800)
	utilruntime.Must(feature.DefaultMutableFeatureGate.Set(gates))
	utilruntime.ErrorHandlers = nil // their rate limiter compares with the real clock
	// The scheduler listens for this signal, and Go's signal loop has to start on the real clock.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGUSR2)
	// Go offers its virtual clock only to tests.
	matchAll := func(_, _ string) (bool, error) { return true, nil }
	testing.Main(matchAll, []testing.InternalTest{{Name: "serve", F: serve}}, nil, nil)
}
