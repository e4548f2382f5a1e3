//go:build linux

package main

import (
	"bytes"
	"testing"

	"herald/loadtest/measure"
	"herald/loadtest/scenario"
)

func TestShardsTable(t *testing.T) {
	result := func(name string, gateway, redis float64, rates ...float64) measure.Result {
		var runs []*measure.Run
		for _, rate := range rates {
			run := &measure.Run{}
			run.Add(scenario.Rate, measure.PerSecond, rate)
			run.Add(scenario.CPUPerMessage, measure.Seconds, gateway*micro)
			run.Add(scenario.RedisPerMsg, measure.Seconds, redis*micro)
			run.Add(scenario.RedisCPU, measure.Cores, rate*redis*micro)
			runs = append(runs, run)
		}
		return measure.NewResult("", name, nil, runs, 0)
	}
	one, six := result("one server", 40, 50, 2000, 1000, 2100), result("6 shards", 80, 90, 9000, 5000, 6000)
	six.Runs[1].Note("Other programs were here.")
	var b bytes.Buffer
	shardsCmd{Shards: []int{1, 6}, Share: 0.1, loadFlags: loadFlags{Runs: 3}}.print(&b, []measure.Result{one, six})
	want := `| Medians of 3 | Publishes | Ratio | Gateway CPU per publish | Ratio | Redis CPU per publish | Redis's share used |
|---|--:|--:|--:|--:|--:|--:|
| one server | 2,000/s | 1.00× | 40.0 µs | 1.00× | 50.0 µs | 100.0 % |
| 6 shards | 6,000/s | 3.00× | 80.0 µs | 2.00× | 90.0 µs | 90.0 % |

- 6 shards: Other programs were here.
`
	if b.String() != want {
		t.Errorf("got\n%swant\n%s", &b, want)
	}
}

// The exit code also shows that every publish arrived, and that a retry was replayed.
func TestShardsMeasuresAServerAndACluster(t *testing.T) {
	program := builtGateway(t)
	silence(t)
	results := resultsOf(t, "shards", "--program="+program, "--shards=1,2", "--runs=1", "--users=10", "--publishers=4", "--rate=100", "--warm-up=50ms", "--duration=100ms")
	if len(results) != 2 || results[0].Scenario != "one server" || results[1].Scenario != "2 shards" {
		t.Fatalf("%+v", results)
	}
	for _, r := range results {
		for _, metric := range []string{scenario.Rate, scenario.CPUPerMessage, scenario.RedisPerMsg, scenario.RedisCPU} {
			if _, ok := r.Median(metric); !ok {
				t.Errorf("%s: no %s", r.Scenario, metric)
			}
		}
	}
}

// The exit code also shows that each watcher got one e-mail.
func TestIntegrationShardsMeasuresComments(t *testing.T) {
	program := builtGateway(t)
	silence(t)

	r := resultsOf(t, "shards", "--comments", "--program="+program, "--shards=2", "--runs=1", "--users=5", "--share=1")[0]

	if rate, _ := r.Median(scenario.Rate); rate <= 0 {
		t.Errorf("%v comments a second; notes: %q", rate, r.Notes())
	}
}
