package sdk_test

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"math"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"herald/sdk"
)

// heldGateway passes each request to the test, and responds when the test tells it to.
type heldGateway struct {
	t        *testing.T
	requests chan heldAppend
}

type heldAppend struct {
	ID     string
	Append json.RawMessage

	status chan int
}

func startWriter(ctx context.Context, t *testing.T) (*sdk.LiveWriter, heldGateway) {
	gateway := heldGateway{t, make(chan heldAppend, 100)}

	client, err := sdk.New("http://127.0.0.1", "key", sdk.Options{HTTPClient: &http.Client{Transport: gateway}, Timeout: time.Hour})
	if err != nil {
		t.Fatal(err)
	}

	return client.LiveWriter(ctx, "answer", sdk.LiveWriterOptions{}), gateway
}

func (g heldGateway) RoundTrip(r *http.Request) (*http.Response, error) {
	request := heldAppend{status: make(chan int)}
	if err := json.NewDecoder(r.Body).Decode(&request); err != nil {
		return nil, err
	}

	g.requests <- request

	select {
	case status := <-request.status:
		return &http.Response{StatusCode: status, Body: io.NopCloser(strings.NewReader(`{"error":"stubbed","detail":"stubbed"}`))}, nil
	case <-r.Context().Done():
		return nil, r.Context().Err()
	}
}

// expect waits for the next request, which must have these messages.
func (g heldGateway) expect(messages string) heldAppend {
	g.t.Helper()

	request := <-g.requests
	if string(request.Append) != messages {
		g.t.Errorf("the request has %d bytes, %.80s, want %d bytes, %.80s", len(request.Append), request.Append, len(messages), messages)
	}

	return request
}

// expectStarted checks how many requests have started by now, and are not yet expected.
func (g heldGateway) expectStarted(n int) {
	g.t.Helper()
	synctest.Wait()

	if len(g.requests) != n {
		g.t.Errorf("%d requests have started, want %d", len(g.requests), n)
	}
}

func (a heldAppend) respond(status int) { a.status <- status }

func write(t *testing.T, w *sdk.LiveWriter, messages ...any) {
	t.Helper()

	for _, message := range messages {
		expectCode(t, w.Write(message), "")
	}
}

func expectCode(t *testing.T, err error, want string) {
	t.Helper()

	failed, ok := errors.AsType[*sdk.Error](err)
	if (want == "" && err != nil) || (want != "" && (!ok || failed.Code != want)) {
		t.Errorf("got the error %v, want the code %q", err, want)
	}
}

func TestWriterStartsAtOnceAndThenTenTimesASecond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, gateway := startWriter(t.Context(), t)

		write(t, w, 1)
		gateway.expectStarted(1)
		gateway.expect("[1]").respond(200)
		gateway.expectStarted(0)

		write(t, w, 2)
		time.Sleep(99 * time.Millisecond)
		write(t, w, 3)
		gateway.expectStarted(0)

		time.Sleep(time.Millisecond)
		gateway.expectStarted(1)
		gateway.expect("[2,3]").respond(200)

		expectCode(t, w.Close(), "")
	})
}

func TestWriterKeepsOneRequestInFlightAndCloseWaitsForAll(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, gateway := startWriter(t.Context(), t)

		write(t, w, 1)
		first := gateway.expect("[1]")
		write(t, w, 2, nil)

		closed := make(chan error, 1)
		go func() { closed <- w.Close() }()

		time.Sleep(time.Minute)
		gateway.expectStarted(0)
		expectCode(t, w.Write(3), "bad_request")

		first.respond(200)
		second := gateway.expect("[2,null]")

		synctest.Wait()
		if len(closed) > 0 {
			t.Error("Close has returned before the last response")
		}

		second.respond(200)
		expectCode(t, <-closed, "")
		expectCode(t, w.Close(), "")
	})
}

func TestWriterFillsARequestToExactly64KiB(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, gateway := startWriter(t.Context(), t)
		text := "<é>" + strings.Repeat("x", 64<<10-len(`["<é>",1]`))

		write(t, w, 0)
		first := gateway.expect("[0]")
		write(t, w, text, 1, text, 10, text+"xx")
		expectCode(t, w.Write(text+"xxx"), "too_large")

		first.respond(200)
		for _, messages := range []string{`["` + text + `",1]`, `["` + text + `"]`, `[10]`, `["` + text + `xx"]`} {
			gateway.expect(messages).respond(200)
		}

		expectCode(t, w.Close(), "")
	})
}

func TestWriterEncodesEachMessageAtWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, gateway := startWriter(t.Context(), t)

		write(t, w, 0)
		first := gateway.expect("[0]")

		message := map[string]int{"n": 1}
		write(t, w, message)
		expectCode(t, w.Write(math.NaN()), "bad_request")
		message["n"] = 2
		write(t, w, message)

		first.respond(200)
		gateway.expect(`[{"n":1},{"n":2}]`).respond(200)
		expectCode(t, w.Close(), "")
	})
}

func TestWriteFailsOnlyWhile1MiBIsWaiting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, gateway := startWriter(t.Context(), t)
		text := strings.Repeat("x", 32<<10-len(`""`))

		write(t, w, 0)
		first := gateway.expect("[0]")
		for range 32 {
			write(t, w, text)
		}
		expectCode(t, w.Write("rejected"), "backlog_full")

		first.respond(200)
		for range 32 {
			gateway.expect(`["` + text + `"]`).respond(200)
		}

		synctest.Wait()
		write(t, w, "accepted")
		gateway.expect(`["accepted"]`).respond(200)
		expectCode(t, w.Close(), "")
	})
}

func TestWriterRetriesWithTheSameIDAndMessages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, gateway := startWriter(t.Context(), t)

		write(t, w, 1)
		first := gateway.expect("[1]")
		write(t, w, 2)
		first.respond(503)

		for _, status := range []int{429, 200} {
			retry := gateway.expect("[1]")
			if retry.ID != first.ID {
				t.Errorf("the retry has the ID %q, want %q", retry.ID, first.ID)
			}

			retry.respond(status)
		}

		second := gateway.expect("[2]")
		if second.ID == first.ID {
			t.Errorf("two appends have the ID %q", first.ID)
		}

		second.respond(200)
		expectCode(t, w.Close(), "")
	})
}

func TestWriterSendsNothingAfterAFinalFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, gateway := startWriter(t.Context(), t)

		write(t, w, 1)
		first := gateway.expect("[1]")
		write(t, w, 2)
		first.respond(403)

		time.Sleep(time.Minute)
		expectCode(t, w.Write(3), "stubbed")
		expectCode(t, w.Close(), "stubbed")
		expectCode(t, w.Close(), "stubbed")
		gateway.expectStarted(0)
	})
}

func TestCanceledContextFailsTheWriter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		w, gateway := startWriter(ctx, t)

		write(t, w, 1)
		gateway.expect("[1]")
		write(t, w, 2)
		cancel()

		expectCode(t, w.Close(), "cancelled")
		gateway.expectStarted(0)
	})
}

// synctest fails a test that leaves a goroutine behind.
func TestWriterThatIsNeverClosedLeavesNoGoroutine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, gateway := startWriter(context.Background(), t)

		write(t, w, 1)
		gateway.expect("[1]").respond(200)
	})
}
