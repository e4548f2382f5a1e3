package messaging_test

import (
	"fmt"
	"html"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"herald/internal/notify"
	"herald/internal/recipients"
)

const nestedEntries = `[{"kind":"*","label":"Everything"},{"kind":"comment.*","label":"Comments"},
	{"kind":"comment.mention","label":"Mentions"},{"kind":"comment.review.*","label":"Reviews"},
	{"kind":"comment.review.bot","label":"Bots","default":{"email":false}},
	{"kind":"comment.legal","label":"Legal","lockedChannels":["email"]},{"kind":"tips","label":"Tips","default":{"email":false}}]`

var (
	hiddenField = regexp.MustCompile(`<input type="hidden" name="(\w+)" value="([^"]*)">`)
	pageButton  = regexp.MustCompile(`(?s)<button(?: name="only" value="(\w+)")?[^>]*>(.*?)</button>`)
	markup      = regexp.MustCompile(`<[^>]+>`)
)

func textOf(page string) string { return html.UnescapeString(markup.ReplaceAllString(page, "")) }

// press submits the page's form with the button whose text begins with label, and returns the next page.
func (s readerSite) press(link, label string) (page string) {
	s.t.Helper()

	page = s.page(link)
	choices := page[strings.LastIndex(page, "<form"):] // each Undo button before it has a form of its own

	form := url.Values{}
	for _, field := range hiddenField.FindAllStringSubmatch(choices, -1) {
		form.Add(field[1], html.UnescapeString(field[2]))
	}

	for _, button := range pageButton.FindAllStringSubmatch(choices, -1) {
		if !strings.HasPrefix(textOf(button[2]), label) {
			continue
		}
		if button[1] != "" {
			form.Set("only", button[1])
		}

		return s.expect(s.post(link, form.Encode()), 200)
	}

	s.t.Fatalf("no button %q in %s", label, page)

	return ""
}

// gets checks ana's e-mail in a workspace. Each kind has "off", its schedule, or "" for as it was published.
func (s readerSite) gets(workspace string, want map[string]string) {
	s.t.Helper()

	catalogue, err := recipients.ParseCatalogue([]byte(s.catalogue))
	if err != nil {
		s.t.Fatal(err)
	}

	store := s.preferences()
	store.SetCatalogue(catalogue)

	for kind, wanted := range want {
		l := notify.Labels{Kind: kind, Workspace: workspace}
		choice, _, err := store.ReadUser(s.t.Context(), "ana", false, l)
		if err != nil {
			s.t.Fatal(err)
		}

		got := choice.ScheduleFor(l, notify.UrgencyNormal, 30*24*time.Hour)
		if len(choice.Remedy(l, recipients.Email, nil)) > 0 {
			got = "off"
		}
		if got != wanted {
			s.t.Errorf("%s in %q: got %q, want %q", kind, workspace, got, wanted)
		}
	}
}

func (s readerSite) says(page string, texts ...string) {
	s.t.Helper()

	_, body, _ := strings.Cut(page, "<main>")
	for _, text := range texts {
		if !strings.Contains(textOf(body), text) {
			s.t.Errorf("no %q in %s", text, body)
		}
	}
}

const (
	stopComments = "Stop emails about “Comments”"
	oneADay      = "Get one email a day"
)

func TestStoppingAnEntryCoversItsKindsButNoNestedEntry(t *testing.T) {
	s := startReaderSiteWith(t, nestedEntries)
	s.call("PUT", anasGeneral, `{"channels":{"comment.reply":{"email":true}}}`)
	s.call("PUT", anasAcme, `{"channels":{"*":{"email":true},"comment.like":{"email":true}}}`)
	general, inAcme := s.call("GET", anasGeneral, ""), s.call("GET", anasAcme, "")
	_, link := s.mail(`"kind":"comment.new"`)

	stopped := func() {
		t.Helper()

		for _, workspace := range []string{"", "acme"} {
			s.gets(workspace, map[string]string{
				"comment.new": "off", "comment.reply": "off", "comment.like": "off",
				"comment.mention": "", "comment.review.asked": "", "like": "",
			})
		}
		s.gets("", map[string]string{"comment.review.bot": "off", "tips": "off"})
		s.gets("acme", map[string]string{"comment.review.bot": "", "tips": ""})
	}

	result := s.press(link, stopComments)
	s.says(result, "no longer get emails about “Comments”", "These still arrive: Mentions, Reviews, Legal.")
	stopped()
	s.page(link, "You are unsubscribed", "!Stop emails about")
	if stored := s.call("GET", anasGeneral, ""); strings.Contains(stored, "comment.new") {
		t.Errorf("the settings get a row for one kind: %s", stored)
	}

	s.undo(link, result)
	s.has(anasGeneral, general)
	s.has(anasAcme, inAcme)

	s.press(link, stopComments)
	s.call("POST", "/users/ana/resubscribe", `{"kind":"comment.*"}`)
	s.has(anasGeneral, general)
	s.has(anasAcme, inAcme)

	s.press(link, stopComments)
	s.expect(s.as("ana", "POST", "/preferences/resubscribe", `{"kind":"comment.*"}`), 200)
	s.has(anasGeneral, general)
	s.has(anasAcme, inAcme)

	// Neither the end of a wider unsubscribe nor a backend that knows nothing of it changes what it covers.
	s.press(link, stopComments)
	s.press(link, "Stop all emails")
	s.call("POST", "/users/ana/resubscribe", `{"kind":"*"}`)
	stopped()

	s.call("PUT", anasGeneral, `{"muted":["news"]}`)
	s.call("PUT", anasAcme, `{"channels":{"*":{"email":true}}}`)
	stopped()
}

func TestOneEmailADayCoversTheEntry(t *testing.T) {
	s := startReaderSiteWith(t, nestedEntries)
	s.call("PUT", anasGeneral, `{"emailSchedule":{"comment.digest":"weekly","comment.like":"immediate","comment.review.*":"immediate"}}`)
	general, inAcme := s.call("GET", anasGeneral, ""), s.call("GET", anasAcme, "")

	for _, workspace := range []string{"acme", "unregistered"} {
		_, link := s.mail(`"kind":"comment.new","workspace":"` + workspace + `"`)
		result := s.press(link, oneADay)
		s.says(result, "“Comments”", "once a day", "Urgent")

		s.gets(workspace, map[string]string{
			"comment.new": "daily", "comment.reply": "daily", "comment.like": "daily", "comment.digest": "weekly",
			"comment.mention": "", "comment.review.asked": "immediate", "comment.legal": "", "like": "",
		})
		if workspace == "acme" {
			s.has(anasGeneral, general)
		}
		if stored := s.call("GET", anasGeneral, "") + s.call("GET", anasAcme, ""); strings.Contains(stored, "comment.new") {
			t.Errorf("the settings get a row for one kind: %s", stored)
		}
		s.page(link, "once a day", "!"+oneADay)

		s.undo(link, result)
		s.has(anasGeneral, general)
		s.has(anasAcme, inAcme)
	}

	// A nested entry stays as it was until she chooses for it.
	_, link := s.mail(`"kind":"comment.new"`)
	s.press(link, oneADay)
	s.call("PUT", anasGeneral, s.call("GET", anasGeneral, ""))
	s.gets("", map[string]string{"comment.mention": ""})
	s.expect(s.as("ana", "GET", "/preferences?include=options", ""), 200, `"asPublished":["comment.legal","comment.mention"]`)
	s.call("PATCH", anasGeneral, `{"emailSchedule":{"comment.mention":"immediate"}}`)
	s.expect(s.as("ana", "GET", "/preferences?include=options", ""), 200, `"asPublished":["comment.legal"]`)
	s.gets("", map[string]string{"comment.mention": "immediate"})
}

func TestExportKeepsWhatOneEmailADayHasSpared(t *testing.T) {
	s := startReaderSiteWith(t, nestedEntries)

	for _, workspace := range []string{"acme", "unregistered"} {
		_, link := s.mail(`"kind":"comment.new","workspace":"` + workspace + `"`)
		s.press(link, oneADay)

		records := s.exportRecords()
		s.call("DELETE", "/users/ana", "")
		s.importRecords(records...)

		s.gets(workspace, map[string]string{"comment.new": "daily", "comment.mention": "", "comment.legal": ""})
	}

	s.importRecords(`{"type":"preferences","userId":"ana","preferences":{"emailSchedule":{"comment.legal":"immediate"}}}`)
	s.gets("", map[string]string{"comment.legal": "immediate"})

	const invalid = `{"type":"preferences","userId":"ana","preferences":{"options":{"asPublished":"comment.legal"}}}`
	if _, err := s.backup().Import(t.Context(), exportFile(invalid)); !strings.Contains(fmt.Sprint(err), "asPublished") {
		t.Errorf("an import of %s: %v", invalid, err)
	}
}

func TestTheChoicesOfADigestAndOfAKindWithoutAnEntry(t *testing.T) {
	s := startReaderSiteWith(t, nestedEntries)
	const digest = `"userId":"ana","message":"Hi","fallback":{"after":1,"via":["email"],"digest":1}`

	link := s.mailDigest(`{"notifications":[{"kind":"comment.new",` + digest + `},{"kind":"comment.reply",` + digest + `}]}`)
	result := s.press(link, stopComments)
	s.gets("", map[string]string{"comment.like": "off"})
	s.undo(link, result)

	link = s.mailDigest(`{"notifications":[{"kind":"comment.new",` + digest + `},{"kind":"like",` + digest + `}]}`)
	s.page(link, "!Stop emails about", "!Everything")
	s.expect(s.post(link, "only=entry"), 400, "nothing was changed")
	result = s.press(link, oneADay)
	s.gets("", map[string]string{"comment.reply": "daily", "like": "daily", "follow": ""})
	s.undo(link, result)

	_, link = s.mail(`"kind":"like"`)
	s.press(link, "Stop emails like this one")
	s.gets("", map[string]string{"like": "off", "follow": ""})
}

func TestReleasedChoicesStillCoverOneKind(t *testing.T) {
	s := startReaderSiteWith(t, nestedEntries)
	_, link := s.mail(`"kind":"comment.new"`)

	for form, want := range map[string]string{"only=kind": "off", "only=daily": "daily"} {
		result := s.expect(s.post(link, form), 200)
		if strings.Contains(result, "Comments") {
			t.Errorf("%s names more than it has changed: %s", form, result)
		}

		s.gets("", map[string]string{"comment.new": want, "comment.reply": ""})
		s.undo(link, result)
	}
}

func TestChoiceFromAPageWithAnotherKindsFileChangesNothing(t *testing.T) {
	s := startReaderSiteWith(t, nestedEntries)
	_, link := s.mail(`"kind":"comment.new"`)

	for _, choice := range []string{"entry", "entry_daily"} {
		s.says(s.expect(s.post(link, "entries=comment.n*&only="+choice), 400), "nothing was changed", stopComments)
	}
	s.gets("", map[string]string{"comment.new": ""})
}

func TestAnUndoLeavesALaterUnsubscribe(t *testing.T) {
	s := startReaderSite(t)
	_, link := s.mail(`"workspace":"acme","kind":"comment"`)

	for _, later := range []string{"only=workspace", ""} {
		s.call("PUT", anasGeneral, `{"channels":{"comment":{"email":true}}}`)
		s.call("PUT", anasAcme, `{"channels":{"comment":{"email":true}}}`)

		first := s.expect(s.post(link, "only=kind"), 200)
		s.expect(s.post(link, later), 200)
		s.undo(link, first)
		s.gets("acme", map[string]string{"comment": "off"})

		s.call("POST", "/users/ana/resubscribe", "")
	}
}

func TestThePageSaysThatItMeansThisAccount(t *testing.T) {
	s := startReaderSite(t)
	_, link := s.mail(`"workspace":"acme","kind":"comment"`)
	s.says(s.page(link), "this account")

	for _, form := range []string{"only=kind", "List-Unsubscribe=One-Click", ""} {
		s.says(s.expect(s.post(link, form), 200), "this account")
		s.says(s.page(link), "this account")
	}
}

func TestTheMainActionIsThatOfTheMailProgram(t *testing.T) {
	s := startReaderSite(t)

	for workspace, want := range map[string]string{"acme": "Stop emails from Acme <b>", "unregistered": "Stop all emails"} {
		_, link := s.mail(`"kind":"comment","about":"issue:1","workspace":"` + workspace + `"`)
		if first := pageButton.FindStringSubmatch(s.page(link)); textOf(first[2]) != want {
			t.Errorf("%s: the first button is %s", workspace, first[0])
		}
	}
}

func TestAnEntryWhoseNestedEntriesDoNotFitChangesNothing(t *testing.T) {
	s := startReaderSiteWith(t, nestedEntries)
	_, link := s.mail(`"kind":"comment.new"`)

	var full []string
	for i := range 200 {
		full = append(full, fmt.Sprintf(`"other%d"`, i))
	}
	s.call("PUT", anasGeneral, `{"muted":[`+strings.Join(full, ",")+`]}`)
	s.call("PUT", anasAcme, `{"channels":{"comment.new":{"email":true}}}`)
	general, inAcme := s.call("GET", anasGeneral, ""), s.call("GET", anasAcme, "")

	s.says(s.expect(s.post(link, "only=entry"), 400), "nothing was changed", "Stop emails like this one")
	s.has(anasGeneral, general)
	s.has(anasAcme, inAcme)
}
