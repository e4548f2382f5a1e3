package server

// A user's request counts once towards Options.UserRequests, and once more for each requestWeight of
// its work. Otherwise a user with a large inbox could occupy Redis within the limit. The weights follow
// Redis's CPU time, and a default page of small notifications stays below requestWeight.
const (
	requestWeight = 64 << 10
	itemWeight    = 1 << 10 // of a notification or change that is read, in addition to its bytes
	markWeight    = 4 << 10 // of a notification that is marked
	watchWeight   = 4 << 10 // of a live resource that a new event stream or poll goes on watching
)

// AllowRequest counts one request toward a user's request limit, or returns false if the user is over it.
func (s *Server) AllowRequest(userID string) bool { return s.own.Allow(userID) }

// ChargeRequests counts work that is already done toward that limit.
func (s *Server) ChargeRequests(userID string, n int) { s.own.Charge(userID, n) }

// chargeRead counts the work of reading items, which have so many bytes in all, for a user.
func (s *Server) chargeRead(userID string, items, bytes int) {
	s.own.Charge(userID, (items*itemWeight+bytes)/requestWeight)
}

// chargeMarks counts the work of marking n notifications for a user.
func (s *Server) chargeMarks(userID string, n int) {
	s.own.Charge(userID, n*markWeight/requestWeight)
}
