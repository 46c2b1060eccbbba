// A first-fit scheduler, and its driver for the spec `gang`.
package main

import (
	"encoding/json"
	"fmt"
	"io"
	"log"
	"os"
)

type parameters struct{ Size, Nodes, Capacity, Quota int }

type scheduler struct {
	parameters
	queue []string         // the gangs in order of arrival
	slots map[string][]int // the node of each slot, for the gangs that have not ended
	used  []int
	total int
}

func (s *scheduler) add(gang string) {
	s.queue = append(s.queue, gang)
	s.slots[gang] = []int{}
}

func (s *scheduler) remove(gang string) {
	for _, node := range s.slots[gang] {
		s.used[node]--
		s.total--
	}
	delete(s.slots, gang)
}

// cycle reserves what fits, and returns its steps.
func (s *scheduler) cycle() (steps [][]string) {
	for _, gang := range s.queue {
		for node := range s.used {
			for s.slots[gang] != nil && len(s.slots[gang]) < s.Size && s.used[node] < s.Capacity && s.total < s.Quota {
				s.slots[gang] = append(s.slots[gang], node)
				s.used[node]++
				s.total++
				steps = append(steps, []string{"allocate", gang, fmt.Sprint("node", node+1)})
			}
		}
	}
	return steps
}

type request struct {
	Start     *parameters
	Action    string
	Arguments []string
}

func (s *scheduler) answer(r request) map[string]any {
	switch {
	case r.Start != nil:
		*s = scheduler{parameters: *r.Start, slots: map[string][]int{}, used: make([]int, r.Start.Nodes)}
		return map[string]any{
			"inputs": []string{"submit", "replace", "finish", "timeout"},
			"urgent": []string{"allocate"},
		}
	case r.Action == "submit":
		s.add(r.Arguments[0])
	case r.Action == "finish" || r.Action == "timeout":
		s.remove(r.Arguments[0])
	}
	return map[string]any{"steps": s.cycle()}
}

func main() {
	in, out := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	var s scheduler
	for {
		var r request
		if err := in.Decode(&r); err == io.EOF {
			return
		} else if err != nil {
			log.Fatal(err)
		}
		if err := out.Encode(s.answer(r)); err != nil {
			log.Fatal(err)
		}
	}
}
