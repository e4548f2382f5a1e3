package retention

import (
	"strings"
	"testing"
	"time"
)

func TestDecide(t *testing.T) {
	now := time.UnixMilli(1_800_000_000_000)
	year := Policy{Duration: 365 * day, Length: 1000}
	month := Policy{Duration: 30 * day, Length: 1000}
	hour := Policy{Duration: time.Hour, Length: 1000}
	auto := Policy{Duration: AutoDuration, Auto: true, Length: 1000}
	fixed := Policy{Duration: AutoDuration, Length: 1000}
	short := Policy{Duration: 365 * day, Length: 10}
	shortAuto := Policy{Duration: AutoDuration, Auto: true, Length: 10}

	data := func(percent int64) Memory { return Memory{Data: percent, Limit: 100} }
	full := func(percent int64) Memory { return Memory{Data: percent, Limit: 100, Rejects: true} }
	old := func(percent int64) EvictableHistory { return EvictableHistory{Measured: true, Bytes: percent} }
	lowDisk := Memory{Data: 100, Limit: 1, Rejects: true, LowDisk: true}
	hiddenFull := Memory{Used: 100, Data: 95, Rejects: true}
	oldestDay := func(allowance int64) EvictableHistory {
		return EvictableHistory{Measured: true, Bytes: 1, DayEnd: now.Add(-59 * day), DayCount: 10, Allowance: allowance}
	}

	for name, c := range map[string]struct {
		kept   Policy
		nodes  []Policy
		facts  Facts
		action Action
		stored Policy
		older  time.Duration // than which auto deletes
		text   string
	}{
		"all agree":           {year, []Policy{year, year}, Facts{}, Keep, year, 0, ""},
		"a raise":             {month, []Policy{year}, Facts{}, Keep, year, 0, ""},
		"a typo":              {year, []Policy{hour}, Facts{}, Hide, year, 0, "older than 1 hour in 24 hours"},
		"nearly a day later":  {year, []Policy{hour}, Facts{Waited: Grace - time.Minute}, Hide, year, 0, "in 1 minute"},
		"a day later":         {year, []Policy{hour}, Facts{Waited: Grace}, Delete, hour, 0, "for 24 hours"},
		"confirmed":           {year, []Policy{hour}, Facts{Confirmed: true}, Delete, hour, 0, "older than 1 hour"},
		"a lower length":      {year, []Policy{short}, Facts{}, Keep, year, 0, "newest 10 notifications in 24 hours"},
		"two lower values":    {year, []Policy{hour, month}, Facts{Waited: Grace}, Delete, month, 0, "older than 30 days"},
		"from a year to auto": {year, []Policy{auto}, Facts{Memory: data(90), ShortFor: day}, Hide, year, 0, "older than 90 days"},

		"a staging node":             {year, []Policy{year, hour}, Facts{Waited: Grace}, Hide, year, 0, "none are deleted"},
		"a staging node, confirmed":  {year, []Policy{year, hour}, Facts{Confirmed: true}, Hide, year, 0, "none are deleted"},
		"a staging node, Redis full": {year, []Policy{year, hour}, Facts{Memory: full(100)}, Hide, year, 0, "none are deleted"},

		"lower, Redis full":          {year, []Policy{month}, Facts{Memory: full(100)}, Delete, month, 0, "out of memory"},
		"lower, full of buffers":     {year, []Policy{month}, Facts{Memory: full(50)}, Hide, year, 0, "will delete"},
		"lower, low disk":            {year, []Policy{short}, Facts{Memory: lowDisk}, Keep, year, 0, "will delete"},
		"lower, low disk, confirmed": {year, []Policy{short}, Facts{Memory: lowDisk, Confirmed: true}, Delete, short, 0, "newest 10"},

		"auto with room":        {auto, []Policy{auto}, Facts{Memory: data(85), ShortFor: day}, Keep, auto, 0, ""},
		"auto, short":           {auto, []Policy{auto}, Facts{Memory: data(86), ShortFor: 4 * time.Minute}, Keep, auto, 0, "within 6 minutes"},
		"auto, short for long":  {auto, []Policy{auto}, Facts{Memory: data(86), ShortFor: shortageDelay, Evictable: old(6)}, Delete, auto, Week, "oldest"},
		"auto, full":            {auto, []Policy{auto}, Facts{Memory: full(100), Evictable: old(20)}, Delete, auto, Week, "oldest"},
		"auto, full of buffers": {auto, []Policy{auto}, Facts{Memory: full(50), ShortFor: day}, Keep, auto, 0, ""},
		"auto, low disk":        {auto, []Policy{auto}, Facts{Memory: lowDisk, Confirmed: true}, Keep, auto, 0, ""},
		"auto, evicting":        {auto, []Policy{auto}, Facts{Memory: Memory{Data: 99, Limit: 100, Evicts: true}, ShortFor: day}, Keep, auto, 0, ""},
		"auto, a length waits":  {auto, []Policy{shortAuto}, Facts{Memory: data(90), ShortFor: day}, Delete, auto, Week, "oldest"},

		"auto, nothing old":        {auto, []Policy{auto}, Facts{Memory: full(100), Evictable: old(0), Confirmed: true}, Keep, auto, 0, "the last 7 days"},
		"auto, too little":         {auto, []Policy{auto}, Facts{Memory: data(90), ShortFor: day, Evictable: old(4)}, Keep, auto, 0, "too little"},
		"auto, enough when full":   {auto, []Policy{auto}, Facts{Memory: full(100), Evictable: old(10)}, Delete, auto, Week, "oldest"},
		"auto, too little if full": {auto, []Policy{auto}, Facts{Memory: full(100), Evictable: old(2)}, Keep, auto, 0, "too little"},
		"auto, limit lowered":      {auto, []Policy{auto}, Facts{Memory: full(126)}, Keep, auto, 0, "limit was lowered"},
		"auto, lowered, confirmed": {auto, []Policy{auto}, Facts{Memory: full(126), Confirmed: true}, Delete, auto, Week, "oldest"},

		"auto beside a month":    {auto, []Policy{auto, month}, Facts{Memory: full(100)}, Delete, auto, 30 * day, "oldest"},
		"auto beside 90 days":    {auto, []Policy{auto, fixed}, Facts{Memory: full(100)}, Keep, fixed, 0, ""},
		"auto is being replaced": {auto, []Policy{month}, Facts{Memory: data(90), ShortFor: day}, Hide, auto, 0, "will delete"},

		"auto, lowered, staging": {auto, []Policy{auto, hour}, Facts{Memory: full(126)}, Hide, auto, 0, "limit was lowered"},
		"hidden limit, buffers":  {auto, []Policy{auto}, Facts{Memory: Memory{Used: 100, Data: 50, Rejects: true}}, Keep, auto, 0, ""},
		"no limit":               {auto, []Policy{auto}, Facts{Memory: Memory{Data: 100}}, Keep, auto, 0, ""},
		"hidden limit":           {auto, []Policy{auto}, Facts{Memory: hiddenFull, Evictable: oldestDay(noAllowanceLimit)}, Delete, auto, 59 * day, "oldest"},
		"hidden limit, again":    {auto, []Policy{auto}, Facts{Memory: hiddenFull, Evictable: oldestDay(10)}, Delete, auto, 59 * day, "oldest"},
		"hidden limit, a tenth":  {auto, []Policy{auto}, Facts{Memory: hiddenFull, Evictable: oldestDay(9)}, Keep, auto, 0, "a tenth"},
	} {
		f := c.facts
		f.Now = now
		f.Kept = c.kept
		for _, policy := range c.nodes {
			f.Nodes = append(f.Nodes, Node{Name: "a", Policy: policy})
		}

		var upTo time.Time
		if c.older > 0 {
			upTo = now.Add(-c.older)
		}

		v := Decide(f)
		if v.Action != c.action || v.Stored != c.stored || !v.UpTo.Equal(upTo) {
			t.Errorf("%s: %+v", name, v)
		}
		if !strings.Contains(v.Text(), c.text) || (c.text == "") != (v.Reason == "") {
			t.Errorf("%s: %q, want %q", name, v.Text(), c.text)
		}
	}
}

func TestClocksThatDifferDoNotShortenTheWait(t *testing.T) {
	start := time.UnixMilli(1_800_000_000_000)
	p := newPending(Policy{Duration: time.Hour}, start)

	for second := range 600 {
		skew := time.Duration(second%2) * time.Minute
		p = p.countedUpTo(start.Add(time.Duration(second)*time.Second+skew), start)
	}

	if waited := time.Duration(p.Waited) * time.Millisecond; waited > 11*time.Minute {
		t.Errorf("ten minutes count as %v", waited)
	}
}
