package server

import (
	"github.com/valyala/fasthttp"

	"herald/internal/notify"
	"herald/internal/publishing"
)

// The dashboard counts a rejected notification once for each recipient. A broadcast counts as one, and so does a
// request or an item whose recipients have not been read.

// recipientsKey holds the number of recipients of a publish that has failed as a whole.
type recipientsKey struct{}

func countRecipients(items ...notify.BatchItem) (n uint64) {
	for i := range items {
		n += uint64(max(1, len(items[i].Users)))
	}

	return n
}

// countRejectedRequest counts a request that gets an error response, if it is a publish.
func (s *Server) countRejectedRequest(c *fasthttp.RequestCtx) {
	recipients, wasRead := c.UserValue(recipientsKey{}).(uint64)
	path := string(c.URI().PathOriginal())

	if wasRead || (c.IsPost() && (path == "/notify" || path == "/notify/batch")) {
		s.rejected.Add(max(1, recipients))
	}
}

// countRejectedItems counts the invalid items of a batch that has been accepted.
func (s *Server) countRejectedItems(items []notify.BatchItem) {
	for i := range items {
		if items[i].Err != nil {
			s.rejected.Add(countRecipients(items[i]))
		}
	}
}

// countRejectedReceipts counts the recipients whose shard of a Redis Cluster has failed.
func (s *Server) countRejectedReceipts(receipts []publishing.Receipt) {
	for i := range receipts {
		if receipts[i].Err != nil {
			s.rejected.Add(1)
		}
	}
}
