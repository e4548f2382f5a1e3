package recipients

import (
	"fmt"
	"strings"
	"testing"
)

func TestChannelOfMutedKindGetsWarning(t *testing.T) {
	const want = `"a.b" has webpush on`

	for entries, warns := range map[string]bool{
		`{"kind":"a.b","default":{"inbox":false,"webpush":true}}`:                            true,
		`{"kind":"a.b","default":{"inbox":false},"lockedChannels":["webpush"]}`:              true,
		`{"kind":"a.*","default":{"inbox":false}},{"kind":"a.b","default":{"webpush":true}}`: true,
		`{"kind":"a.b","default":{"inbox":false,"webpush":true},"locked":true}`:              false,
		`{"kind":"a.b","default":{"inbox":false,"webpush":false}}`:                           false,
		`{"kind":"a.b","default":{"inbox":true,"webpush":true}}`:                             false,
	} {
		c, err := ParseCatalogue([]byte("[" + entries + "]"))
		if err != nil || strings.Contains(fmt.Sprint(c.Warnings()), want) != warns {
			t.Errorf("%s: %q, %v", entries, c.Warnings(), err)
		}
	}

	d := Document{Channels: map[string]Switches{"a.b": {Inbox: false, "webpush": true}, "c": {"webpush": true}}}
	if got := d.Warnings(); len(got) != 1 || !strings.Contains(got[0], want) {
		t.Errorf("a user's preferences: %q", got)
	}
}
