// A first-fit gang scheduler for `gangproof --policy exec:COMMAND`.
// It reads a cluster from standard input and prints a placement.
package main

import (
	"encoding/json"
	"log"
	"maps"
	"os"
	"strings"
)

type Resources map[string]int64

type Node struct {
	Name               string
	Capacity, Occupied Resources
	Labels             map[string]string
	Taints             []struct{ Effect string }
	Schedulable        bool
}

type Queue struct {
	Name            string
	Maximum         Resources
	MaxApplications *int `json:"max_applications"`
	Children        []Queue
}

type TaskGroup struct {
	Name        string
	MinMember   int       `json:"min_member"`
	MinResource Resources `json:"min_resource"`
	Constraints struct {
		NodeSelector  []struct{ Key, Value string } `json:"node_selector"`
		AffinityTerms []any                         `json:"affinity_terms"`
	}
}

type Pod struct {
	Application string    `json:"application"`
	TaskGroup   string    `json:"task_group"`
	Node        string    `json:"node"`
	Count       int       `json:"count"`
	Queue       string    `json:"queue"`
	Resources   Resources `json:"resources"`
}

type Cluster struct {
	Nodes        []Node
	Queues       Queue
	Running      []Pod
	Applications []struct {
		Name, Queue string
		TaskGroups  []TaskGroup `json:"task_groups"`
	}
}

// usage adds up one resource of the pods that match.
func usage(pods []Pod, name string, match func(Pod) bool) (sum int64) {
	for _, pod := range pods {
		if match(pod) {
			sum += pod.Resources[name]
		}
	}
	return sum
}

// fitsNode is cautious: it avoids all tainted nodes, and places no pod with node affinity.
func fitsNode(node Node, group TaskGroup, pod Pod, bound []Pod) bool {
	for _, label := range group.Constraints.NodeSelector {
		if value, ok := node.Labels[label.Key]; !ok || value != label.Value {
			return false
		}
	}
	for name, amount := range pod.Resources {
		capacity, listed := node.Capacity[name]
		used := node.Occupied[name] + usage(bound, name, func(p Pod) bool { return p.Node == node.Name })
		if amount > 0 && (listed || name != "pods") && used+amount > capacity {
			return false
		}
	}
	return node.Schedulable && len(node.Taints) == 0 && len(group.Constraints.AffinityTerms) == 0
}

// fitsQueues checks the limits of every queue from the root to the leaf.
func fitsQueues(queue Queue, leaf string, pods []Pod) bool {
	inside := func(p Pod) bool { return strings.HasPrefix(p.Queue+".", queue.Name+".") }
	if !inside(Pod{Queue: leaf}) {
		return true
	}
	for name, maximum := range queue.Maximum {
		if usage(pods, name, inside) > maximum {
			return false
		}
	}
	gangs := map[string]bool{}
	for _, pod := range pods {
		if inside(pod) {
			gangs[pod.Application] = true
		}
	}
	for _, child := range queue.Children {
		if !fitsQueues(child, leaf, pods) {
			return false
		}
	}
	return queue.MaxApplications == nil || len(gangs) <= *queue.MaxApplications
}

func main() {
	var cluster Cluster
	if err := json.NewDecoder(os.Stdin).Decode(&cluster); err != nil {
		log.Fatal(err)
	}
	bound := cluster.Running
	for _, gang := range cluster.Applications {
		trial, wanted := bound, len(bound)
		for _, group := range gang.TaskGroups {
			pod := Pod{gang.Name, group.Name, "", 1, gang.Queue, maps.Clone(group.MinResource)}
			pod.Resources["pods"] = 1
			wanted += group.MinMember
			for _, node := range cluster.Nodes {
				for len(trial) < wanted && fitsNode(node, group, pod, trial) {
					pod.Node = node.Name
					trial = append(trial, pod)
				}
			}
			if len(trial) < wanted {
				break
			}
		}
		if len(trial) == wanted && fitsQueues(cluster.Queues, gang.Queue, trial) {
			bound = trial
		}
	}
	json.NewEncoder(os.Stdout).Encode(map[string][]Pod{"placements": bound[len(cluster.Running):]})
}
