package server

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"herald/internal/notify"
)

const invitation = `{"title":"Join?","actions":[{"id":"accept"},{"id":"decline"}]}`

func actionBody(id notify.ID, action string) string {
	return fmt.Sprintf(`{"id":%d,"action":%q}`, id, action)
}

func (h *testServer) wantAction(status int, want, body string) {
	h.t.Helper()
	res, got := h.request("POST", "/inbox/action", body, h.asUser()...)
	if res.StatusCode != status || !strings.Contains(got, want) {
		h.t.Errorf("%s: %d %s, want %d with %s", body, res.StatusCode, got, status, want)
	}
}

// wantFrame reads a frame that must begin and end so.
func (c *wsClient) wantFrame(t *testing.T, begin, end string) {
	t.Helper()
	_, got, err := c.Read(t.Context())
	if err != nil || !json.Valid(got) || !strings.HasPrefix(string(got), begin) || !strings.HasSuffix(string(got), end) {
		t.Fatalf("got %s, %v; want %s…%s", got, err, begin, end)
	}
}

func TestAnActionReachesLiveAndReturningDevices(t *testing.T) {
	h := newTestServer(t)
	id := h.publish("u", invitation+`,"kind":"invite"`)
	live := h.connect("u", "")
	live.next() // hello
	h.wantAction(200, fmt.Sprintf(`{"id":%d,"action":"accept","read":0,"unread":0,"unseen":0}`, id), actionBody(id, "accept"))

	const details = `"kind":"invite","action":"accept","message":` + invitation
	update, state := fmt.Sprintf(`{"type":"update","id":%d,"rev":2,`, id), fmt.Sprintf(`{"type":"state","id":%d,"read":true,"archived":false`, id)
	live.wantFrame(t, update, details+"}")
	live.wantFrame(t, state, `"unread":0,"unseen":0}`)

	back := h.connect("u", fmt.Sprint("?since=", id))
	back.next() // hello
	back.wantFrame(t, update, details+"}")
	back.wantFrame(t, state, "}")

	fresh := h.connect("u", "?since=0")
	fresh.next() // hello
	fresh.wantFrame(t, fmt.Sprintf(`{"type":"notification","id":%d,`, id), details+`,"read":true}`)

	h.wantBody(details+`,"read":true`, "GET", "/inbox", "", h.asUser()...)
	h.wantBody(details+`,"read":true`, "GET", fmt.Sprint("/users/u/notifications/", id), "")
}

func TestOnlyTheFirstActionCounts(t *testing.T) {
	h := newTestServer(t)
	id := h.publish("u", invitation)
	path := fmt.Sprint("/users/u/notifications/", id)
	h.wantAction(400, "action is not the id", actionBody(id, "Accept"))
	h.wantBody(`"unread":1`, "GET", "/users/u/inbox/counts", "")
	h.wantAction(200, `"unread":0`, actionBody(id, "accept"))
	h.wantAction(409, `"error":"action_taken","action":"accept"}`, actionBody(id, "decline"))
	h.wantAction(400, "action is not the id", actionBody(id, "other"))

	h.wantBody(`"unread":1`, "POST", "/inbox/state", fmt.Sprintf(`{"id":%d,"read":false}`, id), h.asUser()...)
	h.wantAction(200, `"action":"accept","read":0,"unread":1`, actionBody(id, "accept"))

	h.wantBody(`"rev":3`, "PATCH", path, `{"message":"Welcome"}`)
	h.wantBody(`"rev":3,"action":"accept","message":"Welcome","read":false`, "GET", path, "")
	h.wantAction(200, `"action":"accept"`, actionBody(id, "accept"))
	h.wantAction(409, `"action":"accept"`, actionBody(id, "decline"))

	h.wantBody(`"recalled":1`, "DELETE", path, "")
	h.wantAction(404, "not_found", actionBody(id, "accept"))
	h.wantAction(404, "not_found", actionBody(h.publish("another", invitation), "accept"))
}

func TestAnActionKeepsOtherMarks(t *testing.T) {
	h := newTestServer(t)
	read, archived := h.publish("u", invitation), h.publish("u", invitation)
	h.publish("u", invitation)
	h.wantBody(`"unread":2`, "POST", "/users/u/inbox/read", fmt.Sprintf(`{"upTo":%d}`, read))
	h.wantBody(`"unread":1`, "POST", "/users/u/inbox/state", fmt.Sprintf(`{"id":%d,"archived":true}`, archived))
	for id, want := range map[notify.ID]string{read: `"read":true,"archived":false`, archived: `"read":true,"archived":true`} {
		h.wantAction(200, `"unread":1`, actionBody(id, "decline"))
		h.wantBody(`"action":"decline","message":`+invitation+","+want, "GET", fmt.Sprint("/users/u/notifications/", id), "")
	}
}

func TestTheCurrentMessageOffersTheActions(t *testing.T) {
	h := newTestServer(t)
	for message, status := range map[string]int{
		`"a"`: 400, `["a"]`: 400, `{"actions":"a"}`: 400, `{"actions":["a"]}`: 400, `{"actions":{"id":"a"}}`: 400,
		`{"Actions":[{"id":"a"}]}`: 400, `{"actions":[{"ID":"a"}]}`: 400, `{"data":{"actions":[{"id":"a"}]}}`: 400,
		`{"actions":[{"id":"a"}],"actions":[]}`:                       400,
		`{"actions":[null,7,{"id":7},{"id":"b"},{"id":"\u0061"}]}`:    200,
		"{\"rev\":9,\"action\":\"b\",\n\"actions\":[{\"id\":\"a\"}]}": 200,
	} {
		t.Log(message)
		h.wantAction(status, "action", actionBody(h.publish("u", message), "a"))
	}
	id := h.publish("u", invitation)
	h.wantBody(`"rev":2`, "PATCH", fmt.Sprint("/users/u/notifications/", id), `{"message":{"actions":[{"id":"retry"}]}}`)
	h.wantAction(400, "action is not the id", actionBody(id, "accept"))
	h.wantAction(200, `"action":"retry"`, actionBody(id, "retry"))
}

func TestActionIDsAreText(t *testing.T) {
	h := newTestServer(t)
	for _, action := range []string{`","message":"x`, `"rev":7,`, "a\nb\tc\x00\\", "%1 %s <b>", "موافق 👍", strings.Repeat("é", 64)} {
		text, _ := json.Marshal(action)
		id := h.publish("u", fmt.Sprintf(`{"actions":[{"id":%s}]}`, text))
		path := fmt.Sprint("/users/u/notifications/", id)
		h.wantAction(200, `"unread":0`, fmt.Sprintf(`{"id":"%d","action":%s}`, id, text))
		h.wantBody(`"rev":3`, "PATCH", path, `{"message":"done"}`)
		var got struct{ Action, Message string }
		if _, body := h.request("GET", path, ""); json.Unmarshal([]byte(body), &got) != nil || got.Action != action || got.Message != "done" {
			t.Errorf("after the action %q: %s", action, body)
		}
	}
}

func TestBadActionsChangeNothing(t *testing.T) {
	h := newTestServer(t)
	id := h.publish("u", invitation)
	for body, want := range map[string]string{
		`{"action":"accept"}`: "id is required", `{"id":ID,"action":null}`: "action is required", `{"id":-1,"action":"accept"}`: `"id `,
		`{"id":ID,"action":1}`: "action must be a string", `{"id":ID,"action":""}`: "action must have 1 to 128 bytes",
		`{"id":ID,"action":"` + strings.Repeat("a", 129) + `"}`: "action must have 1 to 128 bytes",
		`{"id":ID,"action":"accept","action":"decline"}`:        "action appears twice", `{"id":ID,"action":"accept","read":false}`: `read`,
	} {
		h.wantAction(400, want, strings.Replace(body, "ID", fmt.Sprint(id), 1))
	}
	for want, header := range map[string][]string{
		"unauthorized":       {"Authorization", "", "Origin", h.url},
		"origin_not_allowed": {"Authorization", "", "Cookie", h.cookie("u"), "Origin", "https://other.example"},
	} {
		h.wantBody(want, "POST", "/inbox/action", actionBody(id, "accept"), header...)
	}
	h.wantBody("origin_not_allowed", "POST", "/inbox/action", actionBody(id, "accept"), "Authorization", "", "Cookie", h.cookie("u"))
	h.wantAction(200, `"action":"decline"`, actionBody(id, "decline"))
}
