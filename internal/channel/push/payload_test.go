package push

import (
	"encoding/json"
	"strings"
	"testing"

	"herald/internal/delivery"
	"herald/internal/delivery/pushtext"
	"herald/internal/notify"
	"herald/internal/notify/pushjson"
	"herald/internal/notify/pushoptions"
)

func TestTheAppsDataIsBesideOurs(t *testing.T) {
	n := Notification{Message: json.RawMessage(`{"title":"Hi","push":{"data":{"order":7,"id":"x","navigate":"/x","q":"<"}}}`)}
	stored := n
	stored.ID = 9
	for want, n := range map[string]Notification{
		`{"order":"7","q":"<"}`:                                        n,
		`{"id":9,"order":"7","q":"<"}`:                                 stored,
		`{"id":9,"digest":{"window":3,"count":1},"order":"7","q":"<"}`: stored.summarize(&delivery.Digest{Window: 3, Count: 1}),
		`{"digest":{"window":3,"count":2}}`:                            stored.summarize(&delivery.Digest{Window: 3, Count: 2}),
	} {
		if got := string(n.encode("https://example.com")); !strings.HasSuffix(got, `"data":`+want+`}}`) {
			t.Errorf("%s, want the data %s", got, want)
		}
	}
}

func TestTheAppsDataIsNeverCut(t *testing.T) {
	note, link := strings.Repeat("n", pushoptions.MaxData-len(`{"note":""}`)), "https://example.com/"+strings.Repeat("u", 1000)
	for _, c := range []struct{ label, link string }{{"", link}, {strings.Repeat("k", 70), link}, {strings.Repeat(`"`, 128), "https://example.com/"}} {
		long := strings.Repeat("long ", 1000)
		n := Notification{ID: notify.MaxID, Kind: c.label, Workspace: c.label, CollapseKey: "c", Group: pushjson.Marshal(pushtext.Group{Key: c.label})}
		n.Message = pushjson.Marshal(map[string]any{"title": long, "text": long, "url": link, "push": map[string]any{"data": map[string]string{"note": note}}})
		text := n.encode("https://example.com")
		var p payload
		if err := json.Unmarshal(text, &p); err != nil || len(text) > maxPayload || !strings.Contains(string(text), `"note":"`+note+`"`) ||
			p.Notification.Navigate != c.link || len(p.Notification.Title) < leastTitle {
			t.Errorf("%d bytes, %v: %s", len(text), err, text)
		}
	}
}

func TestANewStateAlertsAgainAndALowUrgencyNever(t *testing.T) {
	for _, c := range []struct {
		n                Notification
		renotify, silent bool
	}{
		{Notification{ID: 7}, false, false},
		{Notification{ID: 7, CollapseKey: "c"}, true, false},
		{Notification{ID: 7, CollapseKey: "c", Urgency: notify.UrgencyLow}, false, true},
		{Notification{ID: 7, CollapseKey: "c"}.summarize(&delivery.Digest{Count: 1}), false, false},
	} {
		var p payload
		if err := json.Unmarshal(c.n.encode("https://example.com"), &p); err != nil || p.Notification.Renotify != c.renotify || p.Notification.Silent != c.silent {
			t.Errorf("%+v: %+v, %v", c.n, p, err)
		}
	}
}
