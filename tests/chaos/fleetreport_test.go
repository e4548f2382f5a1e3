//go:build linux

package chaos

import (
	"fmt"
	"math"
	"strconv"
	"text/tabwriter"
	"time"

	"herald/loadtest/capacity"
	"herald/loadtest/measure"
)

// fleetUsage is what a fleet has used so far, or per second.
type fleetUsage struct {
	connections []float64 // of each node
	nodeMemory  float64   // resident, the mean
	redisMemory float64   // used_memory of all shards
	nodeCPU     float64   // of all nodes
	redisCPU    float64   // of all shards
	delivered   float64
}

func (f *fleet) usage() fleetUsage {
	u := fleetUsage{connections: f.connections()}

	for _, g := range f.nodes {
		u.nodeMemory += g.Metric("process_resident_memory_bytes") / float64(len(f.nodes))
		u.nodeCPU += g.Metric("process_cpu_seconds_total")
		u.delivered += g.Metric("herald_messages_delivered_total")
	}

	for _, shard := range f.redis.Primaries {
		info := shard.Client().InfoMap(f.t.Context(), "memory", "cpu")
		field := func(section, name string) float64 {
			value, err := strconv.ParseFloat(info.Item(section, name), 64)
			if err != nil {
				f.t.Fatalf("%s of INFO: %v, %v", name, info.Err(), err)
			}

			return value
		}

		u.redisMemory += field("Memory", "used_memory")
		u.redisCPU += field("CPU", "used_cpu_user") + field("CPU", "used_cpu_sys")
	}

	return u
}

// measureFor returns the CPU times and the deliveries per second, and the memory at the end.
func (f *fleet) measureFor(d time.Duration) fleetUsage {
	began := time.Now()
	before := f.usage()
	time.Sleep(d)

	took := time.Since(began).Seconds()
	u := f.usage()
	u.nodeCPU = (u.nodeCPU - before.nodeCPU) / took
	u.redisCPU = (u.redisCPU - before.redisCPU) / took
	u.delivered = (u.delivered - before.delivered) / took

	return u
}

// predict returns what "loadtest plan" expects of the fleet, with the data that it has at the end.
func (f *fleet) predict(result tally, steady fleetUsage) capacity.Need {
	costs, err := capacity.Measured()
	if err != nil {
		f.t.Fatal(err)
	}

	const message = 90 // the mean of forms with their padding

	rate := max(1, steady.delivered)
	load := capacity.Load{
		Users:          f.size.connections,
		Publishes:      rate,
		Message:        message,
		Stored:         int(math.Round(float64(result.Notifications) / float64(f.size.connections))),
		Keyed:          1,
		IdempotencyTTL: seconds(float64(result.Requests) / rate),
	}

	return costs.On(load, "user", f.size.nodes, len(f.redis.Primaries))
}

func (f *fleet) report(result tally, steady, end fleetUsage) {
	need := f.predict(result, steady)
	found := result.Violations

	w := tabwriter.NewWriter(f.t.Output(), 0, 0, 2, ' ', 0)
	defer w.Flush()

	fmt.Fprintf(w, "connections at the end\t%v\n", end.connections)
	fmt.Fprintf(w, "notifications\t%d, of which %d were delivered by a resume\n", result.Notifications, result.Replayed)
	fmt.Fprintf(w, "reconnects\t%d, and %d rejected attempts\n", result.Reconnects, result.Rejected)
	fmt.Fprintf(w, "lost\t%d\n", found[ruleLost]+found[ruleSplit]+found[ruleGap])
	fmt.Fprintf(w, "repeated\t%d\n", found[ruleTwice])
	fmt.Fprintf(w, "reordered\t%d\n", found[ruleOrder]+found[ruleChain])

	compare := func(name string, unit measure.Unit, measured, planned float64) {
		fmt.Fprintf(w, "%s\t%s\t%s\n", name, unit.Format(measured), unit.Format(planned))
	}

	fmt.Fprintf(w, "\nat %.0f notifications a second\tmeasured\tloadtest plan\n", steady.delivered)
	compare("CPU of all nodes, before the restarts", measure.Cores, steady.nodeCPU, need.GatewayCPU)
	compare("CPU of all shards, before the restarts", measure.Cores, steady.redisCPU, need.RedisCPU)
	compare("memory of a node, before the restarts", measure.Bytes, steady.nodeMemory, need.GatewayRAM)
	compare("memory of a node, at the end", measure.Bytes, end.nodeMemory, need.GatewayRAM)
	compare("memory of all shards, at the end", measure.Bytes, end.redisMemory, need.RedisRAM)
}
