// Command sdk-driver makes calls with the Go SDK, as the drivers in tests/sdk/testdata do with the others:
// one line of JSON in, and one out. It is built in a release's module, so it imports that release's SDK.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"log"
	"net/http"
	"os"
	"reflect"
	"strings"
	"time"

	"herald/sdk"
)

type call struct {
	Client struct {
		URL, APIKey string
		Timeout     time.Duration // in seconds
	}
	Method string
	Args   []json.RawMessage

	Options map[string]any // the fields of the last argument, if it has any
}

func main() {
	for in := json.NewDecoder(os.Stdin); in.More(); {
		var c call
		check(in.Decode(&c))
		result, err := c.run()
		reply := map[string]any{"result": result}
		if e, ok := errors.AsType[*sdk.Error](err); ok {
			reply["error"] = map[string]any{"status": e.Status, "code": e.Code, "retryable": e.Retryable, "text": e.Error()}
		} else {
			check(err)
		}
		check(json.NewEncoder(os.Stdout).Encode(reply))
	}
}

func (c call) run() (any, error) {
	switch c.Method {
	case "userToken":
		return sdk.UserToken(decode[string](c.Args[0]), decode[string](c.Args[1]), sdk.TokenOptions{})
	case "verifyWebhook":
		header := http.Header{}
		for name, value := range decode[map[string]string](c.Args[2]) {
			header.Set(name, value)
		}
		return sdk.VerifyWebhook(decode[string](c.Args[0]), []byte(decode[string](c.Args[1])), header, sdk.WebhookOptions{})
	}
	if len(c.Options) > 0 {
		last, err := json.Marshal(c.Options)
		check(err)
		c.Args = append(c.Args, last)
	}
	client, err := sdk.New(c.Client.URL, c.Client.APIKey, sdk.Options{Timeout: c.Client.Timeout * time.Second})
	check(err)
	method := reflect.ValueOf(client).MethodByName(strings.ToUpper(c.Method[:1]) + c.Method[1:])
	args := []reflect.Value{reflect.ValueOf(context.Background())}
	for i := range method.Type().NumIn() - 1 {
		arg := reflect.New(method.Type().In(i + 1))
		if i < len(c.Args) { // options keep their zero value
			check(json.Unmarshal(c.Args[i], arg.Interface()))
		}
		args = append(args, arg.Elem())
	}
	invoke := method.Call
	if method.Type().IsVariadic() {
		invoke = method.CallSlice
	}
	results := invoke(args)
	if results[0].Kind() != reflect.Func {
		err, _ = results[len(results)-1].Interface().(error)
		return results[0].Interface(), err
	}
	var items []any
	for item, failure := range results[0].Seq2() {
		items = append(items, item.Interface())
		err, _ = failure.Interface().(error)
	}
	return items, err
}

func decode[T any](text json.RawMessage) (value T) {
	check(json.Unmarshal(text, &value))
	return value
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
