package e2e

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// The offsets of December 2026 in each version. All have every zone, or the machine's rules would fill the gap.
var (
	zonesOf2025c = "Zone America/Vancouver -8 - %z\nZone Africa/Casablanca 1 - %z\nZone America/Inuvik -7 - %z\n" +
		"Zone America/Winnipeg -6 - %z\nZone America/Havana -5 - %z\n"
	zonesOf2026b = strings.Replace(zonesOf2025c, "Vancouver -8", "Vancouver -7", 1)
	zonesOf2026c = strings.Replace(zonesOf2026b, "Casablanca 1", "Casablanca 0", 1)
	zonesOf2026d = strings.Replace(zonesOf2026c, "Inuvik -7", "Inuvik -6", 1)
	zonesOf2026e = strings.Replace(zonesOf2026d, "Winnipeg -6", "Winnipeg -5", 1)
	zonesOf2026f = strings.Replace(zonesOf2026e, "Havana -5", "Havana -4", 1)
)

// zoneinfo compiles rules, and returns the setting that selects them.
func zoneinfo(t *testing.T, header, rules string) string {
	t.Helper()

	dir := t.TempDir()
	source := filepath.Join(dir, "tzdata.zi")
	if err := os.WriteFile(source, []byte(header+"\n"+rules), 0o600); err != nil {
		t.Fatal(err)
	}

	if out, err := exec.Command(redistest.Require(t, "zic"), "-d", dir, source).CombinedOutput(); err != nil {
		t.Fatalf("zic: %v\n%s", err, out)
	}

	return "ZONEINFO=" + dir
}

// zoneWarnings returns the doctor's warnings about time zones, with their advice.
func zoneWarnings(t *testing.T, env ...string) (text string) {
	t.Helper()

	_, out, _ := doctor(t, []string{"--json"}, env...)

	var d diagnosis
	if err := json.Unmarshal([]byte(out), &d); err != nil || d.level("time zones") == "" {
		t.Fatalf("no finding about time zones: %v\n%s", err, out)
	}

	for _, f := range d.Findings {
		if f.Name == "time zones" && f.Level == "warn" {
			text += f.Text + "; " + f.Advice + "\n"
		}
	}

	return text
}

func TestDoctorWarnsOfOutdatedZoneRules(t *testing.T) {
	t.Parallel()

	channels := declareChannels(t, 200, map[string]any{"name": "sms"})

	if got := zoneWarnings(t, zoneinfo(t, "", zonesOf2025c)); got != "" {
		t.Errorf("without email or another channel, the warning is %q", got)
	}

	for _, c := range []struct{ header, rules, want string }{
		{"", zonesOf2025c, "America/Vancouver"},
		{"# version 2026b", zonesOf2026b, "Africa/Casablanca"},
		{"# version 2026c", zonesOf2026c, "America/Inuvik"},
		{"# version 2026d", zonesOf2026d, "America/Winnipeg"},
		{"", zonesOf2026e, "America/Havana"},
		{"", zonesOf2025c, "at least version 2026f"},
		{"# version 1999a", zonesOf2026f, "version 1999a"},
		{"", zonesOf2026f, ""},
		{"# version 9000a", zonesOf2026f, ""},
	} {
		got := zoneWarnings(t, zoneinfo(t, c.header, c.rules), channels)
		if !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%+v: the warning is %q", c, got)
		}
	}
}

func TestDoctorNamesANodeWithOutdatedZoneRulesUntilItsAdviceIsFollowed(t *testing.T) {
	t.Parallel()
	server := redistest.Start(t)
	url := server.URL()
	current := zoneinfo(t, "", zonesOf2026f)

	g := gatewaytest.Start(t, gatewaytest.Settings(url, withMail(t, zoneinfo(t, "", zonesOf2025c))...)...)

	var warning string
	eventually(t, "the doctor to name the node", func() bool {
		warning = zoneWarnings(t, "REDIS_URL="+url, current)
		return strings.Contains(warning, g.Addr())
	})
	if !strings.Contains(warning, "set ZONEINFO") || !strings.Contains(warning, "restart") {
		t.Fatalf("the warning is %q", warning)
	}

	g.Stop()
	g = gatewaytest.Start(t, gatewaytest.Settings(url, withMail(t, current)...)...)

	rdb := server.Client()
	eventually(t, "the node to register", func() bool {
		return strings.Contains(strings.Join(rdb.HVals(t.Context(), "herald:about").Val(), ""), g.Addr())
	})
	if warning := zoneWarnings(t, "REDIS_URL="+url, current); warning != "" {
		t.Errorf("after the restart: %s", warning)
	}
}
