package deploy

import (
	"io"
	"net/http"
	"net/url"
	"path/filepath"
	"strings"
	"testing"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// startLocation runs nginx with one location block, and returns a function that sends a request through it.
func startLocation(t *testing.T, location string) func(method, path, body, credential string) (int, string) {
	n := launchNginx(t, "nginx", func(n *nginx, dir string) string {
		return "master_process off;\npid " + filepath.Join(dir, "pid") + ";\nerror_log " + n.errorLog + ";\nevents {}\nhttp {\naccess_log off;\n" +
			tempPaths(dir) + "server {\nlisten " + n.Addr + ";\n" + location + "\n}\n}\n"
	})
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}

	return func(method, path, body, credential string) (int, string) {
		t.Helper()

		req, err := http.NewRequestWithContext(t.Context(), method, "http://"+n.Addr+"/herald"+path, strings.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		req.Header.Set("Authorization", "Bearer "+credential)
		req.Header.Set("Content-Type", "application/json")

		resp, err := client.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()

		text, err := io.ReadAll(resp.Body)
		if err != nil {
			t.Fatal(err)
		}

		return resp.StatusCode, string(text)
	}
}

func TestNamesWithSlashesBehindAProxyThatDecodesPaths(t *testing.T) {
	t.Parallel()
	g := gatewaytest.Start(t, gatewaytest.Settings(redistest.Start(t).URL())...)
	send := startLocation(t, "location /herald/ { proxy_pass "+g.URL+"/; }")

	for prefix, credential := range map[string]string{"": gatewaytest.UserToken("ana"), "/users/ana": gatewaytest.Key} {
		for _, about := range []string{"repo/issues/1", "https://app.example/a/../b?c#d"} {
			query := "/inbox/mutes?workspace=a%2Fb&about=" + url.QueryEscape(about)

			for _, method := range []string{"PUT", "DELETE"} {
				status, body := send(method, prefix+query, "", credential)
				stored := g.Backend("GET", "/users/ana"+query, "").Body
				if status != 200 || strings.Contains(body, "warnings") || strings.Contains(stored, about) != (method == "PUT") {
					t.Errorf("%s %s: %d %s, and the mutes are %s", method, prefix+query, status, body, stored)
				}
			}
		}

		for _, workspace := range []string{"acme/eu/1", "50%/a b?ü"} {
			path := "/preferences/workspaces/" + url.PathEscape(workspace)
			want := `{"muted":["by` + strings.ReplaceAll(prefix, "/", ".") + `"]}`

			send("PATCH", prefix+path, want, credential)
			_, read := send("GET", prefix+path, "", credential)
			stored := g.Backend("GET", "/users/ana"+path, "").Body
			if read != want || stored != want {
				t.Errorf("%s: read %s, stored %s, want %s", prefix+path, read, stored, want)
			}
		}

		// nginx merges the two slashes, which would name another workspace.
		status, body := send("PUT", prefix+"/preferences/workspaces/gid:%2F%2Fapp%2F7", "{}", credential)
		if status != 404 || !strings.Contains(body, "without decoding it") {
			t.Errorf("a workspace that is a URL: %d %s", status, body)
		}
	}
}

func TestTheGuidesPrefixKeepsEncodedSlashes(t *testing.T) {
	t.Parallel()
	g := gatewaytest.Start(t, gatewaytest.Settings(redistest.Start(t).URL())...)

	_, location, _ := strings.Cut(read(t, "../../docs/proxies.md"), "```nginx\n")
	location, _, _ = strings.Cut(location, "```")
	send := startLocation(t, substitute(t, location, []substitution{{"http://herald_gateway", g.URL, 1}}))

	const path = "/users/a%2Fb/inbox/mutes/gid:%2F%2Fapp%2F7%20%3F%25?workspace=c%2Fd%26e"
	status, body := send("PUT", path, "", gatewaytest.Key)
	stored := g.Backend("GET", "/users/a%2Fb/inbox/mutes?workspace=c%2Fd%26e", "").Body

	if status != 200 || !strings.Contains(stored, `"about":"gid://app/7 ?%","workspace":"c/d`) {
		t.Errorf("%d %s, and the mutes are %s", status, body, stored)
	}
}
