package deploy

import (
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mobiletest"
	"herald/internal/testing/redistest"
)

const alertTests = "../../deploy/prometheus/alerts_test.yml"

// alertExpressions are the conditions of the alerts, by name.
func alertExpressions(t *testing.T) map[string]string {
	t.Helper()
	var file struct {
		Groups []struct {
			Rules []struct{ Alert, Expr string }
		}
	}
	if err := yaml.Unmarshal([]byte(read(t, "../../deploy/prometheus/alerts.yml")), &file); err != nil {
		t.Fatal(err)
	}
	list := map[string]string{}
	for _, g := range file.Groups {
		for _, r := range g.Rules {
			list[r.Alert] = r.Expr
		}
	}
	return list
}

// The tests beside the rules make each alert fire.
func TestAlerts(t *testing.T) {
	t.Parallel()
	promtool := redistest.Require(t, "promtool")
	if out, err := exec.CommandContext(t.Context(), promtool, "test", "rules", alertTests).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
	tests := read(t, alertTests)
	for name := range alertExpressions(t) {
		if !strings.Contains(tests, `{alertname="`+name+`"}`) {
			t.Errorf("no test makes %s fire", name)
		}
	}
}

// hasMemoryLimit fails the test if the alert HeraldMemory can never fire for a gateway.
func hasMemoryLimit(t *testing.T, g *gatewaytest.Gateway) {
	t.Helper()
	if limit := g.Metric("go_gc_gomemlimit_bytes"); limit > 1<<40 {
		t.Errorf("GOMEMLIMIT is %g bytes", limit)
	}
}

// dashboardExpressions are the queries of the dashboard for all gateways, by panel.
func dashboardExpressions(t *testing.T) map[string]string {
	t.Helper()
	var file struct {
		Panels []struct {
			Title   string
			Targets []struct{ Expr string }
		}
	}
	if err := json.Unmarshal([]byte(read(t, "../../deploy/grafana/herald.json")), &file); err != nil {
		t.Fatal(err)
	}
	list := map[string]string{}
	for _, p := range file.Panels {
		for i, target := range p.Targets {
			list[fmt.Sprintf("%s, query %d", p.Title, i+1)] = strings.NewReplacer("$instance", ".+", "$__rate_interval", "1m").Replace(target.Expr)
		}
	}
	return list
}

// selector is a metric of an expression, with its labels.
var selector = regexp.MustCompile(`\b(?:herald|go|process)_\w+(?:\{[^}]*\})?`)

// A Prometheus that reads a gateway has an answer to each query of the dashboard, and to each
// part of an alert's condition. That is so without and with native histograms, which replace the
// buckets.
func TestAlertsAndDashboardUseWhatAGatewayServes(t *testing.T) {
	t.Parallel()
	redistest.Require(t, "prometheus")
	g := startWithEveryMetric(t)
	servers := []*prometheus{
		startPrometheus(t, strings.TrimPrefix(g.AdminURL, "http://"), "exemplar-storage"),
		startPrometheus(t, strings.TrimPrefix(g.AdminURL, "http://"), "native-histograms"),
	}
	for _, p := range servers {
		await.True(t, "a sample of Redis", func() bool {
			p.at = time.Now()
			return p.results(t, "herald_redis_finding") > 0
		})
	}
	deliver(t, g)
	for _, p := range servers {
		await.True(t, "the latencies of each transport, and two samples of Redis", func() bool {
			p.at = time.Now().Add(-scrapeEvery - time.Second) // what was read until then cannot change any more
			return p.results(t, "histogram_quantile(0.99, "+latencies+") < 60") == len(transports) &&
				p.results(t, "count_over_time(herald_redis_finding[1m]) > 1 and herald_redis_finding") > 0
		})
	}

	alerts, panels := alertExpressions(t), dashboardExpressions(t)
	if len(alerts) < 10 || len(panels) < 10 {
		t.Fatalf("only %d alerts and %d queries", len(alerts), len(panels))
	}
	for name, expr := range alerts {
		for _, s := range selector.FindAllString(expr, -1) {
			if servers[0].results(t, s)+servers[1].results(t, s) == 0 {
				t.Errorf("%s: a gateway serves no %s", name, s)
			}
		}
	}
	for _, p := range servers {
		for _, expr := range alerts {
			p.results(t, expr) // an error fails the test
		}
		for name, expr := range panels {
			if p.results(t, expr) == 0 {
				t.Errorf("%s: nothing for %s", name, expr)
			}
		}
	}
	if !strings.Contains(servers[0].get(t, "query_exemplars", "herald_delivery_seconds_bucket").Body, "0af7651916cd43dd8448eb211c80319c") {
		t.Error("no latency has a trace")
	}
}

// latencies are those of the last minutes, whichever form of the histogram Prometheus has.
const latencies = "(rate(herald_delivery_seconds[5m]) or rate(herald_delivery_seconds_bucket[5m]))"

// startWithEveryMetric starts a gateway with every feature, on a data directory that has a backup.
func startWithEveryMetric(t *testing.T) *gatewaytest.Gateway {
	t.Helper()
	path := filepath.Dir(redistest.Require(t, "redis-server"))
	env := patientSettings("", "HERALD_DATA="+t.TempDir(), "PATH="+path)
	g := gatewaytest.Start(t, slices.Concat(env, everyFeature(t))...)
	g.Publish("alice", "1")

	backup := exec.CommandContext(t.Context(), gatewaytest.Build(t), "backup", filepath.Join(t.TempDir(), "herald.rdb"))
	backup.Env = env
	if out, err := backup.CombinedOutput(); err != nil {
		t.Fatalf("backup: %v\n%s", err, out)
	}

	return g
}

// everyFeature are the settings of the optional features that have metrics.
func everyFeature(t *testing.T) []string {
	t.Helper()
	server := httptest.NewTLSServer(http.NotFoundHandler())
	defer server.Close()
	pair := server.TLS.Certificates[0]
	key, err := x509.MarshalPKCS8PrivateKey(pair.PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	text := slices.Concat(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: pair.Certificate[0]}),
		pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}))
	file := filepath.Join(t.TempDir(), "pair.pem")
	if err := os.WriteFile(file, text, 0o600); err != nil {
		t.Fatal(err)
	}

	channels := filepath.Join(t.TempDir(), "channels.json")
	const sms = `[{"name":"sms","url":"http://127.0.0.1:1/","secret":"whsec_c2VjcmV0IG9mIHRoZSBkb2N1bWVudGF0aW9u"}]`
	if err := os.WriteFile(channels, []byte(sms), 0o600); err != nil {
		t.Fatal(err)
	}

	return []string{
		"HERALD_TLS_CERT=" + file, "HERALD_TLS_KEY=" + file, "HERALD_RECIPIENTS_URL=http://127.0.0.1:1/{userId}",
		"HERALD_WEBHOOK_URL=http://127.0.0.1:1/", "HERALD_WEBHOOK_SECRET=whsec_c2VjcmV0IG9mIHRoZSBkb2N1bWVudGF0aW9u",
		"HERALD_SMTP_URL=smtp://127.0.0.1:1", "HERALD_EMAIL_FROM=notify@example.com", "HERALD_PUBLIC_URL=https://notify.example.com",
		"HERALD_JANITOR=03:30", "HERALD_CHANNELS_FILE=" + channels,
		"HERALD_MOBILE_APPS_FILE=" + mobiletest.AppsFile(t, map[string]map[string]any{"expo": mobiletest.NewExpo(t).App()}),
	}
}

// scrapeEvery is also the timeout of a scrape, which a busy machine must keep to.
const scrapeEvery = 3 * time.Second

// prometheus is a Prometheus that reads one gateway, with a feature that is off by default.
type prometheus struct {
	url  string
	http *http.Client
	at   time.Time // of all queries
}

func startPrometheus(t *testing.T, target, feature string) *prometheus {
	t.Helper()
	dir, addr := t.TempDir(), redistest.FreeAddr(t)
	config := filepath.Join(dir, "prometheus.yml")
	text := "scrape_configs: [{job_name: herald, scrape_interval: " + scrapeEvery.String() + ", static_configs: [{targets: ['" + target + "']}]}]\n"
	if err := os.WriteFile(config, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	runServer(t, exec.Command(redistest.Require(t, "prometheus"), "--config.file="+config,
		"--enable-feature="+feature,
		"--storage.tsdb.path="+filepath.Join(dir, "data"), "--web.listen-address="+addr), addr)
	p := &prometheus{url: "http://" + addr, http: client(t, "127.0.0.1")}
	await.True(t, "Prometheus is ready", func() bool { return do(t, p.http, "GET", p.url+"/-/ready", "", nil).Status == http.StatusOK })
	return p
}

// get asks one of Prometheus's functions about an expression at p.at.
func (p *prometheus) get(t *testing.T, function, expr string) answer {
	t.Helper()
	at := p.at.UTC().Format(time.RFC3339Nano)
	start := p.at.Add(-time.Minute).UTC().Format(time.RFC3339Nano)
	return do(t, p.http, "GET", p.url+"/api/v1/"+function+"?"+url.Values{"query": {expr}, "time": {at}, "start": {start}, "end": {at}}.Encode(), "", nil)
}

// results returns how many series an expression has at p.at. It fails the test if Prometheus
// refuses the expression.
func (p *prometheus) results(t *testing.T, expr string) int {
	t.Helper()
	a := p.get(t, "query", expr)
	var answer struct{ Data struct{ Result []any } }
	if err := json.Unmarshal([]byte(a.Body), &answer); err != nil || a.Status != http.StatusOK {
		t.Errorf("%s: %d %s", expr, a.Status, a.Body)
	}
	return len(answer.Data.Result)
}
