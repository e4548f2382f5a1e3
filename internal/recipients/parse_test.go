package recipients

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestUnambiguousForms(t *testing.T) {
	const offer, night = `{"muted":["offer"]}`, `{"quietHours":{"from":"22:00","to":"07:00"}}`
	zoned := func(zone string) string {
		return `{"quietHours":{"from":"22:00","to":"07:00","timezone":"` + zone + `"}}`
	}
	for body, want := range map[string]string{
		`{}`: `{}`, `[]`: `{}`, `null`: `{}`, `{"muted":null,"quietHours":null}`: `{}`, `{"muted":{},"quietHours":false}`: `{}`,
		"\ufeff" + offer: offer, `{"Muted":"offer","more":[]}`: offer, `{"muted":{"offer":true,"order":false}}`: offer, `{"muted":{"1":"offer"}}`: offer,

		`{"quietHours":{"from":"22:00:00","to":"07:00:00.000","timezone":null}}`: night,
		`{"quiet_hours":{"from":" 22:00","to":"7:00","x":1}}`:                    night,
		`{"quietHours":{"from":"10 pm","to":"7:00\u202fAM"}}`:                    night,
		`{"quietHours":{"from":[22,0],"to":[6,59,59]}}`:                          night,
		`{"quietHours":{"from":"24:00","to":"07:00"}}`:                           `{"quietHours":{"from":"00:00","to":"07:00"}}`,
		`{"quietHours":{"from":"22:00","to":"24:00"}}`:                           `{"quietHours":{"from":"22:00","to":"00:00"}}`,
		`{"quietHours":{"from":"00:00","to":"23:59:59"}}`:                        `{"quietHours":{"from":"00:00","to":"24:00"}}`,
		`{"quietHours":{"from":"22:00","to":"07:00","time_zone":"utc"}}`:         zoned("UTC"),

		`{"muted":[" offer"]}`: `{"muted":[" offer","offer"]}`,

		zoned(" america/new_york"): zoned("America/New_York"), zoned("Z"): zoned("UTC"), zoned("+05:30"): zoned("+05:30"),
	} {
		p, discarded, err := Parse([]byte(body))
		if got, _ := json.Marshal(p); string(got) != want || discarded != nil || err != nil {
			t.Errorf("%s: %s, %v, %v", body, got, discarded, err)
		}
	}
}

func TestWholeDaysAndOffsets(t *testing.T) {
	for hours, want := range map[QuietHours]bool{
		{From: "00:00", To: "24:00", Timezone: ""}: true, {From: "05:30", To: "05:31", Timezone: "+05:30"}: true, {From: "20:30", To: "20:31", Timezone: "GMT-0330"}: true, {From: "02:00", To: "02:01", Timezone: "UTC+2"}: true,
		{From: "00:00", To: "00:30", Timezone: "-00:30"}: false,
	} {
		if got, err := hours.include(midnight); got != want || err != nil {
			t.Errorf("%+v: %t, %v", hours, got, err)
		}
	}
}

func TestABadFieldDiscardsOnlyItself(t *testing.T) {
	for hours, cause := range map[string]string{
		`{}`: "from is missing", `[]`: "from is missing", `"22:00-07:00"`: "not a JSON object", `{"from":"22:00"}`: "to is missing",
		`{"from":"25:00","to":"07:00"}`: "from must be", `{"from":"22:00","to":"07:60"}`: "to must be", `{"from":22,"to":7}`: "from must be",
		`{"from":"22:00","to":"22:00"}`: "the same", `{"from":"22:00","to":"07:00","timezone":2}`: "timezone",

		`{"from":"22:00","to":"07:00","timezone":"Etc/Unknown"}`:      "Etc/Unknown",
		`{"from":"22:00","to":"07:00","timezone":"local"}`:            "timezone",
		`{"from":"22:00","to":"07:00","timezone":"../../etc/passwd"}`: "timezone",
	} {
		p, discarded, err := Parse([]byte(`{"muted":["offer"],"quietHours":` + hours + `}`))
		if err != nil || !p.mutes("offer") || p.QuietHours != nil || len(discarded) != 1 || !strings.Contains(discarded[0].Error(), cause) {
			t.Errorf("%s: %+v, %v, %v", hours, p, discarded, err)
		}
	}
	for muted, want := range map[string][]string{`["a",1e999,null,{},"b"]`: {"a", "b"}, `{"a":true,"b":"no"}`: {"a"}, `true`: nil, `7`: nil} {
		p, discarded, err := Parse([]byte(`{"muted":` + muted + `,"quietHours":{"from":"22:00","to":"07:00"}}`))
		if err != nil || !slices.Equal(p.Muted, want) || !p.QuietAt(midnight) || p.QuietAt(midnight.Add(12*time.Hour)) || len(discarded) != 1 {
			t.Errorf("%s: %+v, %v, %v", muted, p, discarded, err)
		}
	}
}

func TestWhatIsNoObjectIsAnError(t *testing.T) {
	for _, body := range []string{``, `<html>`, `["offer"]`, `"offer"`, `{"muted":["offer"]`} {
		if p, discarded, err := Parse([]byte(body)); err == nil {
			t.Errorf("%s: %+v, %v", body, p, errors.Join(discarded...))
		}
	}
}
