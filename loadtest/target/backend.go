//go:build linux

package target

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	"herald/loadtest/wire"
)

// IsGateway reports whether the server speaks the gateway's whole protocol.
func (s *Server) IsGateway() bool {
	_, ok := s.Dialect.(*herald)
	return ok
}

// NotifyWith returns a template of a publish to a gateway with further JSON fields, each followed
// by a comma, and if keyed is set with an idempotency key as the SDKs generate it.
func (s *Server) NotifyWith(message []byte, fields string, keyed bool) []byte {
	if keyed {
		return s.notify(message, fields, keyHeader, "Idempotency-Unique: true")
	}
	return s.notify(message, fields)
}

// NotifyWithChosenKey returns a template of a publish to a gateway with an idempotency key that the
// app has chosen, which the gateway must check for reuse.
func (s *Server) NotifyWithChosenKey(message []byte) []byte { return s.notify(message, "", keyHeader) }

const keyHeader = "Idempotency-Key: " + wire.AnyStamp

func (s *Server) notify(message []byte, fields string, more ...string) []byte {
	headers := append([]string{jsonType, s.Dialect.(*herald).authorization()}, more...)
	return wire.Post(s.Addr, "/notify", []byte(`{"userId":"`+wire.AnyUser+`",`+fields+`"message":`+string(message)+`}`), headers...)
}

// NotifyAll returns a request to a gateway that publishes one message to all these users.
func (s *Server) NotifyAll(users []int, message []byte) []byte {
	return s.NotifyAllWith(users, "", message)
}

// NotifyAllWith is NotifyAll with further JSON fields, each followed by a comma.
func (s *Server) NotifyAllWith(users []int, fields string, message []byte) []byte {
	return s.Broadcast(`"userIds":`+idList(users)+","+fields, message)
}

// Broadcast returns a request to a gateway that publishes to the audience that some JSON fields name,
// each followed by a comma.
func (s *Server) Broadcast(fields string, message []byte) []byte {
	return s.post("/notify", `{`+fields+`"message":`+string(message)+`}`)
}

// AddMembers returns a request to a gateway that adds users to a topic.
func (s *Server) AddMembers(topic string, users []int) []byte {
	return s.post("/topics/"+topic+"/members", `{"add":`+idList(users)+`}`)
}

// Update returns a template of a request to a gateway that updates the live resource "page:<user>".
func (s *Server) Update(message []byte) []byte {
	return s.post("/live", `{"about":"page:`+wire.AnyUser+`","message":`+string(message)+`}`)
}

// Allow returns a request to a gateway that lets up to 1,000 users watch one of those resources.
func (s *Server) Allow(resource int, users []int) []byte {
	return s.post("/live/access", `{"about":"page:`+wire.UserID(resource)+`","allow":`+idList(users)+`}`)
}

// Recall returns a request to a gateway that recalls an event for all users. The names must be safe in a URL.
func (s *Server) Recall(about, ref string) []byte {
	get := wire.Get(s.Addr, "/notifications?about="+about+"&ref="+ref, s.Dialect.(*herald).authorization())

	return append([]byte(http.MethodDelete), get[len(http.MethodGet):]...)
}

// Delivered returns how many copies of a broadcast a gateway has stored; 0 if it does not respond.
func (s *Server) Delivered(ctx context.Context, broadcast string) int64 {
	var status struct{ Delivered int64 }
	body, _ := s.get(ctx, s.url()+"/broadcasts/"+broadcast, "Bearer "+s.Dialect.(*herald).key)
	_ = json.Unmarshal(body, &status)
	return status.Delivered
}

func idList(users []int) string {
	ids := make([]string, len(users))
	for i, user := range users {
		ids[i] = wire.UserID(user)
	}
	return `["` + strings.Join(ids, `","`) + `"]`
}

func (s *Server) post(path, body string) []byte {
	return wire.Post(s.Addr, path, []byte(body), jsonType, s.Dialect.(*herald).authorization())
}

func (s *Server) put(path, body string) []byte {
	post := s.post(path, body)

	return append([]byte(http.MethodPut), post[len(http.MethodPost):]...)
}

// SetPreferences returns a template of a request that changes a user's stored preferences.
func (s *Server) SetPreferences(document string) []byte {
	return s.put("/users/"+wire.AnyUser+"/preferences", document)
}

// RegisterWorkspace returns a request that registers a workspace, whose id is also its name.
func (s *Server) RegisterWorkspace(id string) []byte {
	return s.put("/workspaces/"+id, `{"name":"`+id+`"}`)
}

// MarkKindRead returns a template of a backend's request that marks a user's notifications of a kind as read.
func (s *Server) MarkKindRead(kind string) []byte {
	return s.post("/users/"+wire.AnyUser+"/inbox/read", `{"kinds":["`+kind+`"]}`)
}

// InboxOf returns a template of a backend's request for a user's inbox.
func (s *Server) InboxOf() []byte {
	return wire.Get(s.Addr, "/users/"+wire.AnyUser+"/inbox", s.Dialect.(*herald).authorization())
}

// Acknowledged reports whether a gateway's receipt of a notification shows an ack.
func (s *Server) Acknowledged(ctx context.Context, user int, id int64) bool {
	var receipt struct{ Acknowledged bool }
	url := fmt.Sprintf("%s/users/%s/notifications/%d", s.url(), wire.UserID(user), id)
	body, _ := s.get(ctx, url, "Bearer "+s.Dialect.(*herald).key)
	return json.Unmarshal(body, &receipt) == nil && receipt.Acknowledged
}

// Goroutines reads the gateway's metrics; 0 if its admin listener is unknown.
func (s *Server) Goroutines(ctx context.Context) int64 { return s.metric(ctx, "go_goroutines ") }

// HeapInUse returns the bytes of a gateway's heap objects, without garbage; 0 if unknown.
func (s *Server) HeapInUse(ctx context.Context) (n int64) {
	var profile []byte
	for range 2 { // a sync.Pool keeps its objects for one more collection
		profile, _ = s.get(ctx, s.Admin+"/debug/pprof/heap?gc=1&debug=1", "Bearer "+s.Dialect.(*herald).key)
	}
	_, text, _ := bytes.Cut(profile, []byte("\n# HeapAlloc = "))
	_, _ = fmt.Sscan(string(text), &n)
	return n
}

// Metric returns the sum of the series that begin with prefix, over all gateways that share the load.
func (s *Server) Metric(ctx context.Context, prefix string) int64 {
	sum := s.metric(ctx, prefix)
	for _, node := range s.others {
		sum += node.metric(ctx, prefix)
	}
	return sum
}

func (s *Server) metric(ctx context.Context, prefix string) (sum int64) {
	if s.Admin == "" {
		return 0
	}
	body, _ := s.get(ctx, s.Admin+"/metrics", "")
	for line := range bytes.Lines(body) {
		if bytes.HasPrefix(line, []byte(prefix)) {
			n, _ := strconv.ParseFloat(strings.TrimSpace(string(line[bytes.LastIndexByte(line, ' '):])), 64)
			sum += int64(n)
		}
	}
	return sum
}

func (s *Server) url() string {
	if s.TLS != nil {
		return "https://" + s.Addr
	}
	return "http://" + s.Addr
}

// get is for occasional requests, without keep-alive. ok is false unless the status is 200.
func (s *Server) get(ctx context.Context, url, authorization string) (body []byte, ok bool) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, false
	}
	if authorization != "" {
		req.Header.Set("Authorization", authorization)
	}
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true, DisableCompression: true, TLSClientConfig: s.TLS}, Timeout: 5 * time.Second}
	resp, err := client.Do(req)
	if err != nil {
		return nil, false
	}
	defer func() { _ = resp.Body.Close() }()
	body, err = io.ReadAll(resp.Body)
	return body, err == nil && resp.StatusCode == http.StatusOK
}
