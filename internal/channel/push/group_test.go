package push

import (
	"context"
	"encoding/json"
	"strings"
	"testing"

	"herald/internal/delivery"
	"herald/internal/delivery/pushtext"
	"herald/internal/notify"
	"herald/internal/notify/pushjson"
)

func TestAMessageCarriesTheGroupAndLabelsOfItsFrame(t *testing.T) {
	const fields = `"workspace":"acme","broadcast":"b1","group":{"key":"k","count":5,"actorCount":4,"actors":[{"id":"ana","name":"Ana","avatar":"/a.png"}]}`
	var got string
	ch := NewChannel(func(_ context.Context, _ string, n Notification, _ ...string) ([]Outcome, error) {
		got = string(n.encode("https://example.com"))
		return nil, nil
	}, nil)
	_, err := ch.Send(t.Context(), delivery.Message{ID: 7, Frame: `{` + fields + `,"message":"Hi"}`})
	if err != nil || !strings.Contains(got, `"data":{"id":7,`+fields+`}`) {
		t.Errorf("%s, %v", got, err)
	}
}

func TestALargeGroupFitsIntoAMessage(t *testing.T) {
	for _, c := range []struct {
		filler string
		actors int
	}{{"x", 3}, {`"`, 0}} {
		fill := func(n int) string { return strings.Repeat(c.filler, n) }
		actor := notify.Actor{ID: fill(128), Name: fill(256), Avatar: fill(1024)}
		n := Notification{ID: notify.MaxID, Kind: fill(128), Workspace: fill(128), CollapseKey: "c"}
		n.Group = pushjson.Marshal(pushtext.Group{Key: fill(128), Count: 5, ActorCount: 4, Actors: []notify.Actor{actor, actor, actor}})
		link := "/" + strings.Repeat("x", 1000*(3-c.actors)/3)
		n.Message = pushjson.Marshal(map[string]string{"title": fill(300), "text": fill(5000), "url": link})
		text := n.encode("https://example.com")
		var p payload
		if err := json.Unmarshal(text, &p); err != nil || len(text) > maxPayload {
			t.Fatalf("%d bytes, %v", len(text), err)
		}
		if g := p.Notification.Data.Group; g.Count != 5 || len(g.Actors) != c.actors || p.Notification.Body == "" {
			t.Errorf("%s", text)
		}
	}
}

func TestAMessageReadsAsTheInboxItem(t *testing.T) {
	const group = `{"key":"k","actorCount":5,"actors":[{"id":"a","name":"Ana","avatar":"/a.png"},{"id":"b","name":"Bo"},{"id":"c","name":"Cy"}]}`
	const site = "https://example.com"

	for _, c := range []struct{ message, group, locale, want string }{
		{`"liked your post"`, group, "", "Ana, Bo and 3 others|liked your post|" + site + "/a.png"},
		{`{"title":"T","text":"x","icon":"i.png"}`, group, "es-MX", "Ana, Bo y 3 personas más|T\nx|" + site + "/i.png"},
		{`{"lang":"de","title":"T"}`, group, "", "Ana, Bo und 3 weitere|T|" + site + "/a.png"},
		{`{"title":"T"}`, `{"actorCount":1,"actors":[{"id":"a"}]}`, "", "T||"},
		{`{"title":"T","avatar":"//cdn.example/a b.png","icon":"/i.png"}`, "", "", "T||https://cdn.example/a%20b.png"},
		{`{"title":"T","avatar":"javascript:alert(1)","icon":"🎉"}`, "", "", "T||"},
	} {
		n := Notification{Message: []byte(c.message), Group: []byte(c.group), locale: c.locale}
		var p struct {
			Notification struct{ Title, Body, Icon string }
		}
		if err := json.Unmarshal(n.encode(site), &p); err != nil {
			t.Fatal(err)
		}

		if got := p.Notification.Title + "|" + p.Notification.Body + "|" + p.Notification.Icon; got != c.want {
			t.Errorf("%s: %q, want %q", c.message, got, c.want)
		}
	}
}

func TestADigestNamesTheActorsOfItsGroups(t *testing.T) {
	const liked = `{"message":"liked your post","group":{"actorCount":2,"actors":[{"id":"a","name":"Ana"},{"id":"b"}]}}`
	var got string
	ch := NewChannel(func(_ context.Context, _ string, n Notification, _ ...string) ([]Outcome, error) {
		got = shown(t, string(n.encode("https://app.example.com")))
		return nil, nil
	}, nil)

	_, err := ch.Send(t.Context(), delivery.Message{Frame: liked, Digest: &delivery.Digest{Count: 2, Frames: []string{liked, `{"message":"Paid"}`}}})

	if want := "Ana and 1 other: liked your post (+1)|Ana and 1 other: liked your post\nPaid|/|"; got != want || err != nil {
		t.Errorf("%q, %v; want %q", got, err, want)
	}
}
