// Package chart examines deploy/helm/herald and deploy/kubernetes with the code of Helm and
// Kubernetes. It is a separate module, because that code is many times larger than the gateway.
package chart

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	monitoring "github.com/prometheus-operator/prometheus-operator/pkg/apis/monitoring/v1"
	"helm.sh/helm/v4/pkg/chart/common"
	"helm.sh/helm/v4/pkg/chart/common/util"
	"helm.sh/helm/v4/pkg/chart/v2/lint"
	"helm.sh/helm/v4/pkg/chart/v2/lint/support"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	"helm.sh/helm/v4/pkg/engine"
	"helm.sh/helm/v4/pkg/strvals"
	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/apimachinery/pkg/util/yaml"
)

const chart = "../../deploy/helm/herald"

// parseValues reads the argument of --set, or a file of --values if the text is in braces.
func parseValues(t *testing.T, text string) (values map[string]any) {
	t.Helper()
	var err error
	if strings.HasPrefix(text, "{") {
		values, err = loader.LoadValues(strings.NewReader(text))
	} else {
		values, err = strvals.Parse(text)
	}
	if err != nil {
		t.Fatal(err)
	}
	return values
}

// files is `helm template herald deploy/helm/herald --set <set>`, by file.
func files(t *testing.T, set string) (map[string]string, error) {
	t.Helper()
	values := parseValues(t, set)
	loaded, err := loader.Load(chart)
	if err != nil {
		t.Fatal(err)
	}
	all, err := util.ToRenderValues(loaded, values, common.ReleaseOptions{Name: "herald", Namespace: "default"}, nil)
	if err != nil {
		return nil, err
	}
	return engine.Render(loaded, all)
}

// render returns the objects of the chart, in the order of their files. The chart must pass `helm
// lint --strict`.
func render(t *testing.T, set string) (objects []runtime.Object) {
	t.Helper()
	values := parseValues(t, set)
	for _, m := range lint.RunAll(chart, values, "default").Messages {
		if m.Severity >= support.WarningSev {
			t.Errorf("helm lint: %v", m)
		}
	}
	texts, err := files(t, set)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range slices.Sorted(maps.Keys(texts)) {
		if strings.HasSuffix(name, ".yaml") {
			objects = append(objects, decode(t, []byte(texts[name]))...)
		}
	}
	return objects
}

// decode reads objects as Kubernetes does, and refuses fields that it does not have.
func decode(t *testing.T, text []byte) (objects []runtime.Object) {
	t.Helper()
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{
		appsv1.AddToScheme, autoscalingv2.AddToScheme, corev1.AddToScheme, networkingv1.AddToScheme, policyv1.AddToScheme, monitoring.AddToScheme,
	} {
		if err := add(scheme); err != nil {
			t.Fatal(err)
		}
	}
	strict := serializer.NewCodecFactory(scheme, serializer.EnableStrict).UniversalDeserializer()
	for documents := yaml.NewYAMLReader(bufio.NewReader(bytes.NewReader(text))); ; {
		document, err := documents.Read()
		if errors.Is(err, io.EOF) {
			return objects
		} else if err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(string(document), "kind:") { // only comments
			continue
		}
		object, _, err := strict.Decode(document, nil, nil)
		if err != nil {
			t.Fatalf("%v in\n%s", err, document)
		}
		objects = append(objects, object)
	}
}

// The chart in all of its forms passes helm lint, and Kubernetes has every field that it sets.
func TestTheChart(t *testing.T) {
	for set, want := range map[string]int{
		"": 5,
		"image=registry.example.com/herald-gateway:1,settings.HERALD_ALLOWED_ORIGINS=https://app.example.com": 5, // docs/deploy.md
		"serviceMonitor.enabled=true,serviceMonitor.labels.release=prometheus":                                7,
		"autoscaling.connections=20000,settings.HERALD_MAX_CONNECTIONS=1000000":                               5,
		"autoscaling.enabled=false,networkPolicy.enabled=false,resources=null":                                3,
	} {
		t.Run(set, func(t *testing.T) {
			objects := render(t, set)
			if len(objects) != want {
				t.Errorf("%d objects, want %d", len(objects), want)
			}
			checkPreStop(t, pod(t, set))
		})
	}
}

// Helm refuses values that the chart does not have, which would have no effect.
func TestMisspeltValuesAreRefused(t *testing.T) {
	for _, set := range []string{"autoscalling.enabled=false", "autoscaling.minReplica=2", "settings.ALLOWED_ORIGINS=x", "settings.HERALD_LISTEN=:80", "image="} {
		if _, err := files(t, set); err == nil {
			t.Errorf("Helm takes %s", set)
		}
	}
}

// pod returns the pod of the chart's Deployment, which is its first object.
func pod(t *testing.T, set string) corev1.PodSpec {
	t.Helper()
	return render(t, set)[0].(*appsv1.Deployment).Spec.Template.Spec
}

// Kubernetes refuses a repeated variable, and the gateway a number such as 1e+06.
func TestTheGatewayGetsEachVariableOnceAndAsWritten(t *testing.T) {
	for _, c := range []struct{ set, name, want string }{
		{"settings.HERALD_MAX_CONNECTIONS=1000000", "HERALD_MAX_CONNECTIONS", "1000000"},
		{"{settings: {HERALD_MAX_CONNECTIONS: 1000000}}", "HERALD_MAX_CONNECTIONS", "1000000"},
		{"{settings: {OTEL_TRACES_SAMPLER_ARG: 0.05}}", "OTEL_TRACES_SAMPLER_ARG", "0.05"},
		{"enabled=true,settings.HTTPS_PROXY=http://proxy:3128", "HTTPS_PROXY", "http://proxy:3128"},
		{"settings.no_proxy=.svc", "no_proxy", ".svc"},
		{"settings.SSL_CERT_FILE=/etc/herald/ca.pem", "SSL_CERT_FILE", "/etc/herald/ca.pem"},
		{"files.SSL_CERT_FILE=ca.pem", "SSL_CERT_FILE", "/etc/herald/ca.pem"},
		{"settings.TZ=UTC", "HERALD_REBALANCE", "on"},
		{"settings.HERALD_REBALANCE=off", "HERALD_REBALANCE", "off"},
		{"settings.HERALD_REBALANCE=null", "HERALD_REBALANCE", ""},
		{"", "GOMEMLIMIT", "requests.memory"},
		{"settings=null", "GOMEMLIMIT", "requests.memory"},
		{"resources.requests=null", "GOMEMLIMIT", "requests.memory"}, // which defaults to the limit
		{"settings.GOMEMLIMIT=1GiB", "GOMEMLIMIT", "1GiB"},
		{"resources.requests.memory=0", "GOMEMLIMIT", ""},
		{"resources=null", "GOMEMLIMIT", ""},
	} {
		var values []string
		for _, v := range pod(t, c.set).Containers[0].Env {
			if v.ValueFrom != nil {
				v.Value = v.ValueFrom.ResourceFieldRef.Resource
			}
			if v.Name == c.name {
				values = append(values, v.Value)
			}
		}
		if got := strings.Join(values, ", "); got != c.want {
			t.Errorf("with %q, %s is %q, want %q", c.set, c.name, got, c.want)
		}
	}
}

func TestAPrivateImageRunsOnChosenNodes(t *testing.T) {
	p := pod(t, "imagePullSecrets[0].name=registry,nodeSelector.pool=edge,tolerations[0].key=edge")
	if len(p.ImagePullSecrets) != 1 || p.NodeSelector["pool"] != "edge" || len(p.Tolerations) != 1 {
		t.Errorf("secrets %v, selector %v, tolerations %v", p.ImagePullSecrets, p.NodeSelector, p.Tolerations)
	}
}

// checkPreStop demands a hook that needs no program of the image, and ends before the pod is killed.
func checkPreStop(t *testing.T, pod corev1.PodSpec) {
	t.Helper()
	hook := pod.Containers[0].Lifecycle
	if hook == nil || hook.PreStop == nil || hook.PreStop.Sleep == nil || hook.PreStop.Sleep.Seconds < 1 || hook.PreStop.Sleep.Seconds >= *pod.TerminationGracePeriodSeconds {
		t.Errorf("the preStop hook is %+v", hook)
	}
}

// The manifests for clusters without Helm are what Helm makes of the chart.
func TestTheManifests(t *testing.T) {
	text, err := os.ReadFile(filepath.FromSlash("../../deploy/kubernetes/herald.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	if got, want := decode(t, text), render(t, ""); !reflect.DeepEqual(got, want) {
		t.Errorf("the manifests are\n%v\nHelm makes\n%v", got, want)
	}
}
