package gitea_test

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/mail"
	"net/url"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/proctest"
	"herald/internal/testing/redistest"
	"herald/sdk"
)

const (
	password      = "the-users-password"
	webhookSecret = "the-webhooks-secret"
	issues        = "/repos/ana/shop/issues"
)

func TestMain(m *testing.M) { gatewaytest.Main(m) }

type object = map[string]any

// example has the URLs of a running examples/gitea/try.sh.
type example struct{ giteaURL, gatewayURL, mailboxURL, bridgeURL string }

func start(t *testing.T) example {
	cmd := exec.Command("../../examples/gitea/try.sh")
	cmd.SysProcAttr = proctest.Attr(syscall.SIGTERM)
	cmd.Stderr = t.Output()
	cmd.Env = append(os.Environ(),
		"GITEA="+redistest.Require(t, "gitea"), "MAILPIT="+redistest.Require(t, "mailpit"),
		"GATEWAY="+gatewaytest.Build(t), "BRIDGE="+gatewaytest.BuildProgram(t, "examples/gitea"),
		"PASSWORD="+password, "GATEWAY_KEY="+gatewaytest.Key, "WEBHOOK_SECRET="+webhookSecret,
		"EMAIL_AFTER=1s", "GITEA_MAIL=true", gatewaytest.PatientWithRedis)

	reserve := func(name string) string {
		port := redistest.FreePort(t)
		cmd.Env = append(cmd.Env, fmt.Sprintf("%s_PORT=%d", name, port))

		return fmt.Sprintf("http://127.0.0.1:%d", port)
	}
	reserve("SMTP")
	e := example{reserve("GITEA"), reserve("GATEWAY"), reserve("MAILBOX"), reserve("BRIDGE")}

	stdout, err := cmd.StdoutPipe()
	must(t, err)
	must(t, cmd.Start())
	t.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		_ = cmd.Wait() // returns when every server has closed stderr
	})

	for lines := bufio.NewScanner(stdout); lines.Scan(); {
		if strings.HasPrefix(lines.Text(), "Ready.") {
			return e
		}
		t.Log(lines.Text())
	}
	t.Fatal("try.sh stopped before it was ready")

	return e
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func send(t *testing.T, method, target string, header http.Header, body []byte) (int, []byte) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, target, bytes.NewReader(body))
	must(t, err)
	req.Close = true
	req.Header = header
	req.Header.Set("Content-Type", "application/json")

	res, err := http.DefaultClient.Do(req)
	must(t, err)
	defer res.Body.Close()

	response, err := io.ReadAll(res.Body)
	must(t, err)

	return res.StatusCode, response
}

func call(t *testing.T, method, target string, header http.Header, body []byte) []byte {
	t.Helper()
	status, response := send(t, method, target, header, body)
	if status >= 300 {
		t.Fatalf("%s %s: %d %s", method, target, status, response)
	}

	return response
}

func decode[T any](t *testing.T, body []byte) (result T) {
	t.Helper()
	must(t, json.Unmarshal(body, &result))

	return result
}

func (e example) gitea(t *testing.T, user, method, path string, fields object) []byte {
	t.Helper()
	body, err := json.Marshal(fields)
	must(t, err)

	base := strings.Replace(e.giteaURL, "//", "//"+user+":"+password+"@", 1)

	return call(t, method, base+"/api/v1"+path, http.Header{}, body)
}

func (e example) gateway(t *testing.T, method, path string) []byte {
	t.Helper()

	return call(t, method, e.gatewayURL+path, http.Header{"Authorization": {"Bearer " + gatewaytest.Key}}, nil)
}

func (e example) mailbox(t *testing.T, path string) []byte {
	t.Helper()

	return call(t, "GET", e.mailboxURL+"/api/v1"+path, http.Header{}, nil)
}

func (e example) inbox(t *testing.T, user string) string {
	t.Helper()
	account := decode[struct{ ID int }](t, call(t, "GET", e.giteaURL+"/api/v1/users/"+user, http.Header{}, nil))

	return string(e.gateway(t, "GET", fmt.Sprintf("/users/%d/inbox", account.ID)))
}

func (e example) queued(t *testing.T) int {
	t.Helper()

	return decode[sdk.Sending](t, e.gateway(t, "GET", "/sending")).Channels["email"].Waiting
}

type comment struct {
	ID  int
	URL string `json:"html_url"`
}

func (c comment) path() string { return fmt.Sprintf("%s/comments/%d", issues, c.ID) }

func (e example) comment(t *testing.T, user string, issue int, text string) comment {
	t.Helper()

	return decode[comment](t, e.gitea(t, user, "POST", fmt.Sprintf("%s/%d/comments", issues, issue), object{"body": text}))
}

type email struct {
	ID, Subject, HTML, Text string
	From                    mail.Address
	To                      []mail.Address
	thread                  string
	header                  http.Header
}

// emails waits for a sender's e-mails about a comment, checks that exactly the readers have one, and returns them in
// the readers' order, which must be alphabetical.
func (e example) emails(t *testing.T, sender string, c comment, readers ...string) (list []email) {
	t.Helper()
	search := "/search?query=" + url.QueryEscape("from:"+sender+"@example.com")

	await.True(t, fmt.Sprintf("%s has mailed %s to %v", sender, c.URL, readers), func() bool {
		list = nil
		for _, summary := range decode[struct{ Messages []email }](t, e.mailbox(t, search)).Messages {
			m := decode[email](t, e.mailbox(t, "/message/"+summary.ID))
			if strings.Contains(m.HTML, c.URL+`"`) {
				m.header = decode[http.Header](t, e.mailbox(t, "/message/"+m.ID+"/headers"))
				m.thread = m.header.Get("References")
				list = append(list, m)
			}
		}

		return len(list) >= len(readers)
	})
	slices.SortFunc(list, func(a, b email) int { return strings.Compare(a.To[0].Address, b.To[0].Address) })

	var got []string
	for _, m := range list {
		got = append(got, strings.TrimSuffix(m.To[0].Address, "@example.com"))
	}
	if !slices.Equal(got, readers) {
		t.Fatalf("%s mailed %s to %v, want %v", sender, c.URL, got, readers)
	}

	return list
}
