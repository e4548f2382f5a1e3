package redisx

import (
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

func TestOptionsOfTheURLSizeThePools(t *testing.T) {
	for query, want := range map[string][2]int{ // connections for commands, and for pipelines; -1: no separate ones
		"":                                 {64, 0},
		"pool_size=4":                      {4, -1},
		"pool_size=200":                    {200, -1},
		"max_active_conns=5":               {5, -1},
		"pool_size=8&max_active_conns=5":   {5, -1},
		"pool_size=4&pipeline_pool_size=2": {4, 2},
	} {
		for _, url := range []string{"redis://127.0.0.1?", "redis+cluster://127.0.0.1?"} {
			topology, err := Parse(url + query)
			if err != nil {
				t.Fatal(err)
			}
			if o := NewConnector(topology, ConnectOptions{}).options(false); [2]int{o.PoolSize, o.PipelinePoolSize} != want || o.MaxActiveConns != 0 {
				t.Errorf("%s: %d and %d, want %d", url+query, o.PoolSize, o.PipelinePoolSize, want)
			}
		}
	}
	for _, query := range []string{"pool_size=-1", "pool_size=99999999999", "max_idle_conns=10001", "pool_size=many"} {
		name, _, _ := strings.Cut(query, "=")
		if _, err := Parse("redis://127.0.0.1?" + query); err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("%s: %v", query, err)
		}
	}
	if topology, err := Parse("redis://127.0.0.1?max_retries=3&client_name=a&dial_timeout=1"); err != nil || !slices.Equal(topology.Ignored, []string{"dial_timeout", "max_retries"}) {
		t.Errorf("ignored: %q, %v", topology.Ignored, err)
	}
}

// optionNames reads the names of a URL's options from the source of go-redis, which exports no list of them.
func optionNames(t *testing.T) (names []string) {
	t.Helper()

	dir, err := exec.Command("go", "list", "-m", "-f", "{{.Dir}}", "github.com/redis/go-redis/v9").Output()
	if err != nil {
		t.Fatal(err)
	}

	source, err := os.ReadFile(filepath.Join(strings.TrimSpace(string(dir)), "options.go"))
	if err != nil {
		t.Fatal(err)
	}

	for _, match := range regexp.MustCompile(`(?:\bq\.\w+\(|const name = )"(\w+)"`).FindAllSubmatch(source, -1) {
		names = append(names, string(match[1]))
	}
	if !slices.Contains(names, "dialer_retry_timeout") || !slices.Contains(names, "pool_size") {
		t.Fatalf("go-redis parses its options in another way; found only %q", names)
	}

	slices.Sort(names)

	return slices.Compact(names)
}

func TestEveryOptionOfTheURLIsUsedOrReportedAsIgnored(t *testing.T) {
	// These reach the client, but only matter together with a retry or an identity, which are both turned off.
	inert := []string{"min_retry_backoff", "max_retry_backoff", "dialer_retry_timeout", "identity_suffix"}

	// A jitter is limited to the lifetime.
	needs := map[string]string{"conn_max_lifetime_jitter": "conn_max_lifetime=1h&"}

	type settings struct {
		client     redis.Options
		skipVerify bool
	}

	parse := func(query string) (_ settings, ignored []string) {
		topology, err := Parse("rediss://127.0.0.1?" + query)
		if err != nil {
			return settings{}, nil
		}

		o := *NewConnector(topology, ConnectOptions{Timeout: time.Second}).options(false)
		o.Dialer, o.CredentialsProvider = nil, nil // functions are never equal

		return settings{o, topology.SkipVerify}, topology.Ignored
	}

	for _, name := range optionNames(t) {
		without, _ := parse(needs[name])
		var isParsed, isUsed, isReported bool

		for _, value := range []string{"7", "true", "false"} {
			with, ignored := parse(needs[name] + name + "=" + value)
			if reflect.ValueOf(with).IsZero() { // the option has another type
				continue
			}

			isParsed = true
			isUsed = isUsed || (!reflect.DeepEqual(with, without) && !slices.Contains(inert, name))
			isReported = slices.Contains(ignored, name)
		}

		if !isParsed || isUsed == isReported {
			t.Errorf("%s: parsed %t, used %t, reported as ignored %t", name, isParsed, isUsed, isReported)
		}
	}
}
