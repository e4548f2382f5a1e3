package server

import "context"

// contact tells the modules that the inboxes of users are about to be read.
func (s *Server) contact(ctx context.Context, userIDs ...string) {
	for i := range s.features {
		if contact := s.features[i].Contact; contact != nil {
			contact(ctx, userIDs...)
		}
	}
}
