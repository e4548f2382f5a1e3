package messaging_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"
)

const (
	anasMutes    = "/users/ana/inbox/mutes"
	oneClickForm = "List-Unsubscribe=One-Click"
	repeatKinds  = `[{"kind":"comment.*","label":"Comments"},{"kind":"comment.mention","label":"Mentions"}]`
	repeatEmail  = `"workspace":"acme","kind":"comment.new","about":"issue:1"`
)

// unsubscribeForms has the forms of all buttons on the page, and of a mail program's button.
var unsubscribeForms = []string{"only=about", "only=daily", "only=entry_daily", "only=entry", "only=kind", "only=workspace", "", oneClickForm}

// postRepeatedly posts a form from several tabs at once, and then reloads. It returns the page, which must never differ.
func (s readerSite) postRepeatedly(link, form string) (page string) {
	s.t.Helper()

	pages := make([]string, 4)

	var tabs sync.WaitGroup
	for i := range pages {
		tabs.Go(func() { pages[i] = s.post(link, form).Body })
	}
	tabs.Wait()

	page = s.expect(s.post(link, form), 200)
	for _, other := range pages {
		if other != page {
			s.t.Fatalf("%q shows %s\nand then %s", form, mainOf(other), mainOf(page))
		}
	}

	return page
}

func mainOf(page string) string {
	_, main, _ := strings.Cut(page, "<main>")

	return main
}

// undoForm returns what the Undo button of a page posts.
func (s readerSite) undoForm(page string) string {
	s.t.Helper()

	var fields []string
	for _, field := range hiddenField.FindAllStringSubmatch(page, -1) {
		fields = append(fields, field[1]+"="+field[2])
	}
	if !strings.Contains(page, `name="undo"`) {
		s.t.Fatalf("no Undo in %s", mainOf(page))
	}

	return strings.Join(fields, "&")
}

func (s readerSite) storedChoices() string {
	return fmt.Sprint(s.call("GET", anasGeneral, ""), s.call("GET", anasAcme, ""), s.call("GET", anasMutes, ""))
}

func TestRepeatingAnUnsubscribeOrItsUndoShowsTheSamePage(t *testing.T) {
	s := startReaderSiteWith(t, repeatKinds)
	s.call("PUT", anasGeneral, `{"channels":{"tips":{"email":false}}}`)
	s.call("PUT", anasAcme, `{"channels":{"comment.new":{"email":true}}}`)
	_, link := s.mail(repeatEmail)
	before := s.storedChoices()

	for _, form := range unsubscribeForms {
		undo := s.undoForm(s.postRepeatedly(link, form))
		s.says(s.postRepeatedly(link, undo), "The change is undone")

		if after := s.storedChoices(); after != before {
			t.Fatalf("%q and its undo turn %s into %s", form, before, after)
		}
	}
}

func TestThePageCanUndoAMailProgramsClickThatItRepeats(t *testing.T) {
	s := startReaderSiteWith(t, repeatKinds)
	_, link := s.mail(repeatEmail)

	s.expect(s.post(link, oneClickForm), 200)
	s.undo(link, s.expect(s.post(link, "only=workspace"), 200))
	s.gets("acme", map[string]string{"comment.new": ""})
}

func TestOpeningTheLinkAgainOffersUndo(t *testing.T) {
	s := startReaderSiteWith(t, repeatKinds)
	_, link := s.mail(repeatEmail)
	_, unrelated := s.mail(`"workspace":"beta","kind":"tips","about":"issue:2"`)
	before := s.storedChoices()

	for _, form := range unsubscribeForms {
		s.expect(s.post(link, form), 200)
		if form != "" {
			s.page(unrelated, `!name="undo"`)
		}

		s.undo(link, s.page(link))
		s.page(link, `!name="undo"`)

		if after := s.storedChoices(); after != before {
			t.Fatalf("%q and its undo turn %s into %s", form, before, after)
		}
	}

	// Each of two choices has its own button.
	s.expect(s.post(link, "only=about"), 200)
	s.expect(s.post(link, "only=entry"), 200)
	s.undo(link, s.page(link, `name="choice" value="about"`, `name="choice" value="entry"`))
	s.page(link, `name="only" value="about"`, `name="choice" value="entry"`)

	s.call("POST", "/users/ana/resubscribe", "")
	s.page(link, `!name="undo"`)
}

func TestReloadingAnUndoLeavesTheSameChoiceMadeAgain(t *testing.T) {
	s := startReaderSiteWith(t, repeatKinds)
	_, link := s.mail(repeatEmail)

	for _, form := range unsubscribeForms {
		first := s.undoForm(s.expect(s.post(link, form), 200))
		s.expect(s.post(link, first), 200)
		second := s.undoForm(s.expect(s.post(link, form), 200))
		chosen := s.storedChoices()

		page := textOf(mainOf(s.expect(s.post(link, first), 200)))
		if s.storedChoices() != chosen {
			t.Errorf("%q: an old undo has ended the new choice", form)
		}
		for _, promise := range []string{" again.", "no longer muted", "as often as"} {
			if strings.Contains(page, promise) {
				t.Errorf("%q is in effect, but the page says %s", form, page)
			}
		}

		s.expect(s.post(link, second), 200)
	}
}

func TestRepeatingAnOlderOptOutOffersNoUndo(t *testing.T) {
	s := startReaderSiteWith(t, repeatKinds)
	_, link := s.mail(repeatEmail)

	for _, form := range unsubscribeForms {
		s.expect(s.post(link, form), 200)
		s.rdb.Del(t.Context(), "user:{ana}:undo1") // as after ten minutes
		s.page(link, `!name="undo"`)

		if page := s.postRepeatedly(link, form); strings.Contains(page, `name="undo"`) {
			t.Errorf("%q: %s", form, mainOf(page))
		}

		s.call("POST", "/users/ana/resubscribe", "")
	}
}

func TestARepeatUndoesOnlyItsOwnChoice(t *testing.T) {
	s := startReaderSiteWith(t, repeatKinds)
	_, link := s.mail(repeatEmail)

	s.expect(s.post(link, "only=about"), 200)
	s.expect(s.post(link, "only=entry"), 200)
	older := s.storedChoices()

	s.undo(link, s.postRepeatedly(link, ""))
	if after := s.storedChoices(); after != older {
		t.Errorf("got %s, want %s", after, older)
	}
}

func TestAnUndoIsStillConfirmedAfterItsTime(t *testing.T) {
	s := startReaderSiteWith(t, repeatKinds)
	_, link := s.mail(repeatEmail)

	undo := s.undo(link, s.expect(s.post(link, ""), 200))
	s.rdb.Del(t.Context(), "user:{ana}:undo1") // as after ten minutes
	s.expect(s.post(link, undo), 200, "The change is undone")
}

func TestTwoOperatorsEndAnUnsubscribeOnce(t *testing.T) {
	s := startReaderSiteWith(t, repeatKinds)
	_, link := s.mail(repeatEmail)
	s.expect(s.post(link, "only=workspace"), 200)

	responses := make([]string, 8)

	var operators sync.WaitGroup
	for i := range responses {
		operators.Go(func() { responses[i] = s.Backend("POST", "/users/ana/resubscribe", "").Body })
	}
	operators.Wait()

	if n := strings.Count(fmt.Sprint(responses), `"ended":[]`); n != len(responses)-1 {
		t.Errorf("want one response that has ended it: %s", responses)
	}
}
