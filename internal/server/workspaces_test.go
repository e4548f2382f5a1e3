package server

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"herald/internal/notify"
)

// publishLabelled gives user u the messages 0, 1, … with these fields, and returns their ids.
func (h *testServer) publishLabelled(fields ...string) (ids []notify.ID) {
	for i, f := range fields {
		ids = append(ids, h.publish("u", fmt.Sprint(i, f)))
	}
	return ids
}

var labelled = []string{
	`,"workspace":"acme","kind":"comment.new"`, `,"workspace":"acme","kind":"mention"`, `,"workspace":"beta","kind":"comment.new"`,
	`,"kind":"billing"`, `,"workspace":"acme"`,
}

// asUser returns the headers of a request of user u.
func (h *testServer) asUser() []string {
	return []string{"Authorization", "", "Cookie", h.cookie("u"), "Origin", h.url}
}

func (h *testServer) wantBody(want, method, path, body string, header ...string) {
	h.t.Helper()
	if _, got := h.request(method, path, body, header...); !strings.Contains(got, want) {
		h.t.Errorf("%s %s %s: %s, want %s", method, path, body, got, want)
	}
}

func TestListsAndCountsByWorkspaceAndKind(t *testing.T) {
	h := newTestServer(t)
	h.wantBody(`{"unread":0,"kinds":{},"workspaces":{}}`, "GET", "/users/u/inbox/counts", "")
	h.publishLabelled(labelled...)
	for path, header := range map[string][]string{"/inbox": h.asUser(), "/users/u/inbox": nil} {
		for query, want := range map[string][]int{
			"workspace=&kind=": {0, 1, 2, 3, 4}, "workspace=acme": {0, 1, 3, 4}, "workspace=other": {3}, "kind=comment": nil,
			"kind=comment.*&kind=billing": {0, 2, 3}, "workspace=beta&kind=comment.new&kind=mention": {2},
		} {
			_, body := h.request("GET", path+"?"+query, "", header...)
			var page struct{ Items []struct{ Message int } }
			var got []int
			err := json.Unmarshal([]byte(body), &page)
			for _, item := range page.Items {
				got = append(got, item.Message)
			}
			if err != nil || page.Items == nil || !slices.Equal(got, want) {
				t.Errorf("%s?%s: %s, want the messages %v", path, query, body, want)
			}
		}
		const workspaces = `"workspaces":{"acme":3,"beta":1}}`
		h.wantBody(`{"unread":5,"kinds":{"billing":1,"comment.new":2,"mention":1},`+workspaces, "GET", path+"/counts", "", header...)
		h.wantBody(`{"unread":2,"kinds":{"billing":1,"comment.new":1},`+workspaces, "GET", path+"/counts?workspace=beta", "", header...)
		h.wantBody("workspace appears twice", "GET", path+"/counts?workspace=a&workspace=b", "", header...)
	}
	h.wantBody(`"unauthorized"`, "GET", "/inbox/counts", "", "Authorization", "")
}

func TestReadingASelectionTellsOtherDevices(t *testing.T) {
	h := newTestServer(t)
	ids := h.publishLabelled(labelled...)
	c := h.connect("u", "")
	c.next() // hello
	h.wantBody(`{"read":0,"unread":2,"unseen":2}`, "POST", "/inbox/read", fmt.Sprintf(`{"workspace":"acme","upTo":%d}`, ids[3]), h.asUser()...)
	for _, id := range []notify.ID{ids[0], ids[1], ids[3]} {
		_, got, err := c.Read(t.Context())
		if want := fmt.Sprintf(`{"type":"state","id":%d,"read":true,"archived":false,"last":%d,"unread":2,"unseen":2}`, id, ids[4]); err != nil || string(got) != want {
			t.Errorf("got %s, %v; want %s", got, err, want)
		}
	}
}

func TestBackendsMarkForAUser(t *testing.T) {
	h := newTestServer(t)
	ids := h.publishLabelled(labelled...)
	h.wantBody("upTo is required", "POST", "/users/u/inbox/read", `{}`)
	h.wantBody(`"unauthorized"`, "POST", "/users/u/inbox/read", `{"kinds":["*"]}`, h.asUser()...)
	h.wantBody(`"unread":3`, "POST", "/users/u/inbox/read", `{"kinds":["comment.*"]}`)
	h.wantBody(`"device":"backend"`, "GET", fmt.Sprint("/users/u/notifications/", ids[2]), "")
	h.wantBody(`"unread":2`, "POST", "/users/u/inbox/state", fmt.Sprintf(`{"ids":[%d],"archived":true}`, ids[4]))
	h.wantBody(fmt.Sprintf(`{"read":%d,"unread":1`, ids[1]), "POST", "/users/u/inbox/read", fmt.Sprintf(`{"upTo":%d}`, ids[1]))
}
