package sdk_test

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"reflect"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"herald/internal/testing/proctest"
	"herald/internal/testing/redistest"
	"herald/sdk"
)

type (
	obj  = map[string]any
	list = []any
)

// call is a call in no particular language. Names are TypeScript's, and durations are seconds. The
// option "take" ends an iteration early, and the method "print" prints the client. The method
// "writeLive" passes a list of messages to a live writer, and closes it.
type call struct {
	ID      int    `json:"id"`
	Client  obj    `json:"client"`
	Method  string `json:"method"`
	Args    list   `json:"args"`
	Options obj    `json:"options"`
}

// reply has a result, or the fields of an error. An error of another type than the SDK's has the code
// "usage".
type reply struct {
	ID     int
	Result any
	Error  obj
}

// A driver makes a call with one SDK, and cancels it when ctx ends.
type driver func(ctx context.Context, c call) reply

var languages = []struct {
	name  string
	start func(*testing.T) driver
	fetch bool // it is the TypeScript SDK
	brief bool // it runs only the scenarios that depend on the runtime
}{
	{name: "Go", start: func(*testing.T) driver { return driveGo }},
	{name: "Python", start: startPython},
	{name: "Node", fetch: true, start: func(t *testing.T) driver {
		return startDriver(t, redistest.Require(t, "node"), "testdata/driver.mjs")
	}},
	{name: "Deno", fetch: true, brief: true, start: func(t *testing.T) driver {
		return startDriver(t, installed(t, "../e2e/runtimes/node_modules/@deno/linux-x64-glibc/deno"), "run", "--allow-all", "--quiet", "testdata/driver.mjs")
	}},
	{name: "Bun", fetch: true, brief: true, start: func(t *testing.T) driver {
		return startDriver(t, installed(t, "../e2e/runtimes/node_modules/@oven/bun-linux-x64-baseline/bin/bun"), "run", "testdata/driver.mjs")
	}},
}

func startPython(t *testing.T) driver { return startDriver(t, python(t), "-B", "testdata/driver.py") }

func startDriver(t *testing.T, program string, args ...string) driver {
	t.Helper()
	cmd := exec.Command(program, args...)
	cmd.Env = []string{"PYTHONPATH=../../sdk/python/src", "DENO_NO_UPDATE_CHECK=1", "DO_NOT_TRACK=1", "HOME=" + t.TempDir()}
	cmd.Stderr, cmd.SysProcAttr = os.Stderr, proctest.Attr(syscall.SIGKILL)
	in, out := json.NewEncoder(must(cmd.StdinPipe())), bufio.NewReader(must(cmd.StdoutPipe()))
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	var pending sync.Map // chan reply by id
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		for replies := json.NewDecoder(out); ; {
			var r reply
			if replies.Decode(&r) != nil {
				return
			}
			waiting, _ := pending.Load(r.ID)
			waiting.(chan reply) <- r
		}
	}()
	t.Cleanup(func() { _ = cmd.Process.Kill(); <-ended; _ = cmd.Wait() })
	var mu sync.Mutex
	var last int // guarded by mu, as is in
	return func(ctx context.Context, c call) reply {
		replied := make(chan reply, 1)
		mu.Lock()
		last++
		c.ID = last
		pending.Store(c.ID, replied)
		_ = in.Encode(c) // fails if the driver has ended
		mu.Unlock()
		defer context.AfterFunc(ctx, func() {
			mu.Lock()
			defer mu.Unlock()
			_ = in.Encode(obj{"id": c.ID, "cancel": true})
		})()
		select {
		case r := <-replied:
			return r
		case <-ended:
			return reply{Error: obj{"code": "bug", "text": "the driver has ended"}}
		}
	}
}

func driveGo(ctx context.Context, c call) reply {
	result, err := callGo(ctx, c)
	if err == nil {
		return reply{Result: convert[any](result)}
	}
	fields := obj{"code": "usage"}
	if e, ok := errors.AsType[*sdk.Error](err); ok {
		fields = obj{"status": e.Status, "code": e.Code, "detail": e.Detail, "retryable": e.Retryable, "partial": e.Partial}
		if e.RetryAfter > 0 {
			fields["retryAfter"] = e.RetryAfter.Seconds()
		}
		fields["idempotencyKey"] = e.IdempotencyKey
	}
	fields["text"] = fmt.Sprintf("%v %#v", err, err)
	return reply{Error: convert[obj](fields)}
}

func callGo(ctx context.Context, c call) (any, error) {
	options := inNanoseconds(c.Options)
	switch c.Method {
	case "userToken":
		return sdk.UserToken(c.Args[0].(string), c.Args[1].(string), convert[sdk.TokenOptions](options))
	case "verifyWebhook":
		header := http.Header{}
		for name, value := range convert[map[string]string](c.Args[2]) {
			header.Set(name, value)
		}
		return sdk.VerifyWebhook(c.Args[0].(string), []byte(c.Args[1].(string)), header, convert[sdk.WebhookOptions](options))
	}
	o := convert[sdk.Options](inNanoseconds(c.Client))
	if c.Client["retryFor"] == 0 {
		o.RetryFor = -1
	}
	client, err := sdk.New(c.Client["url"].(string), c.Client["apiKey"].(string), o)
	if err != nil || c.Method == "print" {
		return fmt.Sprintf("%v %+v %#v", client, client, client), err
	}
	if c.Method == "writeLive" {
		return nil, writeLive(ctx, client, c)
	}
	method := reflect.ValueOf(client).MethodByName(strings.ToUpper(c.Method[:1]) + c.Method[1:])
	in := []reflect.Value{reflect.ValueOf(ctx)}
	for _, arg := range append(c.Args[:len(c.Args):len(c.Args)], options)[:method.Type().NumIn()-1] {
		argType := method.Type().In(len(in))
		if method.Type().IsVariadic() && len(in) == method.Type().NumIn()-1 {
			argType = argType.Elem()
		}
		value := reflect.New(argType)
		if err := json.Unmarshal(must(json.Marshal(arg)), value.Interface()); err != nil {
			panic(err)
		}
		in = append(in, value.Elem())
	}
	if email := options["email"]; email != nil {
		message := in[len(c.Args)]
		message.Set(reflect.ValueOf(sdk.MessageWithEmail{Message: message.Interface(), Email: convert[sdk.Email](email)}))
	}
	out := method.Call(in)
	if out[0].Kind() == reflect.Func {
		items := list{}
		for item, failed := range out[0].Seq2() {
			if !failed.IsNil() {
				return nil, failed.Interface().(error)
			}
			if items = append(items, item.Interface()); len(items) == options["take"] {
				break
			}
		}
		return items, nil
	}
	err, _ = out[len(out)-1].Interface().(error)
	return out[0].Interface(), err
}

func inNanoseconds(fields obj) obj {
	fields = maps.Clone(fields)
	for _, name := range []string{"retryFor", "timeout", "waitForAck", "ttl", "tolerance"} {
		if seconds, ok := fields[name]; ok {
			fields[name] = time.Duration(convert[float64](seconds) * float64(time.Second))
		}
	}
	return fields
}

// convert passes a value through JSON.
func convert[T any](v any) (to T) {
	if err := json.Unmarshal(must(json.Marshal(v)), &to); err != nil {
		panic(err)
	}
	return to
}
