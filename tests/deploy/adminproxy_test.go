package deploy

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"herald/internal/testing/gatewaytest"
)

// TestTheGuidesLoginProxy runs the nginx configuration of docs/operating.md.
func TestTheGuidesLoginProxy(t *testing.T) {
	t.Parallel()
	g := gatewaytest.Start(t, gatewaytest.Settings("", "HERALD_DEMO=off")...)
	_, recipe, _ := strings.Cut(read(t, "../../docs/operating.md"), "```nginx\n")
	recipe, _, _ = strings.Cut(recipe, "```")
	n := launchNginx(t, "nginx", func(n *nginx, dir string) string {
		logins := filepath.Join(dir, "htpasswd")
		if err := os.WriteFile(logins, []byte("support:{PLAIN}letmein\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		return "master_process off;\npid " + filepath.Join(dir, "pid") + ";\nerror_log " + n.errorLog + ";\nevents {}\nhttp {\naccess_log off;\n" + tempPaths(dir) +
			"server {\nlisten " + n.Addr + ";\n" +
			substitute(t, recipe, []substitution{{"/etc/nginx/herald.htpasswd", logins, 1}, {"http://127.0.0.1:3001", g.AdminURL, 1}}) + "}\n}\n"
	})
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	for _, c := range []struct {
		password, path, end string
		status              int
	}{
		{"", "/", "/", 401}, {"letmein", "", "/", 200}, {"letmein", "/debug/pprof", "/debug/pprof/", 200},
		{"letmein", "/assets/user.js", "/assets/user.js", 200}, {"letmein", "/explain.json?user=ana", "/explain.json", 200},
	} {
		req, _ := http.NewRequestWithContext(t.Context(), "GET", "http://"+n.Addr+"/ops/herald"+c.path, nil)
		if c.password != "" {
			req.SetBasicAuth("support", c.password)
			req.Header.Set("Herald-Key", gatewaytest.Key)
		}
		resp, err := client.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		_ = resp.Body.Close()
		if end := resp.Request.URL.Path; resp.StatusCode != c.status || end != "/ops/herald"+c.end {
			t.Errorf("%q: %d at %s", c.path, resp.StatusCode, end)
		}
	}
}
