package notify

import (
	"strings"
	"testing"
)

func TestIntegersAreKeys(t *testing.T) {
	t.Parallel()
	tail := func(fields string) string {
		r, err := ParseRequest([]byte(`{"userId":1,"message":1,` + fields + `}`))
		if err != nil {
			return err.Error()
		}
		return string(AppendTail(nil, &r.Draft))
	}
	for _, form := range []string{`"workspace":N`, `"collapseKey":N`, `"group":{"key":N}`, `"group":{"key":"k","actor":{"id":N}}`} {
		with := func(value string) string { return tail(strings.Replace(form, "N", value, 1)) }
		if got, want := with(`7`), with(`"7"`); got != want {
			t.Errorf("%s: %s, want %s", form, got, want)
		}
		if got := with(`7.5`); !strings.Contains(got, "must be a string or an integer") {
			t.Errorf("%s with a fraction: %s", form, got)
		}
	}
	if _, sel, err := ParseRead([]byte(`{"workspace":7}`)); err != nil || sel.Workspace != "7" {
		t.Errorf("a read selects %+v, %v", sel, err)
	}
}

func TestOnlyTheGatewaySetsSentAt(t *testing.T) {
	t.Parallel()
	if _, err := ParseRequest([]byte(`{"userId":1,"message":1,"sentAt":5}`)); err == nil {
		t.Error("a publisher has set sentAt")
	}
	d := Draft{Message: []byte(`1`), SentAt: 5}
	if got := string(AppendTail(nil, &d)); got != `"sentAt":5,"message":1}` {
		t.Error(got)
	}
	if SameTail(&d, &Draft{Message: d.Message}) {
		t.Error("drafts with different times share a tail")
	}
}
