package pushoptions

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

func TestWhatIsKeptAndWhatIsReported(t *testing.T) {
	full := strings.Repeat("<", MaxData-len(`{"a":""}`))
	for _, c := range []struct{ push, want, warning string }{
		{`null`, `{map[] {false } }`, ""},
		{`{"data":null,"sound":null,"androidChannel":null,"other":null}`, `{map[] {false } }`, ""},
		{`{"data":{"a":"7","b":12345678901234567890,"c":true,"d":"","e":-1.50},"sound":"a b.caf","androidChannel":"orders"}`,
			`{map[a:7 b:12345678901234567890 c:true d: e:-1.50] {true a b.caf} orders}`, ""},
		{`{ "sound" : false }`, `{map[] {true } }`, ""},
		{`{"data":{"a":"` + full + `"}}`, `{map[a:` + full + `] {false } }`, ""},
		{`{"data":{"a":"` + strings.Repeat(`\u00e9`, 500) + `"}}`, `{map[a:` + strings.Repeat("é", 500) + `] {false } }`, ""},
		{`{"data":{"a":"` + full + `x"}}`, `{map[] {false } }`, "message.push.data.a is left out: data may take 1024 bytes"},
		{`{"data":{"a":"` + full + `","orderId":7}}`, `{map[orderId:7] {false } }`, "message.push.data.a is left out"},
		{`{"data":{"id":1,"identity":2}}`, `{map[identity:2] {false } }`, "message.push.data.id is left out: its name is reserved"},
		{`{"data":{"google.x":1,"gcm":1,"from":1,"aps":1,"body":1,"navigate":1,"group":1}}`, `{map[] {false } }`, "; 2 more fields"},
		{`{"data":{"a":{},"b":[],"c":null,"":1,"d":1}}`, `{map[d:1] {false } }`, "message.push.data.c is left out: it must be a string"},
		{`{"data":{"ana@example.com":[]}}`, `{map[] {false } }`, "a field of message.push.data is left out"},
		{`{"data":"{}","sound":"a"}`, `{map[] {true a} }`, "message.push.data is ignored: it must be an object"},
		{`{"sound":true,"androidChannel":"a"}`, `{map[] {false } a}`, "message.push.sound is ignored: it must be false, or"},
		{`{"sound":""}`, `{map[] {false } }`, "message.push.sound is ignored"},
		{`{"androidChannel":"orders "}`, `{map[] {false } }`, "message.push.androidChannel is ignored"},
		{`{"androidChannel":"` + strings.Repeat("a", maxName+1) + `"}`, `{map[] {false } }`, "1 to 128 bytes"},
		{`{"Sound":"a"}`, `{map[] {false } }`, "message.push.Sound is ignored: push has only"},
		{`true`, `{map[] {false } }`, "message.push is ignored"},
	} {
		o, warnings := Of([]byte(`{"title":"Hi","push":` + c.push + `}`))
		if all := strings.Join(warnings, "; "); fmt.Sprint(o) != c.want || !strings.Contains(all, c.warning) || (all == "") != (c.warning == "") {
			t.Errorf("%.100s: %.100v, %q", c.push, o, all)
		}
	}
	for _, message := range []string{`"push"`, `["push"]`, `{"a":{"push":1}}`, `{"Push":1,"a":"push"}`} {
		if _, warnings := Of([]byte(message)); warnings != nil {
			t.Errorf("%s: %q", message, warnings)
		}
	}
}

// FuzzOf: whatever is published, the data fits and the warnings are few.
func FuzzOf(f *testing.F) {
	f.Add([]byte(`{"push":{"data":{"a":"\u2028","from":1,"b":[]},"sound":false,"androidChannel":"c"}}`))
	f.Fuzz(func(t *testing.T, message []byte) {
		o, warnings := Of(message)
		var b strings.Builder
		e := json.NewEncoder(&b)
		e.SetEscapeHTML(false)
		if err := e.Encode(o.Data); err != nil || b.Len() > MaxData+len("\n") || len(warnings) > maxWarnings+1 {
			t.Errorf("%d bytes, %v, %q", b.Len(), err, warnings)
		}
	})
}
