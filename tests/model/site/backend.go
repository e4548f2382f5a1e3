package site

import "net/http"

// Backend sends a request as Client.Backend does. A GET causes no background work, so it leaves s.settled unchanged. If
// the site had no pending work before the GET, the next Advance can therefore skip its call to Settle.
func (s *Site) Backend(method, path, body string, header ...string) Response {
	s.t.Helper()

	settled := s.settled
	response := s.Client.Backend(method, path, body, header...)
	s.settled = settled && method == http.MethodGet

	return response
}

// Operate sends a request of the dashboard's pages to the first node.
func (s *Site) Operate(method, path, body string) Response {
	s.t.Helper()
	s.settled = s.settled && method == http.MethodGet

	answer := s.nodes[0].Operate(method, path, body)

	return Response{Status: answer.Status, Body: []byte(answer.Body)}
}
