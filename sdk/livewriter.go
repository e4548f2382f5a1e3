package sdk

import (
	"context"
	"encoding/json"
	"sync"
	"time"
)

const (
	maxAppendBytes  = 64 << 10 // of the JSON array, with its brackets and commas
	maxWaitingBytes = 1 << 20
	appendInterval  = 100 * time.Millisecond
)

// LiveWriterOptions is the configuration of a [LiveWriter].
type LiveWriterOptions struct {
	// The resource's workspace. The same name in another workspace, or in none, is another resource.
	Workspace string

	// How long Herald keeps the whole list after each request, at most 30 days.
	TTL time.Duration
}

// LiveWriter is a queue that appends messages to one resource in order. It is safe for concurrent
// use. Once a request has failed and its retries have ended, it sends nothing more, and both methods
// return that error.
type LiveWriter struct {
	send      func(messages []any) error
	sender    sync.WaitGroup // one goroutine, which runs only while there is something to send
	nextStart time.Time      // used only by the sender

	mu           sync.Mutex
	waiting      []json.RawMessage
	waitingBytes int
	sending      bool
	closed       bool
	err          error
}

// LiveWriter creates a writer for a stream of messages, such as the chunks of an AI answer.
//
// The writer sends the first message at once. It keeps one request in flight, and starts at most ten
// a second, each with all waiting messages that fit in 64 KiB. It retries as [Client.AppendLive]
// does. Always close it, to learn whether everything was stored. Canceling the context makes it fail.
//
// about is your name for the resource, such as "answer:42".
//
// The API key needs the scope "live".
func (c *Client) LiveWriter(ctx context.Context, about string, o LiveWriterOptions) *LiveWriter {
	return &LiveWriter{send: func(messages []any) error {
		_, err := c.AppendLive(ctx, LiveAppend{About: about, Workspace: o.Workspace, Append: messages, TTL: Duration(o.TTL)})
		return err
	}}
}

// Write encodes a message as JSON and queues it, without waiting for the gateway. It fails with the
// code "too_large" if the message doesn't fit in a request, and with "backlog_full" while 1 MiB is
// waiting. A rejected message doesn't affect the others.
func (w *LiveWriter) Write(message any) error {
	encoded, invalid := encode(message)

	w.mu.Lock()
	defer w.mu.Unlock()

	switch {
	case w.err != nil:
		return w.err
	case w.closed:
		return &Error{Code: "bad_request", Detail: "the writer is closed"}
	case invalid != nil:
		return invalid
	case len(encoded)+len("[]") > maxAppendBytes:
		return &Error{Code: "too_large", Detail: "the message doesn't fit in an append of 64 KiB"}
	case w.waitingBytes >= maxWaitingBytes:
		return &Error{Code: "backlog_full", Detail: "1 MiB of messages is waiting to be sent", Retryable: true}
	}

	w.waiting = append(w.waiting, encoded)
	w.waitingBytes += len(encoded)

	if !w.sending {
		w.sending = true
		w.sender.Go(w.sendAll)
	}

	return nil
}

// Close waits until Herald has stored every message. It leaves the resource as it is.
func (w *LiveWriter) Close() error {
	w.mu.Lock()
	w.closed = true
	w.mu.Unlock()

	w.sender.Wait()

	return w.err
}

func (w *LiveWriter) sendAll() {
	for more := true; more; {
		time.Sleep(time.Until(w.nextStart))
		w.nextStart = time.Now().Add(appendInterval)

		err := w.send(w.takeBatch())

		w.mu.Lock()
		more = err == nil && len(w.waiting) > 0
		w.sending = more
		w.err = err
		w.mu.Unlock()
	}
}

func (w *LiveWriter) takeBatch() (batch []any) {
	w.mu.Lock()
	defer w.mu.Unlock()

	size := len("[")
	for _, message := range w.waiting {
		size += len(message) + 1 // a comma or the closing bracket
		if size > maxAppendBytes {
			break
		}

		batch = append(batch, message)
		w.waitingBytes -= len(message)
	}

	w.waiting = w.waiting[len(batch):]

	return batch
}
