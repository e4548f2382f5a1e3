package recipients

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"testing"
	"testing/fstest"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
	"herald/internal/testing/redistest"
)

// obeyEach runs obey.lua for one record and notification at many times, and returns a letter for each.
var obeyEach = (&redisx.Lua{Name: "test", Uses: []*redisx.Lua{Lua}, Defaults: Lua.Defaults, Files: fstest.MapFS{"each.lua": {Data: []byte(`
--#include recipients/obey.lua
--#settings HEAD_END
redis.call('SET', KEYS[1], ARGV[1])
local letters = ''
local n = { kind = ARGV[2], policy = ARGV[3], urgent = ARGV[4] == '1' }
for i = 5, #ARGV do
  local unwanted, quiet = obey(KEYS[1], ARGV[1] ~= '' and redis.call('GETRANGE', KEYS[1], '0', HEAD_END), n, ARGV[i] + 0)
  letters = letters .. (unwanted and 'm' or quiet and 'q' or '.')
end
return letters
`)}}}).Script("test", "each.lua")

func onBoth(t *testing.T, f func(t *testing.T, rdb *redis.Client)) {
	run := func(t *testing.T, addr string) {
		rdb := redis.NewClient(redisx.Configure(&redis.Options{Addr: addr}, time.Minute))
		defer rdb.Close()
		f(t, rdb)
	}
	t.Run("embedded", func(t *testing.T) { run(t, miniredis.RunT(t).Addr()) })
	t.Run("redis", func(t *testing.T) { run(t, redistest.StartAlone(t).Addr) })
}

var written = time.Date(2027, 2, 3, 4, 5, 0, 0, time.UTC)

// agree returns the letters of obeyEach, and fails unless Choice.Mark decides the same.
func agree(t *testing.T, rdb *redis.Client, d Document, c *Catalogue, draft notify.Draft, times ...time.Time) (inGo string) {
	t.Helper()
	args := []any{d.record(written), draft.Kind, c.Policy(draft.Kind), draft.Urgency == notify.UrgencyHigh}
	for _, at := range times {
		marked := draft
		(&Choice{Document: d, catalogue: c, now: at}).Mark(&marked)
		switch args = append(args, at.UnixMilli()); {
		case marked.Skip != 0:
			inGo += "m"
		case marked.Quiet:
			inGo += "q"
		default:
			inGo += "."
		}
	}
	if inLua, err := obeyEach.Run(t.Context(), rdb, []string{"record"}, args...).Text(); err != nil || inLua != inGo {
		kinds, _ := json.Marshal(c.Kinds())
		t.Fatalf("%s with %s for %q, from %v:\nGo  %s\nLua %s %v", d.json(), kinds, draft.Kind, times[0], inGo, inLua, err)
	}
	return inGo
}

func mustParse(t *testing.T, text string) Document {
	t.Helper()
	d, err := ParseDocument([]byte(text))
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return d
}

func TestGoAndLuaMuteTheSame(t *testing.T) {
	onBoth(t, func(t *testing.T, rdb *redis.Client) {
		r := rand.New(rand.NewPCG(1, 2))
		long := fmt.Sprintf("%0126d", 0)
		kind := func() (kind string) {
			if r.IntN(8) == 0 {
				return long + []string{"", "a", "ab"}[r.IntN(3)]
			}
			for range r.IntN(4) {
				kind += []string{"a", "%", `"`, "é"}[r.IntN(2+r.IntN(3))]
			}
			return kind
		}
		pattern := func() string {
			if k := kind(); k == "" || len(k) < notify.MaxKindBytes && r.IntN(2) == 0 {
				return k + "*"
			} else {
				return k
			}
		}
		seen := map[string]int{}
		for range 600 {
			var d Document
			for range r.IntN(3) {
				d.Muted = append(d.Muted, pattern())
			}
			for range r.IntN(7) {
				d.set(pattern(), []string{Inbox, Inbox, "email"}[r.IntN(3)], r.IntN(2) == 0)
			}
			if r.IntN(2) == 0 {
				d.QuietHours = &QuietHours{From: clockText(r.IntN(720) * 2), To: clockText(r.IntN(720)*2 + 1), Timezone: "Asia/Kathmandu"}
			}
			c := &Catalogue{defaults: map[string]Switches{}, locked: map[string]Switches{}}
			for range r.IntN(3) {
				c.defaults[pattern()], c.locked[pattern()] = Switches{Inbox: r.IntN(3) == 0}, Switches{Inbox: r.IntN(2) == 0}
			}
			draft := notify.Draft{Kind: kind()}
			if r.IntN(4) == 0 {
				draft.Urgency = notify.UrgencyHigh
			}
			seen[agree(t, rdb, mustParse(t, string(d.json())), c, draft, written.Add(time.Duration(r.Int64N(int64(1000*time.Hour)))))]++
		}
		if min(seen["m"], seen["q"], seen["."]) < 30 {
			t.Errorf("the cases are one-sided: %v", seen)
		}
	})
}

func TestQuietHoursFollowClockChangesForDecades(t *testing.T) {
	onBoth(t, func(t *testing.T, rdb *redis.Client) {
		for name, years := range map[string][]int{
			"Europe/Berlin": {2025, 2027, 2028, 2040, 2054, 2055, 2098}, "America/St_Johns": {2027, 2060}, "Australia/Lord_Howe": {2028, 2077},
			"America/Santiago": {2031, 2061}, "Africa/Casablanca": {2027, 2050}, "Pacific/Kiritimati": {2090}, "-03:07": {2027}, "": {2070},
		} {
			zone, _ := location(name)
			for _, hours := range []string{`"from":"22:00","to":"02:30"`, `"from":"02:15","to":"24:00"`, `"from":"00:00","to":"24:00"`} {
				d := mustParse(t, fmt.Sprintf(`{"quietHours":{%s,"timezone":%q}}`, hours, name))
				for _, year := range years {
					var times []time.Time
					for _, month := range []time.Month{time.January, time.July} {
						change := time.Date(year, month, 15, 0, 0, 0, 0, zone)
						if _, end := change.ZoneBounds(); end.Year() == year {
							change = end
						}
						for quarter := -20; quarter < 20; quarter++ {
							at := change.Add(time.Duration(quarter) * 15 * time.Minute)
							times = append(times, at.Add(-time.Millisecond), at)
						}
					}
					agree(t, rdb, d, nil, notify.Draft{}, times...)
				}
			}
		}
	})
}

func TestWhatPatternsMean(t *testing.T) {
	c, err := ParseCatalogue([]byte(`[{"kind":"billing.*","locked":true},{"kind":"billing.late","label":"Late"},{"kind":"billing.ads","locked":false},
		{"kind":"tips*","default":{"inbox":false,"email":false}}]`))
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range []struct {
		document, kind, channel string
		want                    bool
	}{
		{`{"muted":["*"]}`, "", Inbox, false},
		{`{"muted":["*"]}`, "billing.late", Inbox, true},
		{`{"muted":["*"]}`, "billing.ads", Inbox, false},
		{`{"channels":{"*":{"inbox":false}}}`, "billing.late", Inbox, true},
		{`{"channels":{"*":{"email":false}}}`, "billing.late", "email", false},
		{`{}`, "tips", Inbox, false},
		{`{"channels":{"tips":{"inbox":true}}}`, "tips", Inbox, true},
		{`{"channels":{"tips":{"inbox":true}}}`, "tips", "email", false},
		{`{"muted":["t*"],"channels":{"tips":{"inbox":true}}}`, "tips", Inbox, false},
		{`{"channels":{"*":{"email":false},"a.*":{"email":true}}}`, "a.b", "email", true},
		{`{"channels":{"*":{"email":false},"a.*":{"webpush":true}}}`, "a.b", "email", false},
		{`{"channels":{"a*":{"email":false},"a":{"email":true}}}`, "a", "email", true},
	} {
		choice := Choice{Document: mustParse(t, row.document), catalogue: c}
		if choice.allows(row.kind, row.channel) != row.want {
			t.Errorf("%+v", row)
		}
	}
}

// allows reports whether the user wants a kind on a channel.
func (c *Choice) allows(kind, channel string) bool {
	return c.WishesFor(notify.Labels{Kind: kind}, channel, notify.UrgencyHigh).TurnedOff == ""
}
