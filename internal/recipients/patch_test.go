package recipients

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"herald/internal/notify"
)

func TestPatchMerges(t *testing.T) {
	const before = `{"muted":["a"],"quietHours":{"from":"22:00","to":"07:00","timezone":"Europe/Berlin"},"channels":{"b*":{"email":false,"webpush":true}}}`
	for patch, want := range map[string]string{
		`{"kinds":[1],"extraChannels":["mobile"]}`:                                                                before,
		`{"muted":null,"quietHours":null,"channels":null}`:                                                        `{}`,
		`{"muted":["c","c"],"quietHours":{"to":"8 AM","timezone":null},"channels":{"b*":null}}`:                   `{"muted":["c"],"quietHours":{"from":"22:00","to":"08:00"}}`,
		`{"muted":[],"quietHours":null,"channels":{"b*":{"email":null,"inbox":false},"c":[],"d":{"email":null}}}`: `{"channels":{"b*":{"inbox":false,"webpush":true}}}`,
	} {
		d := mustParse(t, before)
		if err := d.Patch([]byte(patch)); err != nil || string(d.json()) != want {
			t.Errorf("%s: %s, %v", patch, d.json(), err)
		}
	}
}

// patterns returns n different ones, each as format has it.
func patterns(n int, format string) string {
	list := make([]string, n)
	for i := range list {
		list[i] = fmt.Sprintf(format, i)
	}
	return strings.Join(list, ",")
}

func TestABadDocumentNamesItsField(t *testing.T) {
	for body, field := range map[string]string{
		`null`: "", `[]`: "", `{`: "", `{"quiet_hours":{}}`: "quiet_hours", `{"muted":[],"muted":[]}`: "muted",
		`{"muted":"a"}`: "muted", `{"muted":["a",1]}`: "muted[1]", `{"muted":[null]}`: "muted[0]", `{"muted":["*.a"]}`: "muted[0]",
		`{"muted":["a\u0001"]}`: "muted[0]", `{"muted":[" a"]}`: "muted[0]", `{"muted":["` + strings.Repeat("a", 129) + `"]}`: "muted[0]",
		`{"channels":7}`: "channels", `{"channels":{"":{}}}`: `channels.""`, `{"channels":{"a":false}}`: "channels.a",
		`{"channels":{"a":{"push":false}}}`: "channels.a.push", `{"channels":{"a":{"email":"no"}}}`: "channels.a.email",
		`{"quietHours":{"to":"07:00"}}`: "quietHours.from", `{"quietHours":{"from":"25:00"}}`: "quietHours.from",
		`{"quietHours":{"from":"7:00","to":"07:00"}}`: "quietHours.to", `{"quietHours":{"timezone":"Mars/Olympus"}}`: "quietHours.timezone",
		`{"channels":{` + patterns(5000, `"%d":null`) + `}}`:                        "channels",
		`{"muted":[` + patterns(201, `"%d"`) + `]}`:                                 "muted",
		`{"muted":["a"],"channels":{` + patterns(200, `"%d":{"email":true}`) + `}}`: "muted and channels",
		`{"muted":[` + patterns(200, `"%d`+strings.Repeat("<", 100)+`"`) + `]}`:     "muted",
	} {
		err := new(Document).Patch([]byte(body))
		if e, ok := errors.AsType[*notify.FieldError](err); !ok || e.Field != field || e.Size {
			t.Errorf("%.80s: %v", body, err)
		}
	}
}

func TestAnImportKeepsTheSwitchesAndLinksOfUnknownChannels(t *testing.T) {
	const exported = `{"channels":{"a":{"fax":false}},"linked":{"fax":{"locale":"de"}}}`

	if d, err := ParseDocument([]byte(exported)); err != nil || string(d.json()) != exported {
		t.Errorf("%s, %v", d.json(), err)
	}
	if _, err := ParseDocument([]byte(`{"channels":{"a":{"e-mail":false}}}`)); err == nil {
		t.Error("no channel can have that name")
	}
}

func TestTurnOffOverridesNarrowerPatternsOfAFullDocument(t *testing.T) {
	d := mustParse(t, `{"channels":{`+patterns(200, `"%d":{"email":true,"webpush":false}`)+`}}`)
	d.TurnOff("email")
	c := Choice{Document: mustParse(t, string(d.json()))}
	if c.allows("7", "email") || c.allows("other", "email") || c.allows("7", "webpush") || !c.allows("other", "webpush") {
		t.Errorf("%.200s", d.json())
	}
}

func TestABadCatalogueNamesItsField(t *testing.T) {
	for text, want := range map[string]string{
		``: "the file", `null`: "array", `{"kind":"a"}`: "array", `["a"]`: "[0] must be a JSON object", `[{"label":"A"}]`: "[0].kind is required",
		`[{"kind":"a"},{"kind":"a"}]`: `[1].kind "a" appears twice`, `[{"kind":"a","lock":true}]`: "[0].lock is not", `[{"kind":"a","locked":"yes"}]`: "[0].locked must",
		`[{"kind":"a","label":{"en":1}}]`: "[0].label must", `[{"kind":"a","default":{"sms":true}}]`: "[0].default.sms is not",
	} {
		if _, err := ParseCatalogue([]byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func FuzzParseDocument(f *testing.F) {
	f.Add([]byte(`{"muted":["a*"],"channels":{"a.b":{"inbox":true}},"quietHours":{"from":"24:00","to":"7 AM","timezone":"europe/berlin"}}`))
	f.Fuzz(func(t *testing.T, body []byte) {
		d, err := ParseDocument(body)
		if err != nil {
			return
		}
		stored, err := documentOf(d.record(written))
		if again := mustParse(t, string(d.json())); err != nil || string(stored.json()) != string(d.json()) || !reflect.DeepEqual(stored, again) {
			t.Errorf("%s is stored as %s and imported as %s: %v", d.json(), stored.json(), again.json(), err)
		}
	})
}

func FuzzParseCatalogue(f *testing.F) {
	f.Add([]byte(`[{"kind":"billing.*","label":{"en":"Billing"},"locked":true},{"kind":"tips","label":"Tips","default":{"inbox":false}}]`))
	f.Fuzz(func(t *testing.T, text []byte) {
		c, _ := ParseCatalogue(text)
		for _, k := range c.Kinds() {
			if checkPattern(k.Kind) != nil || k.Locked != nil && !strings.HasSuffix(k.Kind, "*") && c.Locks(k.Kind, Inbox) != *k.Locked {
				t.Errorf("%+v", k)
			}
		}
	})
}
