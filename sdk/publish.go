package sdk

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"
)

// NotifyOptions is the set of options for [Client.Notify] and [Client.NotifyBatch]. The zero value
// uses the defaults.
type NotifyOptions struct {
	// Your own key for this call. It makes it safe to repeat the whole call, for example after a
	// crash. The default is a random key.
	IdempotencyKey string

	// How long to wait for one of the user's devices to acknowledge the notification. The maximum
	// is 30 seconds. It requires a single UserID. [Client.NotifyBatch] ignores it.
	WaitForAck time.Duration

	// A W3C trace context, which travels with the notification.
	Traceparent string
}

// temporary are the codes of a user whose shard is down.
var temporary = []string{"unavailable", "overloaded", "unconfirmed", "draining"}

var itemName = regexp.MustCompile(`^notifications\[\d+]`)

// Notify sends a notification to users, to topics or to everyone.
//
// The call succeeds only if Herald accepted the notification for every recipient. Every request has
// an idempotency key, so a retry stores no duplicate. A long list of UserIDs is split into
// several requests.
//
// The API key needs the scope "publish", or "broadcast" to send to topics or everyone.
//
// It returns a receipt with the notification's ID. With UserIDs, the receipt's Results has an entry
// for each user.
func (c *Client) Notify(ctx context.Context, n Notification, o NotifyOptions) (Receipt, error) {
	tooLarge := n.Email.checkFiles("", maxFileBytes)
	if tooLarge != nil {
		return Receipt{}, tooLarge
	}

	pieces, err := c.split(n, 0)
	if err != nil {
		return Receipt{}, err
	}
	requests := make([]request, len(pieces))
	for i, p := range pieces {
		requests[i] = request{path: []string{"notify"}, body: p.json, cost: p.recipients}
		if o.WaitForAck > 0 {
			requests[i].wait = o.WaitForAck
			requests[i].query = url.Values{"wait": {"ack"}, "timeout": {fmt.Sprint(max(1, o.WaitForAck.Milliseconds()), "ms")}}
		}
	}
	return c.publish(ctx, requests, o, join)
}

// NotifyBatch sends many different notifications in one call.
//
// If a notification is invalid, Herald still sends the others, and then the call fails. The error's
// Partial tells you which notifications were sent.
//
// It returns a receipt whose Results has an entry for each notification, in order.
//
// The API key needs the scope "publish".
func (c *Client) NotifyBatch(ctx context.Context, notifications []Notification, o NotifyOptions) (Receipt, error) {
	var pieces []piece
	for i, n := range notifications {
		tooLarge := n.Email.checkFiles(fmt.Sprintf("notifications[%d].", i), maxSentFileBytes)
		if tooLarge != nil {
			return Receipt{}, tooLarge
		}

		more, err := c.split(n, i)
		if err != nil {
			return Receipt{}, err
		}
		pieces = append(pieces, more...)
	}
	requests, err := c.pack(pieces)
	if err != nil {
		return Receipt{}, err
	}
	return c.publish(ctx, requests, o, func(responses []Receipt) Receipt {
		all, items, known := join(responses), make([][]Receipt, len(notifications)), 0
		for i, result := range all.Results[:min(len(all.Results), len(pieces))] {
			item := pieces[i].item
			result.Error = itemName.ReplaceAllString(result.Error, fmt.Sprintf("notifications[%d]", item))
			items[item], known = append(items[item], result), item+1
		}
		if len(all.Results) < len(pieces) {
			items = items[:known]
		}
		merged := Receipt{OK: true, Results: make([]Receipt, len(items)), Warnings: all.Warnings}
		for i, parts := range items {
			merged.Results[i] = join(parts)
		}
		return merged
	})
}

// publish sends the requests in order, and stops at the first that fails.
func (c *Client) publish(ctx context.Context, requests []request, o NotifyOptions, merge func([]Receipt) Receipt) (Receipt, error) {
	key := cmp.Or(o.IdempotencyKey, rand.Text())
	var responses []Receipt
	fail := func(err *Error) (Receipt, error) {
		if err.IdempotencyKey = key; len(responses) > 0 {
			err.Partial = new(merge(responses))
			err.Partial.OK = false
		}
		return Receipt{}, err
	}
	for i, r := range requests {
		r.method, r.header = "POST", http.Header{"Idempotency-Key": {keyOfChunk(key, i)}}
		if o.IdempotencyKey == "" {
			r.header.Set("Idempotency-Unique", "true")
		}
		if printable(o.Traceparent) { // the gateway too ignores an invalid one
			r.header.Set("Traceparent", o.Traceparent)
		}
		err := c.send(ctx, r, func(body []byte) *Error {
			var response Receipt
			if decode(body, &response) != nil || !response.OK && response.Error == "" {
				return &Error{Status: http.StatusOK, Code: "unexpected_response", Detail: "the response is not a receipt; check the URL"}
			}
			responses = append(responses[:i], response)
			for _, code := range response.failures() {
				if slices.Contains(temporary, code) {
					return &Error{Status: http.StatusOK, Code: code, Detail: "some recipients were not served", Retryable: true}
				}
			}
			return nil
		})
		if err != nil {
			return fail(err)
		}
	}
	receipt := merge(responses)
	if rejected := receipt.failures(); len(rejected) > 0 {
		code := rejected[0]
		if strings.Contains(code, " ") {
			code = "bad_request"
		}
		return fail(&Error{Status: http.StatusOK, Code: code, Detail: "not everything was published: " + rejected[0]})
	}
	return receipt, nil
}

// keyOfChunk returns the key itself for the first chunk, if a header can carry it unchanged.
func keyOfChunk(key string, chunk int) string {
	if chunk == 0 && printable(key) && len(key) <= 255 && !strings.Contains(key, `"`) {
		return key
	}
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%d:%s", chunk, key)))
}

func (r Receipt) failures() (list []string) {
	if r.Error != "" {
		list = append(list, r.Error)
	}
	for _, result := range r.Results {
		list = append(list, result.failures()...)
	}
	return list
}

// join returns the receipt that one request for all parts would have had.
func join(parts []Receipt) Receipt {
	if len(parts) == 1 {
		return parts[0]
	}
	all := Receipt{Results: []Receipt{}}
	for _, part := range parts {
		all.Error = cmp.Or(all.Error, part.Error)
		all.Results = append(all.Results, part.Results...)
		all.Warnings = append(all.Warnings, part.Warnings...)
	}
	all.OK, all.Warnings = all.Error == "", distinct(all.Warnings)
	return all
}
