package backup

import (
	"strings"
	"testing"

	"herald/internal/testing/redistest"
)

func TestContactsKeepTheirLinkKeys(t *testing.T) {
	t.Parallel()
	const contact = `{"type":"contact","userId":"ana|1","contact":{"email":"ana@example.com","locale":"de","timezone":"Europe/Berlin"},"linkKey":"0123456789abcdef"}` + "\n"
	b := open(redistest.StartCluster(t, 3, false).Client(), "shop:")
	for _, line := range []string{contact, strings.Replace(contact, `,"linkKey":"0123456789abcdef"`, "", 1)} {
		stored, err := b.Import(t.Context(), strings.NewReader(header+line+end))
		if got := b.Describe(stored); err != nil || !strings.HasSuffix(got, ", 1 contact") {
			t.Fatalf("imported %s: %v", got, err)
		}
		if got := exported(t, b); got != header+contact+`{"type":"end","records":1}`+"\n" {
			t.Errorf("exported %s", got)
		}
	}
	plain := strings.Replace(contact, `,"timezone":"Europe/Berlin"`, "", 1)
	if _, err := b.Import(t.Context(), strings.NewReader(header+plain+end)); err != nil || !strings.Contains(exported(t, b), plain) {
		t.Errorf("a contact without a time zone keeps the old one: %v", err)
	}
	if got := exported(t, b); !strings.Contains(got, `"preferences":{"timezone":"Europe/Berlin"}`) {
		t.Errorf("the preferences lack the zone that the contact has lost: %s", got)
	}
	for old, want := range map[string]string{"@example.com": "contact.email must", "0123456789": "linkKey must"} {
		if _, err := b.Import(t.Context(), strings.NewReader(header+strings.Replace(contact, old, "", 1)+end)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}
