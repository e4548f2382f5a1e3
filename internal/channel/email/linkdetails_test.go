package email

import (
	"net/url"
	"slices"
	"testing"
	"time"

	"herald/internal/delivery"
	"herald/internal/notify"
)

func TestALinkDescribesItsDigest(t *testing.T) {
	public, _ := url.Parse("https://example.com")
	c := &Channel{o: Options{PublicURL: public}}
	frames := []string{`{"kind":"b","message":"x"}`, `{"kind":"a","message":"x"}`, `{"kind":"b","message":"x"}`}

	for age, long := range map[time.Duration]bool{time.Hour: false, 7 * 24 * time.Hour: true} {
		digest := &delivery.Digest{Window: notify.ID(time.Now().Add(-age).UnixMilli())}
		text := c.unsubscribeLink(delivery.Message{UserID: "ana", Digest: digest}, Contact{LinkKey: "key"}, Letter{Frames: frames}, false)
		u, _ := url.Parse(text)

		link, err := Contacts(anyone).Verify(t.Context(), u.Query().Get("token"), u.Query().Get("scope"))
		if err != nil || link.LongDigest != long || !slices.Equal(link.Kinds(), []string{"a", "b"}) {
			t.Errorf("after %v: %+v, %v", age, link, err)
		}
	}
}

func TestALinkWithoutDetailsHasItsKindAndNoTitle(t *testing.T) {
	released := base64URL.EncodeToString([]byte("\x01\x07issue:1\x07comment\x04acme")) // as 0.7.0 wrote it

	link, err := Contacts(anyone).Verify(t.Context(), token("ana", "key"), signScope("ana", "key", released))
	want := Scope{About: "issue:1", Kind: "comment", Workspace: "acme", Registered: true}
	if err != nil || link.Scope != want || !slices.Equal(link.Kinds(), []string{"comment"}) || link.TitleIn(`{"message":"x"}`) != "" {
		t.Errorf("%+v, %v", link, err)
	}
}
